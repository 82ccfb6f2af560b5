// SPDX-License-Identifier: BSL-1.0
// What the sink of a `core_host` hears from Raft, Paxos and Zab: reasons, changes and reads.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "synod/paxos.hpp"
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"
#include "synod/text.hpp"
#include "synod/zab.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;

namespace {

struct listener {
  std::vector<leadership> leaders;
  std::vector<std::string> members;
  std::vector<ticket> reads;
  std::string problem;  // of the last refusal or dropped message

  void appended(log_position /*first*/) noexcept { problem.clear(); }
  void refused(refusal kind, std::optional<node_id> /*leader*/, error why) noexcept {
    problem = std::string{name_of(kind)} + ", " + why.what;
  }
  void read_ready(ticket id, log_index /*at*/) noexcept { reads.push_back(id); }
  void read_failed(ticket id, refusal /*kind*/, std::optional<node_id> /*leader*/,
                   error why) noexcept {
    problem = std::to_string(id.value) + ", " + why.what;
  }
  void leader_changed(leadership now) noexcept { leaders.push_back(now); }
  void members_changed(configuration const& latest, bool is_committed) noexcept {
    members.push_back(to_text(latest.who) + (is_committed ? "" : "?"));
  }
  void message_dropped(node_id /*from*/, error why) noexcept { problem = why.what; }
};

struct packet {
  node_id from;
  node_id to;
  raft::message message;
};
struct queue_transport {
  node_id self;
  std::deque<packet>* queue;
  void send(node_id to, raft::message const& message, payload /*none*/) const noexcept {
    queue->push_back({self, to, message});
  }
};

/// Voters 1 to `count`, led by 1.
template <class Config>
struct reporting_group {
  using core = raft::core<Config>;

  std::map<std::uint64_t, memory_log> logs;
  std::map<std::uint64_t, core_host<core, memory_log, queue_transport>> hosts;
  std::map<std::uint64_t, listener> heard;
  std::deque<packet> network;
  instant now;

  explicit reporting_group(std::uint64_t count) {
    membership founders;
    for (std::uint64_t id = 1; id <= count; ++id) founders.add_voter({id});
    for (std::uint64_t id = 1; id <= count; ++id) {
      REQUIRE(logs[id].bootstrap(founders));
      start(id);
    }
    wait();
    for (std::uint64_t id = 2; id <= count; ++id) step(id, transfer_leadership{{1}});
    wait();
    REQUIRE(hosts.at(1).core().leads());
    heard.clear();
  }
  void start(std::uint64_t id) {
    core const started =
        core::start({.self = {id}, .joins = true}, *logs[id].recover(), now).value();
    hosts.try_emplace(id, started, logs[id], queue_transport{{id}, &network});
  }
  std::string const& step(std::uint64_t id, auto const& event) {
    hosts.at(id).step(event, {}, now, heard[id]);
    hosts.at(id).complete_writes(now, heard[id]);
    return heard[id].problem;
  }
  void deliver() {
    for (; !network.empty(); network.pop_front()) {
      packet const& in = network.front();
      if (hosts.contains(in.to.value))
        step(in.to.value, received<raft::message>{in.from, in.message});
    }
  }
  void wait() {
    for (int i = 0; i < 100; ++i, now = now + milliseconds(50)) {
      for (auto const& each : hosts) step(each.first, timer_expired{}), deliver();
    }
  }
  /// Returns why the change was rejected.
  std::string change(std::vector<membership_change> const& changes) {
    change_members request;
    for (membership_change const one : changes) request.changes.push_back(one);
    std::string const problem = step(1, request);
    wait();
    return problem;
  }
  std::string members(std::uint64_t id = 2) { return to_text(hosts.at(id).core().members().who); }
};

struct on_raft : raft::with<option::storage<memory_log>> {};
struct on_paxos : paxos::with<option::storage<memory_log>> {};
struct on_zab : zab::with<option::storage<memory_log>> {};

auto one_change(membership_change change) {
  decltype(change_members::changes) all;
  all.push_back(change);
  return all;
}

using enum role_change;
using lines = std::vector<std::string>;

}  // namespace

TEMPLATE_TEST_CASE("core_host holds any number of reads with any tickets", "", on_raft, on_paxos,
                   on_zab) {
  reporting_group<TestType> g{5};
  splitmix64 random{1};
  std::vector<ticket> asked(5000);
  for (ticket& id : asked) {
    id = {random()};
    for (std::uint64_t const node : {1U, 2U, 5U}) g.step(node, read_index{id});
  }
  CHECK(g.network.size() < 50);
  g.deliver();
  for (std::uint64_t const node : {1U, 2U, 5U}) CHECK(g.heard[node].reads == asked);

  g.hosts.erase(1);
  g.step(2, read_index{{77}});
  g.wait();
  CHECK(g.heard[2].problem.starts_with("77, raft: the leader has"));
}

TEMPLATE_TEST_CASE("clients that keep reading do not prevent an election",
                   "[reads_postpone_elections]", on_raft, on_paxos, on_zab) {
  reporting_group<TestType> g{3};
  g.hosts.erase(1);
  for (int i = 0; i < 200; ++i, g.now = g.now + milliseconds(50)) {
    for (std::uint64_t const id : {2U, 3U}) {
      g.step(id, read_index{});
      g.step(id, timer_expired{});
    }
    g.deliver();
  }
  CHECK_FALSE(g.heard[2].reads.empty());
  CHECK_FALSE(g.heard[2].leaders.at(0).leader);
}

TEMPLATE_TEST_CASE("a voter is demoted, and every step is reported", "", on_raft, on_paxos,
                   on_zab) {
  reporting_group<TestType> g{3};
  SECTION("a follower") {
    CHECK(g.change({{{3}, learner}}).empty());
    CHECK(g.heard[1].members == lines{"joint, from voters 1 2 3 to 1 2, learners 3?",
                                      "joint, from voters 1 2 3 to 1 2, learners 3",
                                      "voters 1 2, learners 3?", "voters 1 2, learners 3"});
    CHECK(g.heard[3].members.back() == "voters 1 2, learners 3");
    CHECK(g.heard[1].leaders.empty());
  }
  SECTION("the leader") {
    CHECK(g.change({{{1}, learner}}).empty());
    CHECK(g.members(1) == "voters 2 3, learners 1");
    for (std::uint64_t const id : {1U, 2U, 3U})
      CHECK(g.heard[id].leaders.back() == g.hosts.at(id).core().leadership());
  }
  SECTION("in exchange for a new voter, which may be withdrawn") {
    CHECK(g.change({{{4}, voter}, {{3}, learner}}).empty());
    CHECK(g.members() == "voters 1 2 3, joining 4, to be demoted 3");
    bool const arrives = GENERATE(false, true);
    if (arrives) g.start(4);
    CHECK(g.change({{{4}, arrives ? updated : removed}}).empty());
    CHECK(g.members() == (arrives ? "voters 1 2 4, learners 3" : "voters 1 2 3"));
  }
}

TEMPLATE_TEST_CASE("a removal goes with the new voters of its own change", "", on_raft, on_paxos,
                   on_zab) {
  reporting_group<TestType> g{3};
  SECTION("when the request that withdraws it adds another") {
    REQUIRE(g.change({{{4}, voter}, {{1}, removed}}).empty());
    CHECK(g.change({{{4}, removed}, {{5}, voter}, {{2}, removed}}).empty());
    CHECK(g.members() == "voters 1 2 3, joining 5, leaving 2");
  }
  SECTION("when two additions wait") {
    REQUIRE(g.change({{{4}, voter}}).empty());
    REQUIRE(g.change({{{5}, voter}}).empty());
    CHECK(g.change({{{5}, voter}, {{1}, GENERATE(removed, learner)}}).starts_with("full"));
    CHECK(g.change({{{4}, voter}, {{5}, voter}, {{1}, removed}}).empty());
  }
}

TEMPLATE_TEST_CASE("withdrawing one change cancels no other", "", on_raft, on_paxos, on_zab) {
  reporting_group<TestType> g{5};
  role_change const role = GENERATE(removed, learner);
  REQUIRE(g.change({{{9}, voter}, {{4}, removed}}).empty());
  for (auto const& other : {std::vector<membership_change>{{{5}, role}},
                            {{{4}, role}},
                            {{{8}, voter}},
                            {{{8}, voter}, {{5}, role}}})
    CHECK(g.change(other).starts_with("full, raft: another change waits for its new voters"));
  CHECK(g.step(1, change_members{{}, one_change({{5}, role}), leave_joint::explicitly})
            .starts_with("full"));
  CHECK(g.change({{{9}, voter}, {{4}, removed}}).empty());  // a retry
  CHECK(g.change({{{7}, learner}}).empty());
  CHECK(g.change({{{7}, removed}}).empty());
  CHECK(g.members() == "voters 1 2 3 4 5, joining 9, leaving 4");
  CHECK(g.change({{{9}, removed}, {{5}, role}}).empty());
  CHECK(g.members() == (role == removed ? "voters 1 2 3 4" : "voters 1 2 3 4, learners 5"));
}

TEST_CASE("each refusal and each dropped message has its reason") {
  reporting_group<on_raft> g{3};
  CHECK(g.change({{{1}, removed}, {{2}, removed}, {{3}, learner}}) ==
        "impossible, membership: no voter would remain");
  CHECK(g.step(2, change_members{}) == "not_leader, raft: this node is not the leader");
  CHECK(g.step(1, transfer_leadership{{9}, ticket{1}}) ==
        "impossible, raft: the successor must be another voter");
  CHECK(g.step(3, transfer_leadership{{2}}).empty());  // without a ticket
  CHECK(g.step(3, received<raft::message>{{3}, {}}) == "raft: the sender has this node's ID");
  CHECK(g.step(3, received<raft::message>{{1}, {}}).starts_with("raft: the message is malformed"));
  g.hosts.erase(3);
  g.wait();
  CHECK(g.change({{{2}, removed}}).starts_with("no_quorum, raft: too few"));

  g.step(1, transfer_leadership{{3}});
  CHECK(g.step(1, transfer_leadership{{2}, ticket{2}}) ==
        "not_leader, raft: this leader is transferring leadership");
  g.wait();  // it abandons the transfer
  CHECK(g.heard[1].leaders == std::vector{g.hosts.at(1).core().leadership()});
}

TEST_CASE("a truncated configuration is reported") {
  reporting_group<on_raft> g{3};
  change_members request;
  request.changes.push_back({{4}, learner});
  g.step(1, request);
  g.network.clear();
  auto paused = g.hosts.extract(1);
  g.wait();
  g.hosts.insert(std::move(paused));
  g.wait();
  CHECK(g.heard[1].members == lines{"voters 1 2 3, learners 4?", "voters 1 2 3"});
}

TEMPLATE_TEST_CASE("a leader has the status of each follower", "", on_raft, on_paxos, on_zab) {
  reporting_group<TestType> g{3};
  log_index const before = g.logs[1].last();
  instant const crash = g.now;
  g.hosts.erase(3);
  g.step(1, connection_lost{{3}});
  REQUIRE(g.change({{{4}, learner}}).empty());
  auto const all = g.hosts.at(1).core().followers();
  REQUIRE(all.size() == 3);
  CHECK(all[0] == follower_status{{2},
                                  replication_state::replicate,
                                  next(before),
                                  next(next(before)),
                                  0,
                                  all[0].last_contact,
                                  true});
  CHECK(g.now - all[0].last_contact <= milliseconds(150));
  CHECK((all[1].match_index == before && all[1].last_contact <= crash && !all[1].has_replied));
  CHECK((all[2].node == node_id{4} && all[2].state == replication_state::probe));
  CHECK(g.hosts.at(2).core().followers().empty());
}
// NOLINTEND(bugprone-chained-comparison)
