// SPDX-License-Identifier: BSL-1.0
// The files of a simulated disk machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "synod/sim/detail/node_world.hpp"
#include "tests/runtime/sim/node/machine.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// What `apply` does wrong on one host, for any typed machine.
struct apply_fault {
  std::uint64_t token = UINT64_MAX;
  bool throws = false;        ///< at the command with that token
  bool has_executed = false;  ///< that command, ever
  char variant = 0;           ///< from that command on, it becomes part of the state

  /// `extra` is saved, but no response shows it.
  void apply(std::uint64_t command, std::string& extra) {
    if (command >= token && variant != 0) extra.assign(1, variant);
    if (command == token && throws) {
      extra += "half of a command";
      throw std::runtime_error("poison");
    }
    has_executed = has_executed || command == token;
  }
};
/// Of the host that is applying a command to a machine in memory.
inline apply_fault* current_fault = nullptr;

struct chain_database {
  struct commit {
    std::string checkpoint;
    std::string record;        ///< the chain; empty: none
    std::string adopted = {};  ///< a record that no command writes
    std::string schema = {};   ///< a character for each step of the migration
  };

  std::vector<commit> commits{1};  ///< the last one that was synced, and all later ones

  bool is_nearly_full = false;
  apply_fault fault;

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
