// SPDX-License-Identifier: BSL-1.0
// When commands go together, and when not.
#include "synod/replica/batcher.hpp"

#include "tests/support/catch.hpp"
#include "tests/toolkit/replica/diary.hpp"

using namespace synod;
using namespace synod::test;

namespace {

replica_options limits(std::size_t waiting = 1'000) {
  replica_options o;
  o.max_batch_bytes = 10;
  o.max_waiting_bytes = waiting;
  o.batch_delay = milliseconds(5);
  return o;
}
bool add(batcher& c, std::uint64_t id, std::vector<std::string> const& contents = {"x"}) {
  auto const bytes = framed(contents);
  return c.add(requester::client({id}), {bytes, static_cast<std::uint32_t>(contents.size())});
}
constexpr instant noon = instant{} + seconds(100);
/// When a batch began that is applied at noon, and is followed by a wait of 2 ms.
constexpr instant before_noon{noon.ns - milliseconds(8).ns};

/// Proposes everything that is collected, as entries up to `last`.
void launch(batcher& c, std::uint64_t last, instant now = before_noon) {
  std::size_t proposals = 0;
  while (!c.empty()) {
    auto const batch = c.front(1'000);
    proposals += batch.proposals.size();
    c.drop(batch);
  }
  c.appended(proposals, {last}, now);
}
/// Ends with a batch in flight up to index 7, after a client has begun to wait for another.
void contend(batcher& c) {
  c.appended(1, {6}, before_noon);
  add(c, 2);
  c.applied({6}, noon);
  CHECK_FALSE(c.ready(noon));
  c.waiters_changed({.held = 1});
  CHECK(c.ready(noon));
  add(c, 3);
  launch(c, 7);
}

}  // namespace

TEST_CASE("nothing is under way: what is asked passes") {
  batcher c(limits());
  CHECK(c.may_bypass(noon));
  c.appended(1, {7}, before_noon);
  CHECK_FALSE(c.may_bypass(noon));
  c.applied({6}, noon);
  CHECK_FALSE(c.may_bypass(noon));
  c.applied({7}, noon);
  CHECK(c.may_bypass(noon));
}

TEST_CASE("one client waits for no batch") {
  batcher c(limits());
  for (std::uint64_t i = 1; i < 9; ++i) {
    CHECK(c.may_bypass(noon));
    c.appended(1, {i}, before_noon);
    c.applied({i}, noon);
    CHECK_FALSE(c.due());
  }
}

TEST_CASE("what comes meanwhile goes together, with those that were just answered") {
  batcher c(limits());
  c.appended(2, {7}, before_noon);
  add(c, 3);
  CHECK_FALSE(c.ready(noon));
  CHECK_FALSE(c.due());
  c.applied({7}, noon);
  CHECK_FALSE(c.ready(noon));  // two were answered, one waits: three may be expected
  CHECK(c.due() == noon + milliseconds(2));
  add(c, 1);
  CHECK_FALSE(c.ready(noon));
  add(c, 2);
  CHECK(c.ready(noon));
}

TEST_CASE("nobody is waited for longer than the delay") {
  batcher c(limits());
  c.appended(3, {7}, before_noon);
  c.applied({7}, noon);
  CHECK_FALSE(c.may_bypass(noon));  // the first of three that come back
  add(c, 1);
  CHECK_FALSE(c.ready(noon + microseconds(1999)));
  CHECK(c.ready(noon + milliseconds(2)));
  launch(c, 8);
  c.applied({8}, noon);
  CHECK(c.may_bypass(noon));  // the other two are forgotten
}

TEST_CASE("those who were answered are waited for a quarter of the time that their batch took") {
  batcher c(limits());
  auto const wait_after = [&](duration took) {
    add(c, 1);
    add(c, 2);
    launch(c, 7, noon);
    c.applied({7}, noon + took);
    add(c, 3);
    duration const wait = *c.due() - (noon + took);
    CHECK(c.ready(*c.due()));
    if (wait.ns != 0) CHECK_FALSE(c.ready({c.due()->ns - 1}));
    launch(c, 8, noon);
    c.give_up();
    return wait;
  };
  CHECK(wait_after(milliseconds(6)) == microseconds(1500));
  CHECK(wait_after(milliseconds(10)) == microseconds(2500));
  CHECK(wait_after(milliseconds(8)) == milliseconds(2));  // the last batch counts, no older one
  CHECK(wait_after(milliseconds(4)) == milliseconds(1));
  CHECK(wait_after(microseconds(400)) == milliseconds(1));  // the least
  CHECK(wait_after({}) == milliseconds(1));
  CHECK(wait_after(milliseconds(20)) == milliseconds(5));
  CHECK(wait_after(milliseconds(21)) == milliseconds(5));  // batch_delay
  CHECK(wait_after(seconds(3)) == milliseconds(5));
}

TEST_CASE("many clients are waited for longer, as long as that brings most of them back") {
  batcher c(limits());
  add(c, 1);
  auto const wait_after = [&](std::size_t answered, duration took = milliseconds(6)) {
    c.appended(answered, {7}, noon);
    c.applied({7}, noon + took);
    return *c.due() - (noon + took);
  };
  CHECK(wait_after(90) == microseconds(3600));
  CHECK(wait_after(90, milliseconds(2)) == milliseconds(2));  // no longer than a batch takes
  CHECK(wait_after(900) == milliseconds(5));                  // batch_delay
  CHECK(wait_after(900, microseconds(300)) == milliseconds(1));
  CHECK(wait_after(90) == microseconds(3600));
  CHECK(wait_after(1 + 60) == microseconds(2440));  // the one that waited, and two thirds
  for (int i = 0; i < 8; ++i) CHECK(wait_after(i == 0 ? 41 : 90) == microseconds(1500));
  CHECK(wait_after(90) == microseconds(3600));
}

TEST_CASE("a batch of several proposals to the core took as long as from the first to the last") {
  batcher c(limits());
  c.appended(2, {7}, noon);
  c.appended(2, {9}, noon + milliseconds(4));
  c.applied({7}, noon + milliseconds(6));
  c.applied({9}, noon + milliseconds(8));
  add(c, 1);
  CHECK(c.due() == noon + milliseconds(8) + milliseconds(2));
}

TEST_CASE("a delay below the least wait is the wait") {
  replica_options o = limits();
  o.batch_delay = microseconds(200);
  batcher c(o);
  c.appended(3, {7}, noon);
  c.applied({7}, noon + seconds(1));
  add(c, 1);
  CHECK(c.due() == noon + seconds(1) + microseconds(200));
}

TEST_CASE("without a delay, nobody is waited for, however long a batch took") {
  replica_options o = limits();
  o.batch_delay = {};
  batcher c(o);
  c.appended(3, {7}, noon);
  c.applied({7}, noon + seconds(1));
  CHECK(c.may_bypass(noon + seconds(1)));
}

TEST_CASE("when nobody came back, the next one passes") {
  batcher c(limits());
  c.appended(3, {7}, before_noon);
  c.applied({7}, noon);
  CHECK_FALSE(c.due());
  CHECK(c.may_bypass(noon + milliseconds(2)));
}

TEST_CASE("nothing passes what is collected, even when the wait is over") {
  batcher c(limits());
  c.appended(3, {7}, before_noon);
  c.applied({7}, noon);
  add(c, 1);
  CHECK_FALSE(c.may_bypass(noon + milliseconds(2)));
}

TEST_CASE("several batches of one flush are one under way") {
  batcher c(limits());
  c.appended(2, {7}, before_noon);
  c.appended(2, {9}, before_noon);
  c.applied({7}, noon);
  CHECK(c.under_way());
  c.applied({9}, noon);
  CHECK_FALSE(c.under_way());
  for (std::uint64_t id = 1; id < 4; ++id) add(c, id);
  CHECK_FALSE(c.ready(noon));
  add(c, 4);
  CHECK(c.ready(noon));
}

TEST_CASE("a batch is whole proposals, at most so many bytes, in the order they came") {
  batcher c(limits());
  add(c, 1, {"a"});           // 5 bytes framed
  add(c, 2, {"b"});           // 5
  add(c, 3, {"", "c", "d"});  // 14: more than a batch, and yet one
  add(c, 4, {"e"});
  auto batch = c.front(10);
  REQUIRE(batch.proposals.size() == 2);
  CHECK(batch.proposals[0].who.number == 1);
  CHECK(batch.proposals[1].who.number == 2);
  CHECK(batch.entries.entries == 2);
  CHECK(std::ranges::equal(batch.entries.bytes, framed({"a", "b"})));
  c.drop(batch);
  batch = c.front(10);
  REQUIRE(batch.proposals.size() == 1);
  CHECK(batch.proposals[0].entries == 3);
  CHECK(std::ranges::equal(batch.entries.bytes, framed({"", "c", "d"})));
  c.drop(batch);
  batch = c.front(10);
  CHECK(batch.proposals.size() == 1);
  c.drop(batch);
  CHECK(c.empty());
}

TEST_CASE("what waits is bounded") {
  batcher c(limits(14));
  CHECK(add(c, 1));
  CHECK(add(c, 2));
  CHECK_FALSE(add(c, 3));
  c.drop(c.front(5));
  CHECK(add(c, 3));
}

TEST_CASE("what was under way under a leadership that is lost is not waited for") {
  batcher c(limits());
  c.appended(5, {7}, before_noon);
  add(c, 9);
  c.give_up();
  CHECK(c.ready(noon));
}

TEST_CASE("the clients of a leadership that is lost are not expected in the next one") {
  batcher c(limits());
  c.appended(5, {7}, before_noon);
  c.give_up();
  c.appended(1, {9}, before_noon);
  c.applied({9}, noon);
  CHECK(c.may_bypass(noon));
}

TEST_CASE("a lock's release and the next request share a batch") {
  batcher c(limits());
  contend(c);
  for (std::uint64_t last = 7; last < 200; ++last) {
    c.applied({last}, noon);
    c.waiters_changed({.woken = 1});
    c.on_query();  // of the new waiter
    CHECK_FALSE(c.may_bypass(noon));
    add(c, 1);
    CHECK_FALSE(c.ready(noon));
    add(c, 2);
    CHECK(c.ready(noon));
    launch(c, last + 1);
  }
}

TEST_CASE("woken clients do not delay a single writer") {
  batcher c(limits());
  instant now = noon;
  SECTION("without earlier contention") { c.appended(1, {7}, now); }
  SECTION("after one has sent nothing") {
    contend(c);
    c.applied({7}, now);
    c.waiters_changed({.woken = 1});
    now = c.waits_until();
    c.appended(1, {7}, now);
  }
  SECTION("after one has waited again") {
    contend(c);
    c.applied({7}, now);
    c.waiters_changed({.woken = 1, .held = 1, .has_watcher = true});
    c.appended(1, {7}, now);
  }
  for (std::uint64_t last = 7; last < 200; ++last) {
    c.applied({last}, now);
    c.waiters_changed({.woken = 1});
    CHECK(c.may_bypass(now));
    c.appended(1, {last + 1}, now);
  }
}
