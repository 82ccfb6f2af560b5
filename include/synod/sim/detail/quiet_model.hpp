// SPDX-License-Identifier: BSL-1.0
// A model of cores on their own, and what it need not say.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/sim/detail/process.hpp"
#include "synod/sim/detail/setup.hpp"

namespace synod::inline SYNOD_ABI {

template <class Model>
class sim;

/// A base for models of a protocol that has no log, or no machine: its processes are bare cores.
/// It has every hook of `sim` that can be left out, doing nothing; a model hides those that it
/// means, and has `options_of(id, seed)` for each node.
template <class Model, protocol Core, class Store>
struct quiet_model {
  using store = Store;
  using simulator = sim<Model>;
  using wire = sim_wire<simulator, typename Core::message>;
  using watcher = sim_watcher<simulator, typename Core::batch>;
  using process = core_process<Core, Store, wire, watcher>;

  result<process> start(std::size_t slot, Store& disk, wire net, watcher& sees, instant now,
                        std::uint64_t seed) {
    return process::start(static_cast<Model&>(*this).options_of({slot + 1}, seed), disk, net, sees,
                          now);
  }

  // Clients.
  void silence() {}
  void resume() {}

  // Oracles.
  void starting(std::size_t) {}
  void wrote(std::size_t, typename Core::batch const&, payload, write_id) {}
  void kept(std::size_t, snapshot_info const&) {}
  void settled(std::size_t, write_id) {}
  void crashed(std::size_t, std::size_t) {}
  void said(std::size_t, std::size_t, typename Core::message const&) {}
  void heard(std::size_t, std::size_t, typename Core::message const&) {}
  void decided(std::size_t, typename Core::decision const&) {}
  void stepped(std::size_t, Core const&) {}
  void check_all() {}
  history_counts ended() { return {}; }

  // Progress.
  bool converged() const { return true; }
  ballot highest_ballot() const { return {}; }
  std::uint64_t committed() const { return 0; }
  std::uint64_t elections() const { return 0; }
  std::optional<std::size_t> leader() const { return std::nullopt; }

  // For people.
  static std::string describe(typename Core::message const&) { return "a message"; }
  static std::string describe_decision(typename Core::decision const&) { return {}; }
  std::string describe_node(std::size_t) const { return {}; }
};

}  // namespace synod::inline SYNOD_ABI
