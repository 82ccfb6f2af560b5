// SPDX-License-Identifier: BSL-1.0
// Reads that may take several of etcd's Range calls.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/adapters/etcd/detail/connection.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_paging.hpp"
#include "synod/coordination/detail/store_range.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

namespace mvcc = synod::detail::mvcc;

/// Copied from step to step.
struct range_reader {
  static constexpr std::int64_t first_page_keys = 256;
  static constexpr std::size_t page_bytes = std::size_t{4} << 20;

  connection_ptr from;
  synod::detail::mvcc::call_deadline deadline;

  void fetch(api::range const& request, completion<store_result> then) {
    from->call({range_method, encode(request)}, read_range, deadline.remaining(),
               [to = from, has_values = !request.keys_only,
                done = std::move(then)](reply<store_result> response) {
                 if (response && !response->items.empty())
                   to->history().note_item(
                       *std::max_element(response->items.begin(), response->items.end(), is_older),
                       has_values);
                 done(std::move(response));
               });
  }

  /// etcd limits a page by keys, not by bytes, and visits the rest of the range for each page. So
  /// the number adapts to the size of the items; `rest.index` carries it to the next page.
  void read_page(api::range const& request, std::int64_t keys,
                 completion<store_result> const& then) {
    api::range part = request;
    part.limit = request.limit > 0 ? std::min(request.limit, keys) : keys;
    fetch(part,
          [self = *this, request, limit = part.limit, then](reply<store_result> response) mutable {
            if (response.status() == call_status::result_too_large && limit > 1 &&
                !request.keys.end.empty())
              return self.read_page(request, (limit + 7) / 8, then);
            if (!response) return then(response.status());
            store_result found = *std::move(response);
            if (found.more && limit != request.limit) {
              found.more = false;
              found.rest = {(request.revision > 0 ? request.revision : found.revision) + 1,
                            self.next_page_keys(found)};
            }
            then(std::move(found));
          });
  }

  /// etcd leaves ties in any order. One extra item shows whether a tie spans the limit.
  void read_sorted(api::range const& request, bool is_limited,
                   completion<store_result> const& then) {
    api::range wider = request;
    wider.limit = is_limited ? request.limit + 1 : 0;
    wider.keys_only = request.keys_only && request.sort_by != api::sort_target::value;
    fetch(wider, [self = *this, request, is_limited, then](reply<store_result> response) mutable {
      if (!response) return then(response.status());
      store_result found = *std::move(response);
      auto& items = found.items;
      if (is_limited && found.more && items.size() > 1 &&
          std::is_eq(
              synod::detail::mvcc::sort_order(request, items.back(), items[items.size() - 2])))
        return self.read_sorted(request, false, then);
      std::sort(items.begin(), items.end(),
                [](auto const& a, auto const& b) { return a.key < b.key; });
      synod::detail::mvcc::sort_and_trim(request, found);
      then(std::move(found));
    });
  }

  /// etcd does not report its compact revision. It is in [low, high]: the oldest readable one.
  void find_compaction(coordination::store_status status, std::int64_t low, std::int64_t high,
                       completion<coordination::store_status> const& then) {
    status.compact_revision = low > 1 ? low : 0;
    if (low >= high) return then(status);
    api::range request = revision_query();
    request.revision = low == 1 ? 1 : low + (high - low) / 2;
    fetch(request, [self = *this, status, low, high, tried = request.revision,
                    then](reply<store_result> const& response) mutable {
      if (response) return self.find_compaction(status, low, tried, then);
      if (response.status() != call_status::compacted) return then(response.status());
      self.find_compaction(status, tried + 1, high, then);
    });
  }

 private:
  static bool is_older(key_value const& a, key_value const& b) {
    return a.mod_revision < b.mod_revision;
  }
  std::uint32_t next_page_keys(store_result const& found) const {
    std::size_t bytes = 0;
    for (auto const& each : found.items)
      bytes += synod::detail::mvcc::item_overhead + each.key.size() + each.value.size();
    std::size_t const budget = std::min(page_bytes, from->options().max_response_bytes / 2);
    return static_cast<std::uint32_t>(
        std::clamp<std::size_t>(budget / (bytes / found.items.size()), 1, 8 * found.items.size()));
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
