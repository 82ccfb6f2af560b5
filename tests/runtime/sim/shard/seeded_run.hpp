// SPDX-License-Identifier: BSL-1.0
// One seed: a random cluster under random work and faults.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/sharded_cluster.hpp"
#include "tests/runtime/sim/shard/backup.hpp"
#include "tests/runtime/sim/shard/commit_faults.hpp"
#include "tests/runtime/sim/shard/coordination_users.hpp"
#include "tests/runtime/sim/shard/healing.hpp"
#include "tests/runtime/sim/shard/sharded_target.hpp"

namespace synod::test::shard_sim {

using detail::node_sim::run_result;
using detail::node_sim::trace_sink;

class seeded_run final : private state_observer {
 public:
  seeded_run(std::uint64_t seed, trace_sink const& trace) : world_(seed, trace) {}
  ~seeded_run() { hosts_.kill_all(); }

  run_result run() {
    // Most runs begin with funded accounts; the others have faults during the bootstrap.
    detail::node_sim::fault_plan plan{seconds(2 + world_.below(11))};
    plan.is_bootstrapping = world_.one_in(4);
    // The others keep their disks, so that their histories are always checked.
    plan.loses_disks = world_.one_in(2);
    // Few runs can form a second history, so each of those attempts it.
    plan.bootstraps_twice = !features_.waits_for_all && setup_.nodes == 3;
    if (!plan.is_bootstrapping) oracle_.expect_deposits("before the faults", work_, admin_);
    sample();
    target_.on_recovery = [this](prepared_recovery const& done) {
      coordination_.begin_era();
      work_.on_recovery(done.forced, hosts_.shards());
      for (group_id const shard : done.forced) era_floors_[shard] = {done.era_floor};
    };
    target_.begin(plan);
    aimed_.begin();
    // Initial nodes with different programs reject each other.
    if (program_ != program::coordinated && !plan.is_bootstrapping && world_.one_in(4))
      world_.after(world_.up_to(duration{plan.span.ns / 2}), [this] { upgrade(); });
    for (std::size_t n = 2 + world_.below(3); n > 0; --n) start_user();
    instant const end = world_.now() + plan.span;
    while (features_.has_backup && !backup_.has_backup() && !world_.is_over()) {
      world_.pass(world_.up_to(end - world_.now()));
      if (world_.now() >= end) break;
      backup_.take(admin_);
      if (world_.now() >= end) break;
    }
    if (world_.now() < end) world_.pass(end - world_.now());
    operator_.drop_plans();
    target_.heal();
    world_.after(duration{2 * client_silence.ns}, [this] { redirect_stranded_clients(); });
    if (!identity_.has_damage() && identity_.destroyed.empty()) check_early_progress(plan);
    await_fencing();
    bool const is_settled = settle();
    if (is_settled && program_ == program::coordinated)
      coordination_.await_progress(oracle_, {&admin_process_, &admin_});
    if (!world_.is_decided() && backup_.has_backup()) restore(is_settled);
    if (!world_.is_decided()) oracle_.check_history(work_, admin_);
    if (!world_.is_decided() && identity_.has_damage())
      world_.count("seen: progress after the loss of a disk");
    if (!world_.is_decided() && !era_floors_.empty()) check_eras();
    world_.conclude();
    if (oracle_.map().moves_done != 0) world_.count("seen: a run with moves");
    return world_.outcome();
  }

 private:
  struct user {
    shard_process& process;
    tapped_calls tap;
    bank_client bank{tap};
    std::size_t in_flight = 0;
  };

  /// A lock of the first cluster may still be held when the second one serves.
  void restore(bool is_settled) {
    bool const has_locks = is_settled && program_ == program::coordinated;
    if (has_locks) coordination_.use_locks({&admin_process_, &admin_});
    coordination_.begin_era();
    backup_.restore(setup_, world_.one_in(4) ? program::coordinated : program_);
    if (has_locks) coordination_.await_lock(backup_.caller());
  }
  shard_hosts_setup random_setup() {
    shard_hosts_setup setup = draw_setup(world_, features_);
    setup.on_start = [this](shard_process& process, sharded_options const& options) {
      identity_.on_start(process, options);
    };
    setup.machine = describe(program_);
    setup.make_state = tapped_factory(setup.options);
    return setup;
  }
  state_factory tapped_factory(sharded_options const& options) {
    return [this, which = program_, limits = options.transactions](group_id shard,
                                                                   std::uint32_t shards) {
      // Before and after, since a replica that should not exist is soon deleted again.
      if (is_sampling_) oracle_.sample();
      world_.after({}, [this] { oracle_.sample(); });
      return std::make_unique<tapped_state>(
          *state_factory_of(which, random_initial_state(), limits)(shard, shards), shard,
          static_cast<state_observer&>(*this));
    };
  }
  /// Each node gets the new program at its next start.
  void upgrade() {
    program_ = program::coordinated;
    hosts_.install(describe(program_), tapped_factory(setup_.options));
    target_.restart_each("change: upgrade");
    if (setup_.options.holds_upgrades)
      world_.after(world_.up_to(seconds(8)), [this] { finalize(true); });
  }
  /// As an operator who repeats it until it has had its effect.
  void finalize(bool is_first) {
    for (auto const& [id, node] : hosts_.nodes()) {
      if (!node.runs()) continue;
      node_network& network = node.process->node->network();
      upgrade_status const now = network.machines().upgrade();
      // After the loss of all disks, the new program creates another service.
      if (now.version != 0 && is_first && network.machines().original())
        world_.violate("an upgrade is in force although it is held");
      if (now.version != 0) return;
      if (now.phase != upgrade_phase::held) continue;
      world_.count("seen: a held upgrade");
      network.finalize_upgrade();
      is_first = false;
    }
    if (!world_.is_over())
      world_.after(milliseconds(300), [this, is_first] { finalize(is_first); });
  }
  /// For each start of a replica.
  ledger random_initial_state() {
    ledger initial;
    if (!is_sampling_ || !world_.one_in(3)) return initial;
    world_.count("fault: another initial state");
    initial.initial_variant = world_.bits();
    return initial;
  }

  /// A remote client, or code that runs inside a node.
  void start_user() {
    shard_hosts::slot const& node = hosts_.at(1 + world_.below(hosts_.nodes().size()));
    shard_process& process =
        node.runs() && world_.one_in(3) ? *node.process : hosts_.start_client();
    if (process.client) target_.add_client(process.host());
    auto const delay_of = [this, &process](group_id shard, std::string_view step) {
      return aimed_.on_send(process, shard, step);
    };
    users_.push_back(std::unique_ptr<user>{new user{process, {process.calls(), delay_of}}});
    schedule(*users_.back());
  }
  void schedule(user& one) {
    world_.after(world_.up_to(world_.one_in(4) ? seconds(2) : milliseconds(100)), [this, &one] {
      if (!target_.faults().is_active()) return;
      if (!one.process.is_alive()) return start_user();
      if (one.in_flight < 2) issue(one);
      if (program_ == program::coordinated && world_.one_in(2))
        coordination_.use_any({&one.process, &one.bank});
      schedule(one);
    });
  }
  void issue(user& one) {
    call_options options{world_.up_to(world_.one_in(4) ? milliseconds(300) : seconds(10))};
    if (world_.one_in(15)) {
      world_.after(world_.up_to(milliseconds(50)),
                   [&one, source = options.cancel.emplace()]() mutable {
                     if (one.process.is_alive()) source.cancel();
                   });
    }
    ++one.in_flight;
    if (!world_.one_in(20))
      return work_.issue_random(one.bank, options, [&one](call_status) { --one.in_flight; });
    std::string const& key = work_.key(world_.below(work_.accounts()));
    one.bank.call(key, set_timer{world_.up_to(seconds(3))}, options,
                  [&one](reply<void> const&) { --one.in_flight; });
  }
  void sample() {
    is_sampling_ = true;
    identity_.check_stops();
    oracle_.map();
    oracle_.sample();
    world_.after(milliseconds(50), [this] { sample(); });
  }

  /// A client needs the address of one running node. If all initial nodes have left before it could
  /// reconnect, it may know none, so the name of node 1 is given to a member.
  void redirect_stranded_clients() {
    auto const runs = [this](std::size_t id) { return hosts_.at(id).runs(); };
    for (std::size_t id = 1; id <= setup_.nodes; ++id) {
      if (runs(id)) return;
    }
    auto const member = std::ranges::find_if(operator_.members(), runs);
    if (member == operator_.members().end()) return;
    auto const port_of = [this](std::size_t id) {
      return adapters::parse_peer_address(hosts_.at(id).options.clients)->port;
    };
    world_.count("change: clients get a new address");
    hosts_.net().redirect(port_of(1), port_of(*member));
  }

  void check_early_progress(detail::node_sim::fault_plan const& plan) {
    bool const may_need_all_nodes = plan.is_bootstrapping && features_.waits_for_all;
    if (!may_need_all_nodes && world_.one_in(3)) early_.outlast_a_fault(target_);
    std::size_t const calls = world_.below(3);
    calls == 2 ? world_.count("healing: no calls") : early_.serve_only(calls == 0);
  }
  /// One late call, through a node that reports ready.
  bool ready_node_serves() {
    shard_hosts::slot const& node =
        hosts_.at(operator_.members()[world_.below(operator_.members().size())]);
    if (!node.runs() || !node.process->node->unready().empty()) return true;
    std::optional<std::int64_t> change;
    if (world_.one_in(2)) change = ledger::probe_amount;
    bank_client& bank = inside_node_.emplace(node.process->calls());
    return oracle_.expect_done("a call at a node that is ready", 1,
                               [&](std::uint32_t, workload::continuation const& then) {
                                 work_.issue(bank, {{0, change}}, {}, then);
                               });
  }
  void await_fencing() {
    instant const limit = world_.now() + seconds(60);
    if (world_.has_second_history) world_.pass(seconds(3));  // so that the two meet
    for (; !world_.is_over(); world_.pass(milliseconds(100))) {
      std::string const overdue = identity_.overdue(oracle_.map());
      if (overdue.empty()) return;
      if (world_.now() >= limit) world_.fail(overdue);
    }
  }
  /// Empty once all operations have ended, lost nodes are replaced, and the cluster is at rest.
  std::string pending() {
    identity_.check_stops();
    operator_.replace_lost_node();
    for (auto const& each : users_) {
      if (each->process.is_alive() && each->in_flight != 0) return "an operation never ends";
    }
    if (operator_.is_busy()) return "a change of nodes never ends";
    for (std::size_t const id : operator_.members()) {
      if (!hosts_.at(id).runs()) return "node " + std::to_string(id) + " is down";
    }
    return oracle_.unrest();
  }
  bool settle() {
    auto const is_repaired = [this, patience = world_.now() + seconds(10)] {
      std::string why = pending();
      if (!why.empty() && world_.now() >= patience && identity_.needs_recovery(oracle_.map()))
        world_.exempt("exempt from progress: lost disks need a recovery");
      return why;
    };
    auto const balance = [this](std::uint32_t, workload::continuation const& then) {
      admin_.wait_until_balanced([then](reply<void> const& response) { then(response.status()); });
    };
    auto const members_match = [this] {
      return operator_.matches(oracle_.map()) ? "" : "the map has the wrong nodes";
    };
    // A command on a dead connection is rightly `unknown` if a clock jump has ended its session.
    auto const links_are_live = [this, until = world_.now() + duration{2 * client_silence.ns}] {
      return world_.now() < until ? "a client may not have noticed a power loss" : "";
    };
    return oracle_.await(seconds(90), is_repaired) && ready_node_serves() &&
           oracle_.expect_done("wait_until_balanced", 1, balance) &&
           oracle_.await(seconds(1), members_match) && oracle_.await(seconds(5), links_are_live) &&
           oracle_.expect_deposits("after healing", work_, admin_);
  }

  void check_eras() {
    for (auto const& [shard, floor] : era_floors_) {
      auto const next = states_.lower_bound({shard, floor});
      if (shard != metadata_group && (next == states_.end() || next->first.first != shard))
        world_.fail(group_label(shard) + ": `context::index` is below the floor of its era");
    }
    world_.count("seen: progress after a forced recovery");
  }

  void on_applied(group_id shard, log_index index, byte_view command,
                  shard_state const& after) override {
    // A survivor's uncommitted entries may differ from those that the lost nodes applied.
    if (era_floors_.contains(shard) && index < era_floors_.at(shard)) return;
    // A fingerprint depends on the program.
    std::uint64_t const state = after.fingerprint();
    auto const [known, is_first] = states_.try_emplace({shard, index});
    auto const of_program = known->second.of_programs.try_emplace(program_in(after), state).first;
    auto const entry = [&] {
      return group_label(shard) + ", entry " + std::to_string(index.value);
    };
    if (of_program->second != state) world_.violate(entry() + ": the replicas differ");
    ledger const& bank = ledger_in(after);
    std::uint64_t const accounts = fingerprint(bank);
    if (is_first) known->second.of_ledger = accounts;
    if (known->second.of_ledger != accounts) world_.violate(entry() + ": the ledgers differ");
    if (!is_first) return;
    identity_.on_first_applied(shard, index);
    if (bank.has_unpaired_hook)
      world_.violate(entry() + ": prepare, commit and abort do not pair up");
    if (bank.has_expired_under_lock) world_.violate(entry() + ": expiry ran inside a transaction");
    if (bank.has_expired && !std::exchange(has_expired_, true))
      world_.count("seen: a run with expiry");
    std::string_view const step = step_of(command);
    if (world_.is_traced()) world_.trace(entry().append(": ").append(step));
    aimed_.on_first_applied(shard, step);
  }
  void on_restored(shard_state const& state) override {
    if (!state.transactions().open.empty()) world_.count("seen: locks restored from a snapshot");
    if (!state.transactions().outcomes.empty())
      world_.count("seen: outcomes restored from a snapshot");
  }

  struct fingerprints {
    std::map<program, std::uint64_t> of_programs;
    std::uint64_t of_ledger = 0;
  };

  bool is_sampling_ = false;
  shard_world world_;
  identity_oracle identity_{world_, &hosts_};
  shard_features features_ = detail::node_sim::draw_features<shard_features>(world_);
  program program_ = features_.has_coordination ? program::coordinated : program::plain;
  coordination_users coordination_{world_};
  shard_hosts_setup setup_ = random_setup();
  shard_hosts hosts_{world_, setup_};
  workload work_{world_, hosts_.shards(), static_cast<std::uint32_t>(1 + world_.below(3))};
  cluster_oracle oracle_{world_, hosts_, &identity_};
  shard_process& admin_process_ = hosts_.start_client();
  bank_client admin_{admin_process_.calls()};
  cluster_operator operator_{world_, hosts_, identity_, oracle_, admin_};
  sharded_target target_{world_, hosts_, identity_, oracle_, operator_};
  commit_faults aimed_{world_, hosts_, target_.faults()};
  early_progress early_{world_, hosts_, oracle_, work_, admin_};
  backup_check backup_{world_, work_};
  std::optional<bank_client> inside_node_;
  std::vector<std::unique_ptr<user>> users_;
  std::map<std::pair<group_id, log_index>, fingerprints> states_;
  std::map<group_id, log_index> era_floors_;  // of the groups that were forced
  bool has_expired_ = false;
};

}  // namespace synod::test::shard_sim
