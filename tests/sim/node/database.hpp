// SPDX-License-Identifier: BSL-1.0
// The files of a simulated disk machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/sim/detail/node_world.hpp"
#include "tests/sim/node/machine.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct chain_database {
  /// A command with this token throws.
  static constexpr std::uint64_t poison = 0xdead;

  struct commit {
    std::string checkpoint;
    std::string record;        ///< the chain; empty: none
    std::string adopted = {};  ///< a record that no command writes
    std::string schema = {};   ///< a character for each step of the migration
  };

  std::vector<commit> commits{1};  ///< the last one that was synced, and all later ones

  bool is_nearly_full = false;

  static chain_state state_in(std::string const& record) {
    return record.empty() ? chain_state{} : read_chain(std::as_bytes(std::span{record})).value();
  }
  chain_state committed() const { return state_in(commits.back().record); }
  void sync() { commits.erase(commits.begin(), commits.end() - 1); }
  void lose_power(world& sim) {
    commits.resize(1 + sim.below(commits.size()));
    sync();
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
