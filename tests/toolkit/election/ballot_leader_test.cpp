// SPDX-License-Identifier: BSL-1.0
// Ballot leader election in whole networks and rule by rule. What happens where only some links are
// cut stands in partial_partitions_test.cpp.
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/election/ballot_leader.hpp"
#include "synod/election/node.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/resilience/phi_detector.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "tests/toolkit/election/group.hpp"

using namespace synod;
using test::election::group;

namespace {

using core = election::ballot_leader<>;
using by_phi = election::ballot_leader<phi_detector>;
using election::heartbeat;

static_assert(protocol<core>);
static_assert(protocol<by_phi>);

// Node 1 of three, and what it says.
struct node {
  explicit node(duration lease = {}) {
    core::options o{.self = {1}, .lease = lease};
    for (std::uint64_t id = 1; id <= 3; ++id) o.who.add_voter({id});
    it = core::start(o, *disk.recover(), now).value();
    round();
  }
  void write(ballot const& b, write_id id) noexcept { disk.write(b, {}, id); }
  void send(node_id, sealed<heartbeat> const& m) noexcept { sent.push_back(m); }
  void decided(leadership const& l) noexcept { told.push_back(l); }
  void stopped(error) noexcept {}

  void round() {
    sent.clear();
    now = *it.next_deadline();
    it.step(timer_expired{}, now, *this);
    asked = sent.back().open(it.durable_upto())->round;
  }
  void answer(std::uint64_t from, heartbeat said) {
    said.is_answer = true;
    it.step(received<heartbeat>{{from}, said}, now, *this);
  }
  // What it tells of itself, if it may be heard.
  std::optional<heartbeat> says() {
    sent.clear();
    it.step(received<heartbeat>{{2}, {.round = 1}}, now, *this);
    heartbeat const* const open = sent.back().open(it.durable_upto());
    return open != nullptr ? std::optional{*open} : std::nullopt;
  }
  void sync() {
    while (auto const done = disk.poll(now)) it.step(persisted{*done}, now, *this);
  }
  // A round in which node 2 follows this one, and promises it.
  void round_with_promise() {
    round();
    sync();
    ballot const taken = says().value().taken;
    answer(2,
           {.round = asked, .has_leader = taken != ballot{}, .followed = taken, .promises = true});
  }
  void lead() {
    while (!it.current().leads) {
      REQUIRE(now < instant{} + seconds(5));
      round_with_promise();
    }
  }

  core it;
  instant now;
  memory_record<ballot> disk;
  std::vector<sealed<heartbeat>> sent;
  std::vector<leadership> told;
  std::uint64_t asked = 0;
};

}  // namespace

TEST_CASE("a group has a leader within four rounds, and everybody knows it") {
  for (std::size_t size = 1; size <= 7; ++size) {
    group g(size);
    g.pass(milliseconds(250));
    REQUIRE(g.leader() != 0);
    for (std::uint64_t id = 1; id <= size; ++id) {
      CHECK(g.at(id).leader == node_id{g.leader()});
      CHECK(g.at(id).ballot == g.at(1).ballot);
    }
    g.pass(seconds(60));
    CHECK(g.terms() == 1);
  }
}

TEST_CASE("the next leader is there within half a second, with a higher ballot") {
  group g(3);
  g.pass(seconds(1));
  std::uint64_t const before = g.leader();
  ballot const last = g.at(before).ballot;
  g.stop(before);
  g.pass(milliseconds(500));
  REQUIRE(g.leader() != 0);
  CHECK(g.at(g.leader()).ballot > last);
}

TEST_CASE("ballots rise also when all nodes start again", "[ble_forgets_ballots]") {
  group g(3);
  for (int i = 0; i < 10; ++i) {
    g.pass(seconds(1));
    ballot const last = g.at(1).ballot;
    for (std::uint64_t id = 1; id <= 3; ++id) g.start(id);
    g.pass(seconds(1));
    CHECK(g.leader() != 0);
    CHECK(g.at(1).ballot > last);
  }
}

TEST_CASE("who follows a higher ballot that came to nothing is led again",
          "[B6][ble_leaves_some_behind]") {
  group g(3);
  g.pass(seconds(1));
  std::uint64_t const leader = g.leader();
  std::uint64_t const other = leader % 3 + 1;
  g.start(other, {1000});
  g.pass(seconds(1));
  CHECK(g.leader() == leader);
  CHECK(g.at(other).leader == node_id{leader});
  CHECK(g.at(other).ballot > ballot{1000});
}

TEST_CASE("a leader resigns, and who does not campaign never leads") {
  group g(3);
  g.pass(seconds(1));
  std::uint64_t const first = g.leader();
  g.campaign(first, false);
  CHECK(g.leaders().empty());  // at once
  g.pass(seconds(1));
  std::uint64_t const second = g.leader();
  CHECK(second != first);
  REQUIRE(second != 0);
  CHECK(g.at(first).leader == node_id{second});
  g.campaign(second, false);
  g.pass(seconds(1));
  CHECK(g.leader() == 6 - first - second);
  g.campaign(g.leader(), false);
  g.pass(seconds(1));
  CHECK(g.leaders().empty());
  CHECK_FALSE(g.at(1).leader);
  g.campaign(first, true);
  g.pass(seconds(1));
  CHECK(g.leader() == first);
}

TEST_CASE("any failure detector will do, and quorums of two sizes", "[B3]") {
  group<by_phi> g(3);
  g.pass(seconds(10));
  CHECK(g.leader() != 0);
  g.stop(g.leader());
  g.pass(seconds(10));
  CHECK(g.leader() != 0);

  // Two keep a leader, four elect one.
  group<election::ballot_leader<deadline_detector, writes_by<2>>> h(5);
  h.pass(seconds(1));
  std::uint64_t const leader = h.leader();
  std::uint64_t const friendly = leader % 5 + 1;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    if (id != leader && id != friendly) h.stop(id);
  }
  h.pass(seconds(1));
  CHECK(h.leader() == leader);
  h.stop(leader);
  h.pass(seconds(1));
  CHECK(h.leaders().empty());
}

TEST_CASE("a ballot is on disk before anybody hears of it", "[ble_answers_from_memory]") {
  node one;
  one.answer(2, {.round = one.asked});
  one.round();
  CHECK_FALSE(one.says());
  one.sync();
  CHECK(one.says()->taken == ballot{7});
}

TEST_CASE("a node that is a quorum by itself leads once its ballot is on disk") {
  node one;
  core::options alone{.self = {1}};
  alone.who.add_voter({1});
  one.it = core::start(alone, *one.disk.recover(), one.now).value();
  one.it.step(timer_expired{}, one.now, one);
  CHECK_FALSE(one.it.current().leads);
  one.sync();
  CHECK(one.it.current().leads);
}

TEST_CASE("a node whose write fails stops, and tells that it knows no leader") {
  node one;
  one.answer(2, {.round = one.asked, .has_leader = true, .taken = {8}, .followed = {8}});
  one.round();
  REQUIRE(one.told.back().leader == node_id{2});
  one.it.step(write_failed{{{1}, 1}}, one.now, one);
  CHECK_FALSE(one.it.next_deadline());
  CHECK_FALSE(one.told.back().leader);
}

TEST_CASE("answers to earlier rounds say nothing", "[B1][ble_hears_old_rounds]") {
  node one;
  std::uint64_t const old = one.asked;
  one.round();
  one.answer(2, {.round = old});
  one.round();
  one.sync();
  CHECK(one.says()->taken == ballot{});  // it has no quorum
}

TEST_CASE("what no node can have said changes no election") {
  node one;
  core const before = one.it;
  one.answer(2, {.round = one.asked, .taken = {9}, .followed = {9}});  // node 3's ballot
  one.answer(2,
             {.round = one.asked, .taken = {8}, .followed = {1}});  // it follows less than it took
  one.answer(2, {.round = one.asked, .followed = {~std::uint64_t{0}}});  // no ballot is so high
  one.answer(1, {.round = one.asked});
  one.answer(4, {.round = one.asked});
  CHECK(one.it == before);
}

TEST_CASE("with leases, nobody leads beside one who knows that it is the only one",
          "[M16][lease_binds_nobody][lease_forgets_promises][lease_never_ends]") {
  std::size_t held = 0;
  std::size_t broken = 0;
  std::size_t led = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    splitmix64 random{seed};
    group g(3 + 2 * random.below(2), milliseconds(400));
    g.pass(seconds(2));
    for (int i = 0; i < 40; ++i) {
      g.cut_at_random(random());
      if (random.below(3) == 0) g.start(1 + random.below(3));
      for (int step = 0; step < 30; ++step) {
        g.pass(milliseconds(10));
        broken += g.breaks_a_lease();
        for (std::uint64_t id = 1; id <= 3; ++id) held += g.holds_lease(id);
      }
    }
    g.mend();
    g.pass(seconds(3));
    led += g.leader() != 0 && g.holds_lease(g.leader());
  }
  CHECK(broken == 0);
  CHECK(held > 10'000);
  CHECK(led == 100);
}

TEST_CASE("the lease of a leader that has resigned runs out, though it still runs",
          "[lease_outlives_the_leader]") {
  group g(3, milliseconds(400));
  g.pass(seconds(2));
  std::uint64_t const before = g.leader();
  REQUIRE(before != 0);
  g.campaign(before, false);
  g.pass(seconds(2));
  REQUIRE(g.leader() != 0);
  CHECK(g.leader() != before);
  CHECK(g.holds_lease(g.leader()));
}

TEST_CASE("a lease counts from the question, not from the answer", "[M16][lease_from_the_answer]") {
  node one{milliseconds(800)};
  one.lead();
  instant const asked = one.now;
  one.now = one.now + milliseconds(40);
  one.answer(2, {.round = one.asked,
                 .has_leader = true,
                 .followed = one.it.current().ballot,
                 .promises = true});
  REQUIRE(one.it.leads_until());
  CHECK(*one.it.leads_until() <= asked + milliseconds(700));
}

TEST_CASE("an answer without a promise does not prolong a lease") {
  node one{milliseconds(800)};
  one.lead();
  instant const asked = one.now;
  one.round();
  one.answer(3, {.round = one.asked});
  CHECK(one.it.leads_until().value() == asked + milliseconds(700));
}

TEST_CASE("a lease ends with the leader's own promise, whatever others promise") {
  node one{milliseconds(800)};
  one.lead();
  instant const last_promise = one.now;
  for (int i = 0; i < 8; ++i) {  // node 3 has a higher ballot, which it will have to follow
    one.answer(3, {.round = one.asked, .has_leader = true, .taken = {9}, .followed = {9}});
    one.round_with_promise();
  }
  CHECK(one.it.leads_until().value() == last_promise + milliseconds(800));
}

TEST_CASE("a node takes no ballot while it may be bound by a promise") {
  node one{milliseconds(800)};  // it may have given one just before its start
  while (one.now < instant{} + milliseconds(800)) {
    REQUIRE(one.it.current().ballot == ballot{});
    one.answer(2, {.round = one.asked});
    one.round();
  }
  CHECK(one.it.current().ballot == ballot{7});
}

TEST_CASE("a ballot is followed as its owner tells it, not as others do", "[B2][pitfall-28]") {
  node one;
  one.answer(2, {.round = one.asked, .has_leader = true, .followed = {9}});
  one.round();
  CHECK(one.it.current().ballot == ballot{});
  one.answer(3, {.round = one.asked, .has_leader = true, .taken = {9}, .followed = {9}});
  one.round();
  CHECK(one.it.current().leader == node_id{3});
}

TEST_CASE("a leader that starts again at once has lost its ballot, and the others notice",
          "[B5][pitfall-29]") {
  group g(3);
  g.pass(seconds(1));
  std::uint64_t const before = g.leader();
  ballot const last = g.at(before).ballot;
  g.start(before);
  g.pass(seconds(1));
  REQUIRE(g.leader() != 0);
  for (std::uint64_t id = 1; id <= 3; ++id) CHECK(g.at(id).ballot > last);
}

TEST_CASE("four that could elect do not depose a leader for whom two are enough", "[pitfall-21]") {
  group<election::ballot_leader<deadline_detector, writes_by<2>>> g(5);
  g.pass(seconds(1));
  std::uint64_t const leader = g.leader();
  for (std::uint64_t ahead = 1; ahead <= 3; ++ahead) g.cut(leader, (leader + ahead) % 5 + 1);
  std::size_t const terms = g.terms();
  g.pass(seconds(10));
  CHECK(g.leader() == leader);
  CHECK(g.terms() == terms);
}

TEST_CASE("a program campaigns, observes and resigns") {
  struct nobody {
    void send(node_id, heartbeat const&) noexcept {}
  };
  core::options o{.self = {1}, .campaigns = false};
  o.who.add_voter({1});
  memory_record<ballot> disk;
  std::vector<bool> leads;
  auto const observe = [&](leadership const& now) { leads.push_back(now.leads); };
  auto one = election::node<memory_record<ballot>, nobody>::start(o, disk, {}, observe, {}).value();
  one.poll({});
  CHECK(leads.empty());
  one.campaign({});
  instant const now = *one.next_deadline();
  one.poll(now);
  one.resign(now);
  CHECK(leads == std::vector{false, true, false});  // the first: its ballot is being written
}
