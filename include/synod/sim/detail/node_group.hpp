// SPDX-License-Identifier: BSL-1.0
// One simulated group: starts and stops its members, and connects them to the oracles.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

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

#include "synod/base/abi.hpp"
#include "synod/sim/detail/node_call_oracle.hpp"
#include "synod/sim/detail/node_identity_oracle.hpp"
#include "synod/sim/detail/node_process.hpp"
#include "synod/sim/detail/node_progress_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

enum class ending : std::uint8_t { power_failure, killed, orderly };

class simulated_group : public group_facts {
 public:
  simulated_group(world& in, std::deque<simulated_process>& hosts, service_factory factory,
                  std::size_t number)
      : group_facts(in),
        hosts_(hosts),
        factory_(factory),
        number_(number),
        calls_(std::make_shared<call_oracle>(*this)) {}
  /// The cluster that a recovery creates, at the same addresses. `lost` is retired.
  simulated_group(simulated_group const& lost, recovery_facts const& recovery)
      : group_facts(lost.sim),
        varies_arguments(lost.varies_arguments),
        has_large_states(lost.has_large_states),
        hosts_(lost.hosts_),
        factory_(lost.factory_),
        number_(lost.number_),
        earlier_disks_(lost.earlier_disks_ + lost.disks.size()),
        calls_(lost.calls_) {
    had_older_programs = lost.had_older_programs;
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

  call_oracle& calls() { return *calls_; }
  std::string address_of(std::size_t id) const { return "h:" + std::to_string(100 * number_ + id); }

  std::string client_address_of(std::size_t id) const {
    return "h:" + std::to_string(100 * number_ + 10 + id);
  }
  /// Configures a node with an empty disk.
  node_slot& install(std::size_t id, std::vector<std::size_t> const& peers, bool joins) {
    service_options& options = slots[id].options;
    options = {};
    options.id = id;
    for (std::size_t const peer : peers) {
      options.peers +=
          (options.peers.empty() ? "" : ",") + std::to_string(peer) + "=" + address_of(peer);
    }
    options.joins = joins;
    slots[id].protocol = protocol;
    options.bootstrap = waits_for_all ? bootstrap_policy::all : bootstrap_policy::majority;
    options.election_timeout = milliseconds(300);
    options.snapshot_entries = sim.one_in(3) ? 1000 : 5 + sim.below(30);
    options.events = nullptr;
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
    disk.store =
        std::make_shared<node_disk>(100 * (earlier_disks_ + disks.size()) + id, sync_delay);
    slots[id].disk = &disk;
    return disk;
  }
  /// What a volume snapshot taken now would restore.
  disk_record copy_of_disk(std::size_t id) const {
    disk_record copy = *slots[id].disk;
    copy.store = std::make_shared<node_disk>(*copy.store);
    copy.store->power_off(0);
    copy.store->is_full = copy.store->is_nearly_full = false;
    copy.is_reverted = true;
    return copy;
  }

  void start(std::size_t id) {
    node_slot& slot = slots[id];
    if (is_retired_ || slot.disk == nullptr || (slot.run != nullptr && slot.run->service)) return;
    disk_record& disk = *slot.disk;
    member_run& run = runs.emplace_back();
    run.disk = &disk;
    slot.run = &run;
    bool const may_start = slot.options.bootstrap != bootstrap_policy::never ||
                           slot.options.joins || disk.store->live().last() != log_index{};
    trace(id, "starts on disk " + std::to_string(disk.store->incarnation()));
    try {
      hosts_[id].start(run, identity_, factory_, wire_up(run));
    } catch (service_error const& failure) {
      trace(id, failure.what());
      identity_.failed_to_start(disk, may_start, failure.what());
      return disk.store->power_off(0);
    }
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

  void call(std::size_t id, delivery how, bool is_ordered) {
    if (!slots[id].is_up() || (how == call_oracle::sets_limit && had_older_programs)) return;
    member_run& run = *slots[id].run;
    instant const until = hosts_[id].now() + sim.up_to(milliseconds(sim.one_in(8) ? 2000 : 400));
    auto const command = calls_->submit(run, *run.service, how, is_ordered, until);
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
      log_index const applied = slot.run->service->view().applied;
      if (applied <= listed_at_) continue;
      listed_at_ = applied;
      for (std::size_t id = 1; id <= initial_members; ++id) {
        if (adapters::find_node(slot.run->service->nodes(), {id}) == nullptr) {
          unlisted_.insert(id);
        } else if (unlisted_.contains(id) && !slots[id].disk->joins) {
          violate_consensus("membership: removed " + slots[id].disk->name() + " is back");
        }
      }
    }
  }
  /// What has yet to happen after healing; empty if nothing.
  std::string pending(instant healed) const {
    std::string const overdue = identity_.overdue();
    return overdue.empty() && can_progress(*this) ? missing_progress(*this, healed) : overdue;
  }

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
    disk.store->on_entries = [this, &disk](payload written) {
      identity_.wrote_entries(disk);
      auto const bytes = written.bytes;
      if (forbidden_ && std::search(bytes.begin(), bytes.end(), forbidden_->begin(),
                                    forbidden_->end()) != bytes.end())
        sim.fail("calls: " + disk.name() + " appends a command without links to a quorum");
    };
    service_setup setup{slots[disk.node].options,
                        chain_machine{slots[disk.node].arguments, run.on_apply},
                        sim.below(10),
                        {}};
    setup.options.open_log = [&disk](log_opening const&, std::string&) {
      return any_log{disk.store};
    };
    setup.clients = client_address_of(disk.node);
    setup.protocol = slots[disk.node].protocol;
    setup.on_session = [this](log_index session) { calls_->session_opened(session); };
    setup.on_failure = [this, &run](std::string const& why, failure_kind kind) {
      trace(run.disk->node, "stopped: " + why);
      run.has_failed = true;
      identity_.stopped(run, why, kind);
      sim.after({}, [this, &run] { end(run, ending::orderly); });
    };
    return setup;
  }
  void end(member_run& run, ending how) {
    if (!run.service) return;
    service_view const view = run.service->view();
    if (view.snapshots_installed != 0) sim.count("seen: a snapshot installed");
    run.disk->cluster_id = view.cluster_id;
    node_disk& store = *run.disk->store;
    if (how == ending::orderly) {
      run.service->stop();
      (void)store.sync();
    }
    run.endpoint->kill(how != ending::power_failure);
    run.client_port->kill(how != ending::power_failure);
    run.service.reset();
    std::size_t const kept = sim.below(store.outstanding() + 1);
    if (kept < store.outstanding()) sim.count("seen: unsynced writes lost");
    if (kept == store.outstanding() && !store.failure()) run.disk->synced = view.state;
    store.power_off(kept);
  }
  /// Only in the initial configuration: a later one may lack a quorum without any link ending.
  static bool is_cut_off_leader(member_run const& run) {
    service_view const view = run.service->view();
    if (!view.role.leads ||
        run.disk->store->configuration_before({max_index})->at.index != log_index{1})
      return false;
    return !has_majority(view.members, [&](std::size_t id) {
      return id == run.disk->node || run.endpoint->has_open_link_to(id);
    });
  }

  std::deque<simulated_process>& hosts_;
  service_factory factory_;
  std::size_t number_;
  std::size_t earlier_disks_ = 0;  // of the clusters before it
  bool is_retired_ = false;
  identity_oracle identity_{*this};
  std::shared_ptr<call_oracle> calls_;
  std::optional<call_oracle::command> forbidden_;  // must not be written in this turn
  log_index listed_at_;
  std::set<std::size_t> unlisted_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
