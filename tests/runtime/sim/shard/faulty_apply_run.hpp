// SPDX-License-Identifier: BSL-1.0
// Runs in which a hook of shard 0 throws, or computes another state, on some hosts.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/service/detail/rejected_commands.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/runtime/sim/shard/oracle.hpp"

namespace synod::test::shard_sim {

using detail::node_sim::run_result;
using detail::node_sim::trace_sink;

class faulty_apply_run {
 public:
  static constexpr std::array<std::string_view, 8> outcomes{
      "seen: a rejected apply",         "seen: a rejected prepare",
      "seen: a rejected commit",        "seen: a rejected abort",
      "seen: a rejection is cancelled", "seen: a diverged minority stops",
      "seen: calls under the alarm",    "seen: a rejection with a lost node"};

  faulty_apply_run(std::uint64_t seed, trace_sink const& trace)
      : world_(seed, trace, UINT64_MAX), hosts_(world_, draw_hosts(world_)) {
    detail::halts_after_throw = true;
  }
  faulty_apply_run(faulty_apply_run const&) = delete;
  faulty_apply_run& operator=(faulty_apply_run const&) = delete;
  ~faulty_apply_run() {
    hosts_.kill_all();
    ledger::on_hook = nullptr;
    detail::halts_after_throw = false;
  }

  run_result run() {
    oracle_.expect_deposits("before the faults", work_, bank_);
    oracle_.await_rest(seconds(60));
    if (!world_.is_over()) world_.one_in(3) ? diverge() : poison();
    return world_.outcome();
  }

 private:
  static constexpr std::uint32_t marked = UINT32_MAX;  // the operation that meets the fault

  static shard_hosts_setup draw_hosts(shard_world& sim) {
    sharded_cluster_options shape{.nodes = 1 + sim.below(4), .shards = 2};
    shape.configure = [&](sharded_options& options) {
      options.election_timeout = milliseconds(300);
      options.sleep_after = sim.up_to(seconds(2));
    };
    shard_hosts_setup setup = hosts_setup(shape, plain_bank{});
    if (sim.is_traced())
      setup.options.events = [&sim](std::string_view event) { sim.trace(std::string{event}); };
    return setup;
  }
  std::size_t any_node() { return 1 + world_.below(hosts_.nodes().size()); }
  void disturb() {
    if (std::size_t const id = any_node(); world_.one_in(4) && hosts_.at(id).runs())
      hosts_.kill(id, world_.one_in(2));
    if (!world_.one_in(4)) return;
    std::size_t const from = any_node();
    std::size_t const to = any_node();
    hosts_.net().between(from, to).cut_until = world_.now() + world_.up_to(seconds(2));
  }
  /// Deposits into account 0. A transaction also takes `debit` from the other shard.
  void deposit(std::uint32_t operation, std::optional<std::int64_t> debit,
               workload::continuation const& then) {
    auto const credit = on(work_.key(0), change_account{operation, 0, 1});
    auto const report = [then](auto const& response) { then(response.status()); };
    if (!debit) return bank_.call(credit.key, credit.call, {seconds(2)}, report);
    std::vector const both{credit, on(work_.key(1), change_account{0, 1, -*debit})};
    bank_.transact(both, call_options{seconds(2)}, report);
  }
  /// Repeats it until it is done.
  bool await_deposit(std::function<void()> const& meanwhile) {
    auto const status = std::make_shared<std::optional<call_status>>(call_status::timed_out);
    return oracle_.await(seconds(90), [&] {
      meanwhile();
      if (*status == call_status::done) return "";
      if (std::exchange(*status, {})) deposit(0, 0, [status](call_status got) { *status = got; });
      return "a transaction on shard 0";
    });
  }

  // --- a hook that throws ---

  void poison() {
    auto const hook = static_cast<ledger::hook>(world_.below(4));
    bool const fails_everywhere = world_.one_in(2);
    for (auto const& each : hosts_.nodes()) {
      if (fails_everywhere || !world_.one_in(3)) faulty_.insert(each.first);
    }
    ledger::on_hook = [this, hook](ledger& state, ledger::hook which, change_account const& call) {
      if (which != hook || call.operation != marked) return;
      if (!faulty_.contains(shard_process::running_host))
        return void(executed_.insert(detail::current_command->index));
      ++state.initial_variant;  // which must not survive
      throw std::runtime_error("poison");
    };
    std::optional<std::int64_t> debit;
    if (hook != ledger::hook::apply) debit = hook == ledger::hook::abort ? 1'000'000 : 1;
    deposit(marked, debit, [this](call_status status) { is_done_ = status == call_status::done; });
    world_.pass(world_.up_to(milliseconds(50)));
    for (auto const& [id, node] : hosts_.nodes()) {
      if (!faulty_.contains(id) && world_.one_in(2)) hosts_.kill(id, true);
    }
    world_.pass(seconds(3));  // the transaction is not attempted again
    if (fails_everywhere && hosts_.nodes().size() > 2 && world_.one_in(3)) {
      lost_.push_back(any_node());
      note_failure(lost_[0]);
    }
    for (std::size_t round = world_.below(16); round != 0; --round) {
      disturb();
      operate(true);
      world_.pass(world_.up_to(seconds(1)));
    }
    if (!await_deposit([this] { operate(false); })) return;
    for (int round = 0; round < 40; ++round, world_.pass(milliseconds(200))) operate(false);
    check_rejections(hook);
  }
  void note_failure(std::size_t id) {
    if (auto const& failure = hosts_.at(id).failure) {
      auto const command = detail::failed_command_in(failure->what());
      if (!command) return world_.fail("node " + std::to_string(id) + ": " + failure->what());
      commands_.insert(detail::command_id_text{*command}.text);
    }
    hosts_.kill(id, true);
  }
  /// Rejects the commands without checking whether they were executed, or how far a node has
  /// applied its log. In the end, the hosts are repaired if one was.
  void operate(bool is_erratic) {
    if (!is_erratic && !executed_.empty()) faulty_.clear();
    for (auto const& [id, node] : hosts_.nodes()) {
      if (node.runs() || std::ranges::count(lost_, id) != 0 || (is_erratic && world_.one_in(3)))
        continue;
      note_failure(id);
      if (!is_erratic || !world_.one_in(3)) reject(*node.disk);
      hosts_.start(id);
    }
  }
  void reject(group_storage& disk) {
    std::string record = record_text(disk, detail::rejecting_note);
    for (std::string const& each : commands_) {
      error const outcome =
          detail::request_rejection(record, record_text(disk, detail::rejected_note), each, lost_,
                                    true, [](std::uint32_t) { return log_index{}; });
      if (outcome.code != errc::ok && executed_.empty()) world_.fail(outcome.what);
    }
    disk.put_record(detail::rejecting_note, std::as_bytes(std::span{record}));
    if (disk.sync().code != errc::ok) world_.fail(disk.failure_text());
  }
  void check_rejections(ledger::hook hook) {
    bool has_rejection = false;
    for (auto const& [id, node] : hosts_.nodes()) {
      for (auto const& each : detail::rejected_in(record_text(*node.disk, detail::rejected_note))) {
        has_rejection = true;
        if (executed_.contains(each.index)) world_.fail("an executed command is rejected");
      }
      if (std::ranges::count(lost_, id) != 0) continue;
      if (!node.runs()) return world_.fail("node " + std::to_string(id) + " keeps failing");
      if (node.groups().replica_of(0) == node_id{}) continue;
      ledger const& state = ledger_in(static_cast<shard_state const&>(node.groups().state(0)));
      if (state.initial_variant != 0) world_.fail("a state has half of a failed command");
      // A rejected commit loses that shard's part, as documented.
      if (is_done_ && (hook != ledger::hook::commit || !executed_.empty()) &&
          std::ranges::count(state.accounts.at(0).writers, marked) != 1)
        world_.fail("an acknowledged command is undone");
    }
    if (has_rejection) world_.count(outcomes[static_cast<std::size_t>(hook)]);
    if (has_rejection && !lost_.empty()) world_.count(outcomes[7]);
    if (!has_rejection && !commands_.empty()) world_.count(outcomes[4]);
  }

  // --- states that differ ---

  void diverge() {
    std::vector<std::size_t> const replicas = hosts_.nodes_of(0);
    std::set<std::uint64_t> distinct;
    for (std::size_t const id : replicas) distinct.insert(variants_[id] = world_.below(4));
    ledger::on_hook = [this](ledger& state, ledger::hook, change_account const& call) {
      if (call.operation == marked) state.initial_variant = variants_[shard_process::running_host];
    };
    oracle_.expect_done("a deposit", 1,
                        [this](auto, auto const& then) { deposit(marked, {}, then); });
    auto const restart_killed = [this] {
      for (auto const& [id, node] : hosts_.nodes()) {
        if (!node.runs() && !node.failure) hosts_.start(id);
      }
    };
    for (std::size_t round = world_.below(12); round != 0; --round) {
      if (world_.one_in(2)) restart_killed();
      disturb();
      call_for(world_.up_to(milliseconds(600)));
    }
    restart_killed();
    call_for(seconds(10));
    if (2 * distinct.size() <= replicas.size() + 1) {
      for (std::size_t const id : replicas) {
        auto const is_alike = [&](std::size_t other) { return variants_[other] == variants_[id]; };
        bool const is_right = 2 * std::ranges::count_if(replicas, is_alike) > std::ssize(replicas);
        if (hosts_.at(id).runs() != is_right) world_.fail("the wrong replicas have stopped");
        if (!is_right) world_.count(outcomes[5]);
      }
      return void(await_deposit([] {}));
    }
    if (last_status_ != call_status::diverged)
      world_.fail(std::string{"under the alarm, a call ends as: "} + name_of(last_status_));
    oracle_.expect_done("a call to another shard", 1,
                        [this](auto, auto const& then) { work_.issue(bank_, {{1, 1}}, {}, then); });
    world_.count(outcomes[6]);
  }
  /// No call to shard 0 is done while all of its running replicas have the alarm.
  void call_for(duration span) {
    for (instant const end = world_.now() + span; world_.now() < end && !world_.is_over();) {
      auto const has_alarm = [this](std::size_t id) {
        return hosts_.at(id).process->node->unready().starts_with("shard 0: state diverged");
      };
      if (!std::ranges::all_of(hosts_.nodes_of(0), has_alarm)) {
        alarm_since_ = {UINT64_MAX};
      } else if (last_done_ >= alarm_since_) {
        world_.fail("a replica responds under its alarm");
      } else {
        alarm_since_ = std::min(alarm_since_, world_.now());
      }
      if (world_.one_in(5)) call_at_random();
      world_.pass(milliseconds(20));
    }
  }
  void call_at_random() {
    auto const then = [this, began = world_.now()](call_status status) {
      last_status_ = status;
      if (status == call_status::done) last_done_ = std::max(last_done_, began);
    };
    if (world_.one_in(3)) return deposit(0, {}, then);
    if (world_.one_in(2)) return deposit(0, 0, then);
    bank_.call(work_.key(0), read_account{0}, {seconds(2)},
               [then](reply<account_state> const& response) { then(response.status()); });
  }

  shard_world world_;
  shard_hosts hosts_;
  workload work_{world_, hosts_.shards(), 1};
  cluster_oracle oracle_{world_, hosts_};
  bank_client bank_{hosts_.start_client().calls()};
  std::set<std::size_t> faulty_;
  std::set<std::uint64_t> executed_;  // the entries of shard 0 in which the hook has succeeded
  std::set<std::string> commands_;
  std::vector<std::uint64_t> lost_;
  bool is_done_ = false;
  std::map<std::size_t, std::uint64_t> variants_;
  instant alarm_since_{UINT64_MAX};
  instant last_done_;  // when the latest call that was done began
  call_status last_status_ = call_status::done;
};

}  // namespace synod::test::shard_sim
