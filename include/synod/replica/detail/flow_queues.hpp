// SPDX-License-Identifier: BSL-1.0
// One queue of waiting requests for each flow. The flows take turns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/replica/detail/answer.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `Request` has the members `who` and `since`. No flow's queue is empty.
template <class Request>
class flow_queues {
 public:
  using queue = std::list<Request>;

  bool empty() const noexcept { return flows_.empty(); }
  std::size_t flows() const noexcept { return flows_.size(); }
  void push(Request request) {
    next_expiry_ = empty() ? request.since + expiry_period : next_expiry_;
    flows_[key_of(request.who)].push_back(std::move(request));
  }

  /// Calls `each(queue)` for the flows after the one that had the last turn, until it returns true.
  bool take_turn(auto const& each) {
    auto at = flows_.upper_bound(last_turn_);
    for (std::size_t left = flows_.size(); left != 0; --left, ++at) {
      if (at == flows_.end()) at = flows_.begin();
      if (!each(at->second)) continue;
      last_turn_ = at->first;
      if (at->second.empty()) flows_.erase(at);
      return true;
    }
    return false;
  }
  void for_flow_of(requester const& who, auto const& each) {
    auto const found = flows_.find(key_of(who));
    if (found == flows_.end()) return;
    each(found->second);
    if (found->second.empty()) flows_.erase(found);
  }
  void for_each(auto const& each) {
    for (auto at = flows_.begin(); at != flows_.end();) {
      each(at->second);
      at = at->second.empty() ? flows_.erase(at) : std::next(at);
    }
  }

  /// When to look for requests that have waited too long.
  instant next_expiry() const noexcept { return next_expiry_; }
  bool is_expiry_due(instant now) noexcept {
    if (empty() || now < next_expiry_) return false;
    next_expiry_ = now + expiry_period;
    return true;
  }

 private:
  using key = std::pair<std::uint64_t, std::uint32_t>;
  static constexpr duration expiry_period = milliseconds(20);

  static key key_of(requester const& who) noexcept { return {who.from.value, who.flow.value}; }

  std::map<key, queue> flows_;
  key last_turn_;
  instant next_expiry_;
};

}  // namespace synod::inline SYNOD_ABI::detail
