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
#include "tests/sim/shard/operator.hpp"

namespace synod::test::shard_sim {

using detail::node_sim::run_result;
using detail::node_sim::trace_sink;

class seeded_run final : private state_observer {
 public:
  seeded_run(std::uint64_t seed, trace_sink const& trace) : world_(seed, trace) {}
  ~seeded_run() { hosts_.kill_all(); }

  run_result run() {
    // Most runs begin with funded accounts; the others have faults during the bootstrap.
    if (!world_.one_in(5)) oracle_.expect_deposits("before the faults", work_, admin_);
    faults_.begin();
    operator_.begin(admin_);
    for (std::size_t n = 2 + world_.below(3); n > 0; --n) start_user();
    sample();
    world_.pass(seconds(2 + world_.below(11)));
    faults_.heal();
    if (settle()) oracle_.check_history(work_, admin_);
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

  shard_hosts_setup random_setup() {
    sharded_cluster_options shape;
    shape.nodes = 3 + world_.below(3);
    shape.shards = static_cast<std::uint32_t>(2 + world_.below(3));
    if (world_.one_in(6))
      shape.replicas = static_cast<std::uint32_t>(1 + world_.below(shape.nodes));
    if (!shape.replicas && world_.one_in(3)) shape.zones = 3;
    shape.configure = [this](sharded_options& options) { randomize(options); };
    shard_hosts_setup setup = hosts_setup(shape, ledger{});
    world_.trace(std::to_string(shape.nodes) + " nodes, " + std::to_string(shape.shards) +
                 " shards, " + std::to_string(setup.options.replicas) + " replicas");
    setup.latency = world_.up_to(milliseconds(15));
    setup.make_state = [this](group_id shard, std::uint32_t shards) {
      // Before and after, since a replica that should not exist is soon deleted again.
      if (is_sampling_) oracle_.sample();
      world_.after({}, [this] { oracle_.sample(); });
      return std::make_unique<tapped_state>(*shard_factory(random_initial_state())(shard, shards),
                                            shard, static_cast<state_observer&>(*this));
    };
    return setup;
  }
  /// For each start of a replica.
  ledger random_initial_state() {
    ledger initial;
    if (!is_sampling_ || !world_.one_in(3)) return initial;
    world_.count("fault: another initial state");
    initial.initial_variant = world_.bits();
    return initial;
  }
  void randomize(sharded_options& options) {
    options.election_timeout = milliseconds(500 + world_.below(500));
    options.sleep_after = milliseconds(20 + world_.below(600));
    options.snapshot_entries = 4 + world_.below(60);
    options.abandon_after = milliseconds(100 + world_.below(2000));
    options.max_moves = static_cast<std::uint32_t>(1 + world_.below(4));
    if (world_.one_in(4)) options.max_log_bytes = 2000;
    options.max_snapshot_transfers = static_cast<std::uint32_t>(1 + world_.below(3));
    if (world_.is_traced())
      options.events = [this](std::string_view event) { world_.trace(std::string{event}); };
  }

  /// A remote client, or code that runs inside a node.
  void start_user() {
    shard_hosts::slot const& node = hosts_.at(1 + world_.below(hosts_.nodes().size()));
    shard_process& process =
        node.runs() && world_.one_in(3) ? *node.process : hosts_.start_client();
    if (process.client) faults_.client_hosts.push_back(process.host());
    auto const delay_of = [this, &process](group_id shard, std::string_view step) {
      return faults_.on_send(process, shard, step);
    };
    users_.push_back(std::unique_ptr<user>{new user{process, {process.calls(), delay_of}}});
    schedule(*users_.back());
  }
  void schedule(user& one) {
    world_.after(world_.up_to(world_.one_in(4) ? seconds(2) : milliseconds(100)), [this, &one] {
      if (!faults_.is_active()) return;
      if (!one.process.is_alive()) return start_user();
      if (one.in_flight < 2) issue(one);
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
    oracle_.map();
    oracle_.sample();
    world_.after(milliseconds(50), [this] { sample(); });
  }

  bool settle() {
    auto const calls_end = [this] {
      for (auto const& each : users_) {
        if (each->process.is_alive() && each->in_flight != 0) return "an operation never ends";
      }
      return operator_.is_busy() ? "a change of nodes never ends" : "";
    };
    auto const balance = [this](std::uint32_t, workload::continuation const& then) {
      admin_.wait_until_balanced([then](reply<void> const& response) { then(response.status()); });
    };
    auto const members_match = [this] {
      auto const id_of = [](map_node const& each) { return each.id.value; };
      return std::ranges::equal(oracle_.map().nodes, operator_.members(), {}, id_of)
                 ? ""
                 : "the map has the wrong nodes";
    };
    // A command on a dead connection is rightly `unknown` if a clock jump has ended its session.
    auto const links_are_live = [this, until = world_.now() + duration{2 * client_silence.ns}] {
      return world_.now() < until ? "a client may not have noticed a power loss" : "";
    };
    return oracle_.await(seconds(60), calls_end) && oracle_.await_rest(seconds(60)) &&
           oracle_.expect_done("wait_until_balanced", 1, balance) &&
           oracle_.await(seconds(1), members_match) && oracle_.await(seconds(5), links_are_live) &&
           oracle_.expect_deposits("after healing", work_, admin_);
  }

  void on_applied(group_id shard, log_index index, byte_view command,
                  shard_state const& after) override {
    std::uint64_t const state = after.fingerprint();
    auto const [known, is_first] = states_.insert({{shard, index}, state});
    auto const entry = [&] {
      return group_label(shard) + ", entry " + std::to_string(index.value);
    };
    if (known->second != state) world_.fail(entry() + ": the replicas differ");
    if (!is_first) return;
    auto const& bank = after.value<ledger>();
    if (bank.has_unpaired_hook) world_.fail(entry() + ": prepare, commit and abort do not pair up");
    if (bank.has_expired_under_lock) world_.fail(entry() + ": expiry ran inside a transaction");
    if (bank.has_expired && !std::exchange(has_expired_, true))
      world_.count("seen: a run with expiry");
    std::string_view const step = step_of(command);
    if (world_.is_traced()) world_.trace(entry().append(": ").append(step));
    faults_.on_first_applied(shard, step);
  }
  void on_restored(shard_state const& state) override {
    if (state.open_transactions() != 0) world_.count("seen: locks restored from a snapshot");
    if (state.outcome_records() != 0) world_.count("seen: outcomes restored from a snapshot");
  }

  bool is_sampling_ = false;
  blocking_world world_;
  shard_hosts hosts_{world_, random_setup()};
  workload work_{world_, hosts_.shards(), static_cast<std::uint32_t>(1 + world_.below(3))};
  cluster_oracle oracle_{world_, hosts_};
  fault_injector faults_{world_, hosts_};
  cluster_operator operator_{world_, hosts_, faults_, oracle_};
  bank_client admin_{hosts_.start_client().calls()};
  std::vector<std::unique_ptr<user>> users_;
  std::map<std::pair<group_id, log_index>, std::uint64_t> states_;
  bool has_expired_ = false;
};

}  // namespace synod::test::shard_sim
