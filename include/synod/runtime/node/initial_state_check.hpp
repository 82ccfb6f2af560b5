// SPDX-License-Identifier: BSL-1.0
// Reports where a node's initial state differs from what the log has recorded.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/session_history.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `initial` and `current` are `machine::sessions`.
class initial_state_check {
 public:
  template <class Sessions>
    requires requires { typename Sessions::history_access; }
  explicit initial_state_check(Sessions const& initial)
      : hash_(machine::detail::hash_initial_state(initial.inner())) {
    synod::detail::read_limits(initial, [this](auto const& one) {
      // Otherwise it is no setting: only the state machine raises it, as `locks.awaits_holders`.
      if (one.maximum != 0) limits_[one.name] = one.value;
    });
  }

  /// One warning for each difference.
  template <class Sessions>
  std::vector<std::string> differences(Sessions const& current) const {
    std::vector<std::string> found;
    synod::detail::read_limits(current, [&](auto const& one) {
      auto const own = limits_.find(one.name);
      if (own == limits_.end() || own->second == one.value) return;
      found.push_back("the limit " + own->first + " is " + std::to_string(one.value) +
                      " in the cluster; this node's initial value " + std::to_string(own->second) +
                      " is ignored. Change it with synod::set_limit");
    });
    if constexpr (requires { current.inner().disk(); }) {
      if (current.inner().disk() != nullptr) return found;  // another database stops the node
    }
    std::uint64_t const logged = Sessions::history_access::of(current).initial_hash;
    if (logged != 0 && machine::detail::initial_states_differ(logged, hash_)) {
      found.push_back("this node's initial state (hash " + std::to_string(hash_) +
                      ") is ignored: the cluster was bootstrapped with another one (hash " +
                      std::to_string(logged) + "). Change the state with a command");
    }
    return found;
  }

 private:
  std::uint64_t hash_ = 0;
  std::map<std::string, std::uint64_t> limits_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
