// SPDX-License-Identifier: BSL-1.0
// Scripted runs: large failures, and sequences that random faults rarely produce.
#pragma once

#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "tests/runtime/sim/shard/seeded_run.hpp"

namespace synod::test::shard_sim {

class scripted_run {
 public:
  /// `progress` gets one line for each stage.
  scripted_run(sharded_cluster_options const& shape, trace_sink progress)
      : progress_(std::move(progress)),
        world_(shape.seed, {}, UINT64_MAX),
        hosts_(world_, hosts_setup(shape, plain_bank{})) {}
  ~scripted_run() { hosts_.kill_all(); }

  /// A zone loses power during transfers, while most groups sleep. Needs a zone to spare.
  run_result lose_zone() {
    if (!fund()) return world_.outcome();
    std::vector<std::size_t> lost;
    for (auto const& each : hosts_.nodes()) {
      if (hosts_.zone_of(each.first) == hosts_.zone_of(1)) lost.push_back(each.first);
    }
    world_.after(milliseconds(10), [this, lost] {
      for (std::size_t const id : lost) hosts_.kill(id, false);
      report(std::to_string(lost.size()) + " nodes lose power");
    });
    std::vector<std::uint32_t> all(work_.accounts());
    std::iota(all.begin(), all.end(), 0U);
    transfer_among(all, bank_);
    oracle_.await_rest(seconds(60));
    report("all groups sleep with the zone down");
    oracle_.expect_done("drain_node", static_cast<std::uint32_t>(lost.size()),
                        [this, lost](std::uint32_t n, workload::continuation const& then) {
                          bank_.drain_node(lost[n], [then](reply<void> const& response) {
                            then(response.status());
                          });
                        });
    oracle_.await_rest(minutes(10));
    if (oracle_.map().removed.size() != lost.size()) world_.fail("a lost node is still in the map");
    report(std::to_string(oracle_.map().moves_done) + " replicas rebuilt in the other zones");
    return finish();
  }

  /// All its replicas die. Then the other nodes restart, and a new client connects.
  run_result lose_metadata() {
    if (!fund()) return world_.outcome();
    std::vector<std::size_t> const lost = hosts_.nodes_of(metadata_group);
    for (std::size_t const id : lost) hosts_.kill(id, false);
    std::vector<std::uint32_t> with_quorum;
    for (std::uint32_t shard = 0; shard < hosts_.shards(); ++shard) {
      if (hosts_.nodes_of(shard).size() >= 2) with_quorum.push_back(shard);
    }
    if (with_quorum.size() < 2) world_.fail("too few shards have kept a quorum");
    transfer_among(with_quorum, bank_);
    for (auto const& [id, node] : hosts_.nodes()) {
      if (node.runs()) hosts_.start(id);
    }
    transfer_among(with_quorum, newcomer_.emplace(hosts_.start_client().calls()));
    for (std::size_t const id : lost) hosts_.start(id);
    oracle_.await_rest(seconds(60));
    return finish();
  }

  /// No request wakes the followers.
  run_result lose_sleeping_leader() {
    if (!fund()) return world_.outcome();
    hosts_.kill(hosts_.leader(0), false);
    oracle_.await_rest(seconds(30));
    return finish();
  }

  /// A participant is down from the decision until long after the decider has tried to tell it.
  run_result lose_participant() {
    if (!fund()) return world_.outcome();
    std::vector<std::size_t> const deciders = hosts_.nodes_of(0);
    std::vector<std::size_t> lost = deciders;
    std::uint32_t shard = 0;
    while (std::ranges::find_first_of(lost, deciders) != lost.end())
      lost = hosts_.nodes_of(++shard);
    tap_.emplace(hosts_.start_client().calls(), [](group_id, std::string_view step) {
      return step == "commit" ? hours(1) : duration{};
    });
    transfer_among({0, shard}, newcomer_.emplace(*tap_));
    for (std::size_t const id : lost) hosts_.kill(id, true);
    world_.pass(seconds(15));
    for (std::size_t const id : lost) hosts_.start(id);
    oracle_.await_rest(seconds(60));
    return finish();
  }

  /// A node joins out of one peer's reach. Later it loses replicas again, and learns that from the
  /// map before their leaders' last messages arrive. Needs an election timeout of ten seconds.
  run_result delay_moves() {
    if (!fund()) return world_.outcome();
    std::size_t const added = add_node();
    std::size_t const distant = hosts_.leader(metadata_group) % 3 + 1;
    hosts_.net().between(distant, added).cut_until = world_.now() + seconds(3);
    watch(seconds(3));
    oracle_.await_rest(seconds(120));
    for (std::size_t slow = 1; slow <= 3; ++slow) {
      hosts_.net().between(slow, added).cut_until = world_.now() + seconds(4);
      add_node();
      world_.pass(milliseconds(3990));
      watch(milliseconds(400));
      oracle_.await_rest(seconds(120));
    }
    return finish();
  }

  /// The shard falls asleep while a follower is seconds behind. Needs one shard, a long election
  /// timeout and a short `sleep_after`.
  run_result transfer_to_slow_replica() {
    if (!fund()) return world_.outcome();
    std::size_t const leader = hosts_.leader(0);
    std::size_t const slow = leader % 3 + 1;
    hosts_.at(slow).process->step_cost = [] { return milliseconds(20); };
    oracle_.expect_done("a deposit", 500,
                        [this](std::uint32_t, workload::continuation const& then) {
                          work_.issue(bank_, {{0, 1}}, {}, then);
                        });
    world_.pass(seconds(2));
    hosted_groups& groups = hosts_.at(leader).groups();
    groups.transfer_leadership(0, oracle_.map().replica_on(0, {slow}));
    for (int i = 0; i < 200; ++i, world_.pass(milliseconds(10))) {
      if (hosts_.at(slow).groups().leads(0)) world_.fail("a replica that cannot apply leads");
    }
    if (hosts_.at(slow).groups().applied(0) >= groups.applied(0))
      world_.fail("the slow replica is not behind");
    return finish();
  }

 private:
  std::size_t add_node() {
    std::size_t const id = hosts_.nodes().size() + 1;
    bank_.add_node(hosts_.start_joining(id, ""), [this](reply<void> const& response) {
      if (!response) world_.fail(std::string{"add_node: "} + response.what());
    });
    return id;
  }
  void watch(duration span) {
    for (instant const end = world_.now() + span; world_.now() < end;
         world_.pass(duration{500'000}))
      oracle_.sample();
  }
  bool fund() {
    oracle_.expect_deposits("before the faults", work_, bank_);
    oracle_.await_rest(seconds(60));
    report(std::to_string(hosts_.shards()) + " shards on " + std::to_string(hosts_.nodes().size()) +
           " nodes are written and asleep");
    return !world_.is_over();
  }
  void transfer_among(std::vector<std::uint32_t> const& accounts, bank_client& bank) {
    auto const pairs = static_cast<std::uint32_t>((accounts.size() + 1) / 2);
    oracle_.expect_done(
        "a transfer", pairs, [=, this, &bank](std::uint32_t n, workload::continuation const& then) {
          work_.issue(bank, {{accounts[n], -10}, {accounts[(n + pairs) % accounts.size()], 10}}, {},
                      then);
        });
    report(std::to_string(accounts.size()) + " shards have committed a transfer");
  }
  run_result finish() {
    oracle_.sample();
    oracle_.check_history(work_, bank_);
    report("the history, with an audit of all shards, is strictly serializable");
    return world_.outcome();
  }
  void report(std::string const& stage) const {
    if (progress_ && !world_.is_over()) progress_(world_.now(), stage);
  }

  trace_sink progress_;
  shard_world world_;
  shard_hosts hosts_;
  workload work_{world_, hosts_.shards(), 1};
  cluster_oracle oracle_{world_, hosts_};
  bank_client bank_{hosts_.start_client().calls()};
  std::optional<tapped_calls> tap_;
  std::optional<bank_client> newcomer_;
};

}  // namespace synod::test::shard_sim
