// SPDX-License-Identifier: BSL-1.0
// Checks that no number is issued twice or goes back, whatever is recovered.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/sim/detail/node_world.hpp"
#include "tests/runtime/sim/node/machine.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class number_oracle {
 public:
  explicit number_oracle(world& in) : sim_(in) {}

  /// `how` is a literal, such as "a restore".
  void recovered(char const* how) {
    recovery_ = how;
    lost_ = highest_;
  }
  /// Some replica has computed these numbers, so a client may have them.
  void executed(chain_state const& after) {
    highest_.counter = std::max(highest_.counter, after.counter);
    highest_.index = std::max(highest_.index, after.index);
  }
  /// The response to a command that the current cluster was the first to execute.
  void issued(chain_state const& response) {
    if (recovery_ == nullptr) return;
    require_above("the counter", response.counter, lost_.counter);
    require_above("`context::index`", response.index, lost_.index);
    sim_.count("seen: numbers rise across a recovery");
  }
  /// False if the ID was issued before.
  bool session_opened(std::uint64_t id) {
    if (recovery_ != nullptr) require_above("the session ID", id, lost_.index);
    highest_.index = std::max(highest_.index, id);
    return sessions_.insert(id).second;
  }

 private:
  struct numbers {
    std::uint64_t counter = 0;
    std::uint64_t index = 0;  // session IDs are indexes too
  };

  void require_above(std::string const& what, std::uint64_t value, std::uint64_t reached) {
    if (value > reached) return;
    sim_.fail("numbers: " + what + " had reached " + std::to_string(reached) + ", and is " +
              std::to_string(value) + " after " + recovery_);
  }

  world& sim_;
  char const* recovery_ = nullptr;  // the latest
  numbers highest_;
  numbers lost_;  // the highest before that recovery
  std::set<std::uint64_t> sessions_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
