// SPDX-License-Identifier: BSL-1.0
// Simulated nodes change between an old release and a new one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"
#include "synod/runtime/plain/version_announcer.hpp"
#include "synod/sim/detail/faults.hpp"

namespace synod::inline SYNOD_ABI {

/// An operator who restarts any node as the other release, at any time. Each node runs the
/// production `protocol_agreement` and `version_announcer`. `Machine` is an `either_release`. In
/// most runs the old release also has the `oldest_protocol_version`.
///
/// O-LEVEL: until all members had the new release at once, nothing new is in force and no node
/// halts. A node that was rolled back counts as new until it has announced itself. From then on an
/// old node is the operator's mistake: it may halt, and is upgraded.
template <class Sim, class Machine>
class sim_upgrades {
  using sessions = machine::sessions<Machine>;

 public:
  /// A new run: all nodes are old.
  void begin(Sim& s, splitmix64 random) {
    *this = {};
    sim_ = &s;
    random_ = random;
    old_protocol_ = random_.below(4) == 0 ? protocol_version : oldest_protocol_version;
    turns_per_change_ = std::uint64_t{4} << random_.below(4);
    finishes_ = random_.below(2) == 0;
    nodes_.resize(s.nodes().size());
  }
  sessions initial(std::size_t slot) const {
    return sessions::make({.known_protocol = protocol_at(slot)}, Machine{nodes_[slot].is_new})
        .value();
  }
  void starting(std::size_t slot) {
    node_id const self = sim_->nodes()[slot].id;
    nodes_[slot].host = {{self, Sim::election_timeout}, {self, Sim::election_timeout}};
  }
  /// Whether the log says by which version it began. A service takes no call before.
  bool is_founded() const noexcept { return is_founded_; }

  /// A turn of the operator and of all hosts. Gives the time until the next.
  duration turn(std::optional<std::size_t> leader) {
    if (is_founded_) operate(leader);
    for (std::size_t slot = 0; slot < nodes_.size(); ++slot) {
      sim_->call(slot, [&](auto& replica, instant now) { serve(slot, replica, now); });
    }
    return {1 + random_.below(Sim::election_timeout.ns / 3)};
  }
  /// False: it is an answer to a client.
  bool answered(std::size_t slot, ticket id, answer const& what) {
    if (id.value < first_ticket) return false;
    nodes_[slot].host->calls.on_answer({id.value - first_ticket}, what);
    return true;
  }

  // --- oracles ---

  /// The first node has applied an entry.
  void applied(sessions const& state) {
    machine_version const& in_force = state.inner().agreed().in_force;
    is_founded_ = !in_force.calls.empty();
    if (has_risen_ || (state.protocol() <= old_protocol_ && old_version_.covers(in_force))) return;
    has_risen_ = true;
    sim_->count(sim_fault::new_level);
    sim_->note([] { return "what is new comes into force"; });
    if (!all_were_new_) sim_->verdict().report("O-LEVEL", "it rises before all members are new");
  }
  /// Whether a node is right to halt, or not to start. If so, it is new from now on.
  bool is_too_old(std::size_t slot, error const& why) {
    if (why.code != errc::unknown || nodes_[slot].is_new || !all_were_new_) return false;
    sim_->count(sim_fault::too_old);
    install(slot, true);
    return true;
  }
  void saved(std::size_t slot, log_index i) { saved_by(i) |= release_bit(slot); }
  void restored(std::size_t slot, log_index i) {
    if ((saved_by(i) & release_bit(slot)) != 0) return;
    sim_->count(nodes_[slot].is_new ? sim_fault::older_snapshot : sim_fault::newer_snapshot);
  }
  /// Whether all is in force that the members of this leader know.
  bool converged(std::size_t leader) const {
    sessions const& state = sim_->nodes()[leader].process->machine().inner();
    if (!all_members(leader, &node::is_new)) return state.protocol() == old_protocol_;
    return state.protocol() == protocol_version &&
           state.inner().agreed().in_force.covers(state.inner().known_versions().front());
  }

 private:
  static constexpr std::uint64_t first_ticket = std::uint64_t{1} << 62;

  struct host_state {
    runtime::protocol_agreement protocol;
    runtime::version_announcer announcer;
    std::optional<node_id> leader = {};  // in the previous turn
    runtime::outstanding_calls calls = runtime::outstanding_calls();
  };
  struct node {
    bool is_new = false;
    bool counts_as_new = false;
    bool is_member = true;  // as the leader saw it last
    std::optional<host_state> host;
  };
  /// Takes a node's own calls to its replica.
  template <class Replica>
  struct call_route {
    Replica& replica;
    instant now;

    void propose(ticket id, payload entries) {
      replica.propose({first_ticket + id.value}, entries, now);
    }
    void query(ticket, std::span<std::byte const>) {}
  };

  template <class Replica>
  void serve(std::size_t slot, Replica& replica, instant now) {
    auto const& core = replica.core();
    if (core.leadership().leads && all_members(slot, &node::counts_as_new)) all_were_new_ = true;
    auto const hello_of = [&](node_id other) {
      return sim_->connected(slot, other.value - 1) ? protocol_at(other.value - 1) : 0;
    };
    host_state& host = *nodes_[slot].host;
    sessions const& state = replica.machine().inner();
    std::span<group_member const> const listed;
    auto const propose_here = [&](std::vector<std::byte> const& entry) {
      if (!entry.empty()) replica.propose(payload{entry, 1}, now);
    };
    propose_here(host.protocol.due(core, state, listed, hello_of, now));
    auto const leader = core.leadership().leader;
    if (std::exchange(host.leader, leader) != leader && leader) host.calls.resume();
    if (replica.stopped().code == errc::ok)
      propose_here(host.announcer.due(core, state.inner(), listed, host.calls, now,
                                      !replica.synod_lacks_date()));
    call_route<Replica> route{replica, now};
    host.calls.send(route, now);
    if (host.announcer.is_announced()) nodes_[slot].counts_as_new = nodes_[slot].is_new;
  }

  void operate(std::optional<std::size_t> leader) {
    bool const is_any_new = std::any_of(nodes_.begin(), nodes_.end(),
                                        [](node const& n) { return n.is_member && n.is_new; });
    for (std::size_t slot = 0; leader && slot < nodes_.size(); ++slot) {
      node& n = nodes_[slot];
      bool const was_member = std::exchange(n.is_member, belongs(*leader, slot));
      if (n.is_member && !was_member && !n.is_new && is_any_new) {
        sim_->count(sim_fault::old_newcomer);
      }
    }
    if (sim_->healed()) {
      if (!std::exchange(finishes_, false)) return;
      for (std::size_t slot = 0; slot < nodes_.size(); ++slot) {
        if (nodes_[slot].is_member && !nodes_[slot].is_new) change_release(slot);
      }
    } else if (random_.below(turns_per_change_) == 0) {
      std::size_t const slot = random_.below(nodes_.size());
      bool const is_due = nodes_[slot].is_member && !nodes_[slot].is_new;
      if (is_due || random_.below(4) == 0) change_release(slot);
    }
  }
  void change_release(std::size_t slot) {
    if (!sim_->happens()) return;
    sim_->kill(slot);
    install(slot, !nodes_[slot].is_new);
  }
  void install(std::size_t slot, bool is_new) {
    nodes_[slot].is_new = is_new;
    nodes_[slot].counts_as_new = true;
    sim_->count(is_new ? sim_fault::upgrade : sim_fault::rollback);
    sim_->note([&] {
      return "n" + std::to_string(slot + 1) + (is_new ? " is upgraded" : " is rolled back");
    });
  }

  bool belongs(std::size_t leader, std::size_t slot) const {
    auto const& all = sim_->nodes();
    return all[leader].process->core().members().who.find(all[slot].id) != nullptr;
  }
  bool all_members(std::size_t leader, bool node::* are) const {
    for (std::size_t slot = 0; slot < nodes_.size(); ++slot) {
      if (belongs(leader, slot) && !(nodes_[slot].*are)) return false;
    }
    return true;
  }
  std::uint32_t protocol_at(std::size_t slot) const noexcept {
    return nodes_[slot].is_new ? protocol_version : old_protocol_;
  }
  unsigned release_bit(std::size_t slot) const noexcept { return nodes_[slot].is_new ? 2 : 1; }
  unsigned& saved_by(log_index i) {
    if (saved_by_.size() <= i.value) saved_by_.resize(i.value + 1);
    return saved_by_[i.value];
  }

  Sim* sim_ = nullptr;
  splitmix64 random_;
  machine_version old_version_ = Machine{false}.known_versions().front();
  std::uint32_t old_protocol_ = 0;
  std::uint64_t turns_per_change_ = 0;
  std::vector<node> nodes_;
  std::vector<unsigned> saved_by_;  // by index: the releases that took a snapshot there
  bool finishes_ = false;           // the members that are still old at the healing are upgraded
  bool is_founded_ = false;
  bool all_were_new_ = false;
  bool has_risen_ = false;
};

}  // namespace synod::inline SYNOD_ABI
