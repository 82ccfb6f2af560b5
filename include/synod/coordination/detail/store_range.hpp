// SPDX-License-Identifier: BSL-1.0
// Reads one page of a range: filters, order and limit.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_versions.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY inline bool has_filters(api::range const& request) noexcept {
  return (request.min_mod_revision | request.max_mod_revision | request.min_create_revision |
          request.max_create_revision) != 0;
}
SYNOD_LAZY inline bool passes_filters(api::range const& request, record const& one) noexcept {
  auto const within = [](std::int64_t n, std::int64_t low, std::int64_t high) {
    return low <= n && (high == 0 || n <= high);
  };
  return within(one.mod_revision, request.min_mod_revision, request.max_mod_revision) &&
         within(one.create_revision, request.min_create_revision, request.max_create_revision);
}

/// Orders records or key_values by a target other than the key.
template <class Record>
std::strong_ordering sort_order(api::range const& request, Record const& first,
                                Record const& second) {
  Record const& a = request.descending ? second : first;
  Record const& b = request.descending ? first : second;
  switch (request.sort_by) {
    case api::sort_target::version: return a.version <=> b.version;
    case api::sort_target::create_revision: return a.create_revision <=> b.create_revision;
    case api::sort_target::mod_revision: return a.mod_revision <=> b.mod_revision;
    default: return a.value <=> b.value;
  }
}

struct range_reader {
  versions const& data;
  api::range const& request;
  store_position at;
  page_budget& budget;
  store_result found{};

  /// `after` is empty, or a key of the range that exists at `at`.
  SYNOD_LAZY store_result read(std::string const& after = {}) && {
    found.revision = data.revision();
    if (request.count_only) return std::move(found);
    if (request.sort_by != api::sort_target::key) {
      read_sorted(after);
    } else if (after.empty()) {
      read_by_key(request.keys);
    } else if (!request.descending) {
      if (!request.keys.end.empty()) read_by_key({after + '\0', request.keys.end});
    } else if (after != request.keys.key) {
      read_by_key({request.keys.key, after});
    }
    return std::move(found);
  }

 private:
  SYNOD_LAZY bool add(std::string_view key, record const& one) {
    found.more = request.limit > 0 && std::ssize(found.items) == request.limit;
    if (found.more) return false;
    if (!budget.take(item_overhead + key.size() + (request.keys_only ? 0 : one.value.size()))) {
      found.rest = at;
      return false;
    }
    found.items.push_back(to_item(key, one, !request.keys_only));
    return true;
  }
  SYNOD_LAZY void read_by_key(key_range const& keys) {
    data.scan(keys, at, request.descending, [&](std::string_view key, record const& one) {
      return !passes_filters(request, one) || add(key, one);
    });
  }
  SYNOD_LAZY void read_sorted(std::string_view after) {
    using candidate = std::pair<std::string_view, record const*>;
    auto const follows = [&](candidate const& a, candidate const& b) {
      auto const order = sort_order(request, *a.second, *b.second);
      return std::is_eq(order) ? a.first > b.first : std::is_gt(order);
    };
    candidate const last{after, data.find(after, at)};
    std::vector<candidate> heap;
    data.scan(request.keys, at, false, [&](std::string_view key, record const& one) {
      if (passes_filters(request, one) && (last.second == nullptr || follows({key, &one}, last)))
        heap.emplace_back(key, &one);
      return true;
    });
    std::make_heap(heap.begin(), heap.end(), follows);
    for (; !heap.empty() && add(heap.front().first, *heap.front().second); heap.pop_back())
      std::pop_heap(heap.begin(), heap.end(), follows);
  }
};

SYNOD_LAZY inline store_result first_page(versions const& data, api::range const& request,
                                          page_budget& budget) {
  store_position const at = request.revision > 0 ? store_position{request.revision + 1} : data.next;
  store_result found = range_reader{data, request, at, budget}.read();
  bool const is_partial = found.more || found.rest || request.count_only || has_filters(request);
  found.count = is_partial ? data.count(request.keys, at) : std::ssize(found.items);
  return found;
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
