// SPDX-License-Identifier: BSL-1.0
// Indexes the queries that have been in flight for long, so that nothing has to scan them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Maps request numbers, deadlines and cancellation scopes to slots of `outstanding_calls`.
class parked_queries {
 public:
  std::size_t size() const noexcept { return by_number_.size(); }

  void add(std::size_t slot, std::uint64_t number, outstanding_call const& call) {
    by_number_[number] = slot;
    by_deadline_[{call.until.ns, slot}] = call.leeway;
    by_scope_.insert({call.scope, slot});
  }
  void remove(std::size_t slot, std::uint64_t number, outstanding_call const& call) {
    by_number_.erase(number);
    by_deadline_.erase({call.until.ns, slot});
    by_scope_.erase({call.scope, slot});
  }

  std::size_t oldest() const { return by_number_.begin()->second; }
  std::optional<std::size_t> find(std::uint64_t number) const {
    auto const at = by_number_.find(number);
    return at == by_number_.end() ? std::nullopt : std::optional{at->second};
  }
  std::vector<std::size_t> expired(instant now) const {
    std::vector<std::size_t> slots;
    for (auto const& one : by_deadline_) {
      if (one.first.first > now.ns) break;
      slots.push_back(one.first.second);
    }
    return slots;
  }
  std::vector<std::size_t> in_scopes(std::span<std::uint64_t const> scopes) const {
    std::vector<std::size_t> slots;
    for (std::uint64_t const scope : scopes) {
      auto at = by_scope_.lower_bound({scope, 0});
      for (; at != by_scope_.end() && at->first == scope; ++at) slots.push_back(at->second);
    }
    return slots;
  }
  /// When the first query must have timed out, or `limit` if that is earlier.
  instant next_expiry(instant limit) const {
    for (auto const& [deadline, leeway] : by_deadline_) {
      if (deadline.first >= limit.ns) break;
      limit = std::min(limit, instant{deadline.first} + leeway);
    }
    return limit;
  }

 private:
  using key_and_slot = std::pair<std::uint64_t, std::size_t>;

  std::map<std::uint64_t, std::size_t> by_number_;
  std::map<key_and_slot, duration> by_deadline_;
  std::set<key_and_slot> by_scope_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
