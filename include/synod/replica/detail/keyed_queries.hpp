// SPDX-License-Identifier: BSL-1.0
// Held queries that sleep until a command wakes one of their keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/range_index.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Each `take_*` function removes queries and calls `each(who, query)` for them.
class keyed_queries {
 public:
  explicit keyed_queries(std::size_t max_bytes) noexcept : free_bytes_(max_bytes) {}

  bool empty() const noexcept { return all_.empty(); }
  std::size_t size() const noexcept { return all_.size(); }

  /// Returns false, with no effect, if there is no room.
  template <int = 0>
  bool add(requester const& who, std::span<std::byte const> query, std::vector<wake_range> ranges) {
    std::size_t cost = record_bytes + query.size();
    for (wake_range const& one : ranges) cost += record_bytes + one.first.size() + one.end.size();
    if (cost > free_bytes_) return false;
    free_bytes_ -= cost;
    query_id const id{who.number, ++serial_};
    entry& added = all_[id] = {who, {query.begin(), query.end()}, {}, cost};
    for (wake_range& one : ranges) added.ranges.push_back(index_.insert(std::move(one), id));
    if (who.mode != query_mode::until_cancelled) timed_.insert(id);
    return true;
  }

  void wake(std::string const& key) {
    std::vector<query_id> found;
    index_.find(key, found);
    for (query_id const& id : found) {
      entry& woken = all_.find(id)->second;
      unindex(woken);
      woken.mark = current_wake_mark;
      woken_.insert(id);
    }
  }
  void wake_all() {
    for (auto& [id, one] : all_) {
      unindex(one);
      one.mark = {};
      woken_.insert(id);
    }
  }
  void forget(node_id gone) noexcept {
    for (query_id const& id : timed_) all_.find(id)->second.who.forget(gone);
  }
  /// Leaves the queries with this ticket to the next `take_timed`.
  void cancel(ticket id) {
    auto at = all_.lower_bound({id.value, 0});
    for (; at != all_.end() && at->first.first == id.value; ++at) timed_.insert(at->first);
  }

  bool has_woken() const noexcept { return !woken_.empty(); }
  /// Takes one, in turn. `each` may add it again.
  void take_woken(auto const& each) {
    auto const next = woken_.upper_bound(last_woken_);
    query_id const id = next != woken_.end() ? *next : *woken_.begin();
    last_woken_ = woken_.size() == 1 ? query_id{} : query_id{id.first, UINT64_MAX};
    current_wake_mark = all_.find(id)->second.mark;
    take(id, each);
    current_wake_mark = {};
  }
  void take_timed(auto const& each) {
    while (!timed_.empty()) take(*timed_.begin(), each);
  }
  void take_all(auto const& each) {
    while (!all_.empty()) take(all_.begin()->first, each);
  }

 private:
  using query_id = std::pair<std::uint64_t, std::uint64_t>;  // request number, serial number
  struct entry {
    requester who;
    std::vector<std::byte> query;
    std::vector<range_index<query_id>::handle> ranges;
    std::size_t cost = 0;
    wake_mark mark = {};
  };
  // The approximate overhead of a query or range. Not `sizeof`: simulations must be portable.
  static constexpr std::size_t record_bytes = 128;

  void unindex(entry& one) {
    for (auto const range : one.ranges) index_.erase(range);
    one.ranges.clear();
  }
  void take(query_id id, auto const& each) {
    auto const at = all_.find(id);
    entry one = std::move(at->second);
    all_.erase(at);
    unindex(one);
    woken_.erase(id);
    timed_.erase(id);
    free_bytes_ += one.cost;
    each(one.who, one.query);
  }

  std::map<query_id, entry> all_;
  range_index<query_id> index_;
  std::set<query_id> woken_;
  std::set<query_id> timed_;
  query_id last_woken_;
  std::size_t free_bytes_;
  std::uint64_t serial_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
