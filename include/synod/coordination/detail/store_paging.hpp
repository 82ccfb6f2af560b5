// SPDX-License-Identifier: BSL-1.0
// Fetches the further pages of the store's results, all at once or lazily.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_backend.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// The query for what follows the items received so far.
SYNOD_LAZY api::next_page continuation(api::range request, store_result const& received);

SYNOD_LAZY void append_page(store_result& into, store_result fetched);

/// Applies the order, `limit` and `keys_only` to items that are in key order.
SYNOD_LAZY void sort_and_trim(api::range const& request, store_result& found);

/// Executes an operation, and completes every result in its response.
class result_collector : public std::enable_shared_from_this<result_collector> {
 public:
  result_collector(backend_ptr backend, api::operation request, call_options const& options,
                   completion<store_result> then)
      : backend_(std::move(backend)),
        request_(std::move(request)),
        deadline_(*backend_, options),
        then_(std::move(then)) {}

  SYNOD_LAZY void start();

 private:
  struct gap {
    store_result* into;
    api::range request;
    api::range const* sort_as = nullptr;
  };
  // The server scans the whole range for each page that is not in key order. Beyond this many
  // pages, the range is fetched in key order and sorted here.
  static constexpr std::int64_t max_sorted_pages = 8;

  SYNOD_LAZY void find_gaps(api::operation const& request, store_result& found);
  SYNOD_LAZY static gap range_gap(api::range const& request, store_result& found);

  SYNOD_LAZY void fetch();
  SYNOD_LAZY void append(store_result fetched);

  backend_ptr backend_;
  api::operation request_;
  call_deadline deadline_;
  completion<store_result> then_;
  store_result result_;
  std::vector<gap> gaps_;
  bool has_written_ = false;
};

SYNOD_LAZY void collect(backend_ptr const& backend, api::operation request,
                        call_options const& options, completion<store_result> then);

struct scan_query {
  api::range request;
  std::optional<api::next_page> cursor{};
};
SYNOD_LAZY reply<page<key_value, api::next_page>> scan_page(backend_ptr const& backend,
                                                            scan_query const& query,
                                                            call_options const& options);

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_paging.ipp"
#endif
