// SPDX-License-Identifier: BSL-1.0
// A response that is one part of a longer result.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI {

/// The response of a query that has a member `cursor`. Clients read all pages with `synod::pages`
/// (service/pages.hpp). Commands may run between two pages.
template <class Item, class Cursor>
struct page {
  using synod_has_lists = void;
  std::vector<Item> items{};
  std::optional<Cursor> next{};  ///< the `cursor` of the next query; none on the last page
};

inline constexpr std::uint64_t default_page_bytes = std::uint64_t{256} << 10;

/// Limits the size of a page. The first item always fits, so that paging makes progress.
class page_budget {
 public:
  explicit page_budget(std::uint64_t max_bytes = default_page_bytes) noexcept
      : max_bytes_(max_bytes) {}

  /// Returns whether an item of this size fits, and if so counts it.
  bool take(std::uint64_t bytes) noexcept {
    if (used_ != 0 && used_ + bytes > max_bytes_) return false;
    used_ += bytes;
    return true;
  }

 private:
  std::uint64_t max_bytes_;
  std::uint64_t used_ = 0;
};

/// One page of an ordered map with unique keys, from the key `cursor` on, or else from its start.
template <class Map>
auto page_of(Map const& all, std::optional<typename Map::key_type> const& cursor,
             std::uint64_t max_bytes = default_page_bytes) {
  page<std::pair<typename Map::key_type, typename Map::mapped_type>, typename Map::key_type> found;
  page_budget budget{max_bytes};
  auto at = cursor ? all.lower_bound(*cursor) : all.begin();
  for (; at != all.end() && budget.take(synod::encoded_size(*at)); ++at)
    found.items.emplace_back(*at);
  if (at != all.end()) found.next = at->first;
  return found;
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
