// SPDX-License-Identifier: BSL-1.0
// Many simultaneous reads, reads on followers, and prompt commits.
#include <cstdint>
#include <deque>
#include <vector>

#include "tests/toolkit/raft/group.hpp"
#include "tests/toolkit/raft/messages.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;
using namespace synod::test;

namespace {

using usual_group = basic_group<usual>;

usual_group led_by_1(std::size_t nodes = 3, raft::options const& options = {}) {
  usual_group g(nodes, options);
  g.elect(1);
  g.propose(1, "x");
  beat(g, 1, 1);
  return g;
}

/// Node 1 still believes that it leads, and node 2 follows it. The others have committed more.
void depose_behind_their_backs(usual_group& g) {
  for (name const old : {1U, 2U}) {
    for (name const other : {3U, 4U, 5U}) g.part(old, other);
  }
  g.now = g.now + seconds(1);
  g.elect(3);
  g.propose(3, "y");
  g.settle();
}

}  // namespace

TEST_CASE("any number of reads wait on any member, and share their messages") {
  usual_group g = led_by_1(GENERATE(3U, 5U));
  name const reader = GENERATE(1U, 2U);
  std::vector<ticket> reads(300);
  for (ticket& read : reads) read = g.read(reader);
  CHECK(g.under_way(reader, 3 - reader) == (reader == 1 ? 8 : 1));
  g.settle();
  for (ticket const read : reads) REQUIRE(g.ready(read) == 3);
}

TEST_CASE("a queue of tickets returns what it accepted, and holds at least nine of any kind") {
  splitmix64 random{7};
  detail::ticket_queue queue;
  std::deque<ticket> model;
  std::uint64_t last = 0;
  int rejected = 0;
  for (int step = 0; step < 20'000; ++step) {
    if (!model.empty() && random.below(100) < 48) {
      REQUIRE(queue.pop_front() == model.front());
      model.pop_front();
      continue;
    }
    last = random.below(3) == 0 ? random() : last + random.below(2);
    if (queue.push_back({last})) {
      model.push_back({last});
    } else {
      REQUIRE(model.size() >= 9);
      ++rejected;
    }
    REQUIRE(queue.size() == model.size());
  }
  CHECK(rejected > 0);
  for (std::uint64_t const stride : {std::uint64_t{0}, std::uint64_t{1}, ~std::uint64_t{47}}) {
    detail::ticket_queue counted;
    for (std::uint64_t i = 0; i < 100'000; ++i) (void)counted.push_back({i * stride});
    CHECK(counted.size() == 100'000);
  }
}

TEST_CASE("among three voters, a follower's read takes one round trip and brings the commit") {
  usual_group g = led_by_1();
  g.propose(1, "y");
  g.settle();
  REQUIRE(g.commit(2) == 3);
  ticket const read = g.read(2);
  g.deliver(2, 1);
  g.deliver(1, 2);
  CHECK(g.ready(read) == 4);
  CHECK(g.commit(2) == 4);
  CHECK(g.quiet());
}

TEST_CASE("a deposed leader grants no read",
          "[grants_reads_unconfirmed][keeps_old_confirmations]") {
  usual_group g = led_by_1(5);
  ticket const early = g.read(2);
  g.settle();
  REQUIRE(g.ready(early) == 3);
  depose_behind_their_backs(g);
  ticket const read = g.read(2);
  g.settle();
  CHECK_FALSE(g.answer_to(read));
  g.pass(seconds(3));
  CHECK(g.answer_to(read).value().reason == refusal::not_leader);
}

TEST_CASE("a new leader grants reads once its own entry is committed",
          "[grants_reads_before_own_entry]") {
  usual_group g = led_by_1();
  g.propose(1, "y");
  g.settle();  // 4 is committed, and only 1 knows
  g.crash(1);
  g.tick(2);
  while (g.see(3).leader != node_id{2}) {
    g.sync(2);
    g.sync(3);
    REQUIRE_FALSE(g.quiet());
    g.deliver_all();
  }
  ticket const read = g.read(3);
  g.deliver_all();
  CHECK_FALSE(g.answer_to(read));
  beat(g, 2, 2);
  CHECK(g.ready(read) == 5);
}

TEST_CASE("a reply covers no read that came after its request",
          "[grant_covers_later_reads][read_numbers_repeat]") {
  usual_group g = led_by_1();
  ticket const first = g.read(2);
  g.deliver(2, 1);
  auto const old = g.take(1, 2);
  g.propose(1, "y");
  g.settle();
  bool const restarts = GENERATE(false, true);
  if (restarts) {
    g.crash(2);
    g.restart(2);
    beat(g, 1, 1);
  }
  ticket const second = g.read(2);
  g.arrive(old);
  g.arrive(old);
  CHECK(g.ready(first) == (restarts ? 0 : 3));
  CHECK_FALSE(g.answer_to(second));
  g.settle();
  CHECK(g.ready(second) == 4);
}

TEST_CASE("a follower repeats a lost request, and names its leader when it gives up") {
  usual_group g = led_by_1();
  ticket const repeated = g.read(2);
  g.lose_all();
  CHECK(g[2].next_deadline() == g.now + milliseconds(100));
  g.pass(milliseconds(150));
  CHECK(g.ready(repeated) == 3);

  g.block(2, 1);
  ticket const unheard = g.read(2);
  g.pass(milliseconds(1200));
  CHECK(g.answer_to(unheard).value().reason == refusal::not_leader);
  CHECK(g.answer_to(unheard).value().leader == node_id{1});
}

TEST_CASE("a learner reads too, and its request confirms nothing") {
  usual_group g = led_by_1();
  g.join(4);
  REQUIRE(g.change(1, {{{4}, role_change::learner}}).accepted);
  beat(g, 1);
  ticket const read = g.read(4);
  g.deliver(4, 1);
  g.deliver(1, 4);
  g.deliver(4, 1);
  CHECK(g.under_way(1, 4) == 0);
  g.settle();
  CHECK(g.ready(read) == g.commit(1));
}

TEST_CASE("broadcasts_commits tells the followers at once, and they do not reply") {
  bool const is_on = GENERATE(false, true);
  usual_group g = led_by_1(3, {.self = {}, .broadcasts_commits = is_on});
  g.propose(1, "y");
  g.sync(1);
  g.deliver_all();
  g.sync(2);
  g.deliver(2, 1);
  REQUIRE(g.commit(1) == 4);
  for (name const n : {2U, 3U}) {
    REQUIRE(g.under_way(1, n) == (is_on ? 1 : 0));
    if (is_on) g.deliver(1, n);
    CHECK(g.commit(n) == (is_on ? 4 : 3));
  }
  CHECK(g.quiet());
}

TEST_CASE("a commit notice commits no other entry at that index", "[commits_another_entry]") {
  usual_group g = led_by_1();
  g.cut(1);
  g.propose(1, "lost");
  g.now = g.now + seconds(1);
  g.elect(2);
  REQUIRE(g.commit(2) == 4);
  g.mend(1);
  raft::message notice = shows_itself(g.term(2), at{4, g.term(2)});
  notice.yes = true;
  g.hear(1, 2, notice);
  CHECK(g.commit(1) == 3);
}
// NOLINTEND(bugprone-chained-comparison)
