// SPDX-License-Identifier: BSL-1.0
// One simulated group: starts and stops its members, and connects them to the oracles.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/hard_state.hpp"
#include "tests/runtime/sim/node/call_oracle.hpp"
#include "tests/runtime/sim/node/identity_oracle.hpp"
#include "tests/runtime/sim/node/process.hpp"
#include "tests/runtime/sim/node/progress_oracle.hpp"
#include "tests/runtime/sim/node/session_watch.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

enum class ending : std::uint8_t { power_failure, killed, orderly };

class simulated_group : public group_facts {
 public:
  simulated_group(world& in, std::deque<simulated_process>& hosts, network& links,
                  service_kind const& runs_as, std::size_t number, plain_features const& drawn = {})
      : group_facts(in, links, runs_as, drawn),
        hosts_(hosts),
        number_(number),
        calls_(std::make_shared<call_oracle>(*this)) {}
  /// The cluster that a recovery creates, at the same addresses. `lost` is retired.
  simulated_group(simulated_group const& lost, recovery_facts const& recovery)
      : group_facts(lost.sim, lost.net, lost.kind, lost.features),
        varies_arguments(lost.varies_arguments),
        has_large_states(lost.has_large_states),
        hosts_(lost.hosts_),
        number_(lost.number_),
        calls_(lost.calls_) {
    calls_->recovered(*this, recovery);
  }
  simulated_group(simulated_group const&) = delete;
  simulated_group& operator=(simulated_group const&) = delete;
  ~simulated_group() {
    for (node_slot const& slot : slots) {
      if (slot.run != nullptr) end(*slot.run, ending::power_failure);
    }
  }

  bool switches_to_never = false;  ///< each node, after its first start
  bool varies_arguments = false;   ///< each node is installed with another initial state
  bool has_large_states = false;   ///< most of those take several log entries
  std::string adopted_record;      ///< in the database of each founder

  simulated_process& host(std::size_t id) { return hosts_[id]; }
  call_oracle& calls() { return *calls_; }
  std::string address_of(std::size_t id) const { return "h:" + std::to_string(100 * number_ + id); }

  std::string client_address_of(std::size_t id) const {
    return "h:" + std::to_string(100 * number_ + 10 + id);
  }
  /// Configures a node with an empty disk.
  node_slot& install(std::size_t id, std::vector<std::size_t> const& peers, bool joins) {
    service_options& options = slots[id].options;
    node_options drawn = draw_options(sim, features);
    options = std::move(drawn.service);
    slots[id].tuning = std::move(drawn.tuning);
    options.id = id;
    for (std::size_t const peer : peers) {
      options.peers += (options.peers.empty() ? "" : ",") + std::to_string(peer) + "=" +
                       address_of(peer) + slots[peer].attributes;
    }
    options.joins = joins;
    slots[id].protocol = protocol;
    slots[id].has_older_machine = has_older_machine;
    if (!waits_for_all) options.bootstrap = bootstrap_policy::majority;
    if (sim.is_traced()) options.events = [this, id](std::string_view line) { trace(id, line); };
    if (varies_arguments) change_arguments(id);
    insert_empty_disk(id);
    return slots[id];
  }
  /// Changes the limit, the saved state or both, from the node's next start on.
  void change_arguments(std::size_t id) {
    chain_arguments& arguments = slots[id].arguments;
    std::size_t const which = sim.below(3);
    if (which != 0) arguments.limit += 1 + sim.below(100);
    if (which != 1) arguments.origin = sim.bits();
    if (has_large_states) arguments.padding_pages = 65 * sim.below(3);  // an entry holds 64
  }
  disk_record& insert_empty_disk(std::size_t id) {
    disk_record& disk = disks.emplace_back();
    disk.node = id;
    disk.joins = slots[id].options.joins;
    duration const sync_delay = sim.up_to(milliseconds(sim.one_in(4) ? 40 : 4));
    disk.store = std::make_shared<file_disk>(sim, id, sync_delay);
    disk.store->stores_commit = !features.forgets_commits;
    if (!disk.joins) disk.database.commits.back().adopted = adopted_record;
    slots[id].disk = &disk;
    return disk;
  }
  /// What a volume snapshot taken now would restore.
  disk_record copy_of_disk(std::size_t id) const {
    disk_record copy = *slots[id].disk;
    copy.store = copy.store->copy();
    copy.database.lose_power(sim);
    copy.database.is_nearly_full = false;
    copy.is_reverted = true;
    copy.differs = difference::none;
    return copy;
  }

  /// The node is down.
  void put_back(disk_record const& copy) {
    disk_record& disk = *slots[copy.node].disk;
    disk_record const lost = std::exchange(disk, copy);
    auto const& before = lost.store->live();
    auto const& after = disk.store->live();
    disk.has_lost_state =
        lost.has_lost_state || before.last() != after.last() || before.hard() != after.hard();
    disk.lost_term = std::max(lost.lost_term, raft::term_and_vote::of(before.hard()).term);
  }

  void start(std::size_t id) {
    node_slot& slot = slots[id];
    if (is_retired_ || slot.disk == nullptr || (slot.run != nullptr && slot.run->service)) return;
    disk_record& disk = *slot.disk;
    member_run& run = runs.emplace_back();
    run.disk = &disk;
    run.started_at = sim.now();
    slot.run = &run;
    bool const may_start = slot.options.bootstrap != bootstrap_policy::never ||
                           slot.options.joins || disk.store->live().last() != log_index{};
    trace(id, "starts on disk " + std::to_string(disk.store->incarnation()));
    try {
      hosts_[id].start(run, identity_, kind, wire_up(run));
    } catch (service_error const& failure) {
      trace(id, failure.what());
      identity_.failed_to_start(disk, may_start, failure.what());
      return disk.store->crash(false);
    }
    run.client_port->watch = session_watch{[this, &run](log_index session) {
      if (!run.service) return;  // a recovery may have followed
      sim.count("seen: a client opens a session");
      calls_->session_opened(session);
    }};
    identity_.started(run, may_start);
    if (switches_to_never) slot.options.bootstrap = bootstrap_policy::never;
  }
  void stop(std::size_t id, ending how) {
    if (slots[id].run != nullptr) end(*slots[id].run, how);
  }
  /// Stops all nodes for good.
  void retire() {
    is_retired_ = true;
    for (std::size_t id = 1; id < max_hosts; ++id) stop(id, ending::power_failure);
  }
  bool is_retired() const { return is_retired_; }

  /// A call with a `timeout` is a probe, which no quota may reject.
  void call(std::size_t id, delivery how, bool is_ordered, std::optional<duration> timeout = {}) {
    if (!slots[id].is_up()) return;
    member_run& run = *slots[id].run;
    duration const span = timeout ? *timeout : sim.up_to(milliseconds(sim.one_in(8) ? 2000 : 400));
    auto const command = calls_->submit(run, *run.service, how, is_ordered, hosts_[id].now() + span,
                                        timeout.has_value());
    if (how != delivery::question && is_cut_off_leader(run)) {
      sim.count("seen: a command at a leader without a quorum");
      forbidden_ = command;
    }
    run.service->turn();
    forbidden_.reset();
  }

  /// An initial member that has left the list of nodes never returns by itself.
  void check_node_lists() {
    for (node_slot const& slot : slots) {
      if (!is_healthy(slot) || slot.disk->joins || has_admitted_stray) continue;
      service_view const view = slot.run->service->view();
      // A node reads the list in its first turn.
      if (view.applied <= listed_at_ || !view.role.leader) continue;
      listed_at_ = view.applied;
      for (std::size_t id = 1; id <= initial_members; ++id) {
        if (runtime::find_node(slot.run->service->nodes(), {id}) == nullptr) {
          unlisted_.insert(id);
        } else if (unlisted_.contains(id) && !slots[id].disk->joins) {
          violate_consensus("membership: removed " + slots[id].disk->name() + " is back at " +
                            slot.disk->name() + ": " +
                            adapters::text_of_peers(slot.run->service->nodes()));
        }
      }
    }
  }
  /// A node that should have stopped by now; empty if there is none.
  std::string overdue() const { return identity_.overdue(); }

  void trace(std::size_t id, std::string_view line) const {
    if (!sim.is_traced()) return;
    sim.trace("group " + std::to_string(number_) + " node " + std::to_string(id) + ": " +
              std::string(line));
  }

 private:
  service_setup wire_up(member_run& run) {
    disk_record& disk = *run.disk;
    run.on_apply = [this, &disk](chain_state const& after) {
      identity_.applied(disk, after.history);
      calls_->applied(after);
    };
    disk.store->hooks.on_entries = [this, &disk](payload written) {
      identity_.wrote_entries(disk);
      auto const bytes = written.bytes;
      if (forbidden_ && std::search(bytes.begin(), bytes.end(), forbidden_->begin(),
                                    forbidden_->end()) != bytes.end())
        sim.fail("calls: " + disk.name() + " appends a command without links to a quorum");
    };
    disk.store->hooks.before_write = [this, &run](wide_log_batch const& batch) {
      if (batch.entries && batch.entries->kind == entry_kind::no_op && run.service &&
          run.service->view().role.leads)
        identity_.elected(*run.disk, batch.entries->first.ballot);
    };
    disk.store->hooks.on_applied = [this, &disk](log_index upto) {
      identity_.committed(disk, upto);
    };
    node_slot const& slot = slots[disk.node];
    service_setup setup{slot.options, slot.tuning, slot.arguments, &run.on_apply, &disk.database};
    setup.has_older_machine = slot.has_older_machine;
    setup.options.holds_upgrades = holds_upgrades;
    run.differs = disk.differs;
    setup.has_other_rule = run.differs == difference::quorum_rule;
    setup.tuning.platform = run.differs == difference::platform ? "other" : "usual";
    // The limits of the sessions are part of the initial state, and vary with it.
    auto const extra = static_cast<std::uint32_t>(slot.arguments.origin % 4);
    machine::session_limits& limits = setup.tuning.limits;
    limits.max_sessions += extra;
    limits.max_outstanding += extra;
    limits.max_reply_bytes += extra;
    limits.known_protocol = slot.protocol;
    setup.tuning.sessions.seed = sim.bits();
    setup.options.open_log = [&disk](log_opening const& by, std::string&) {
      disk.store->hooks.on_progress = by.on_progress;
      return disk.store->opened();
    };
    setup.clients = client_address_of(disk.node);
    setup.on_failure = [this, &run](std::string const& why, failure_kind cause) {
      trace(run.disk->node, "stopped: " + why);
      run.has_failed = true;
      last_failure = why;
      if (!has_poison) identity_.stopped(run, why, cause);
      sim.after({}, [this, &run] { end(run, ending::orderly); });
    };
    return setup;
  }
  void end(member_run& run, ending how) {
    if (!run.service) return;
    service_view const view = run.service->view();
    if (view.snapshots_installed != 0) sim.count("seen: a snapshot installed");
    run.disk->cluster_id = view.cluster_id;
    if (view.is_loading) sim.count("seen: a node ends during a load");
    file_disk& store = *run.disk->store;
    if (how == ending::orderly) {
      run.service->stop();
      (void)store.live().sync();
    }
    run.endpoint->kill(how != ending::power_failure);
    run.client_port->kill(how != ending::power_failure);
    run.service.reset();
    if (store.is_synced()) run.disk->synced = view.state;
    store.crash(how == ending::power_failure);
    if (how == ending::power_failure) run.disk->database.lose_power(sim);
  }
  /// Only in the initial configuration: a later one may lack a quorum without any link ending.
  static bool is_cut_off_leader(member_run const& run) {
    service_view const view = run.service->view();
    if (!view.role.leads || run.differs == difference::quorum_rule ||
        run.disk->store->live().configuration_before({max_index})->at.index != log_index{1})
      return false;
    return !has_majority(view.members, [&](std::size_t id) {
      return id == run.disk->node || run.endpoint->has_open_link_to(id);
    });
  }

  std::deque<simulated_process>& hosts_;
  std::size_t number_;
  bool is_retired_ = false;
  identity_oracle identity_{*this};
  std::shared_ptr<call_oracle> calls_;
  std::optional<call_oracle::command> forbidden_;  // must not be written in this turn
  log_index listed_at_;
  std::set<std::size_t> unlisted_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
