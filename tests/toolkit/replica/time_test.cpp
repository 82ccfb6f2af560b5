// SPDX-License-Identifier: BSL-1.0
// The time of the machines: moved on by leaders, through the log, and never back.
#include <deque>

#include "tests/toolkit/replica/notebook.hpp"
#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using group = stage<notebook, client, forwarding_transport>;

/// What node 2 was sent, as commands.
std::vector<std::string> commands_to_2(group const& s) {
  std::vector<std::string> all;
  for (sent const& m : s.out) {
    if (m.to != node_id{2} || m.entries == 0) continue;
    payload_reader reader({m.payload, m.entries});
    while (!reader.done()) all.push_back(text_of(reader.next()));
  }
  return all;
}

}  // namespace

TEST_CASE("a batch gets a time entry where time has gone on by a millisecond", "[D2]") {
  group s(1);
  s.lead();
  instant const elected = s.node->machine().now();
  s.poll(milliseconds(100));
  s.propose(1, {"a"});
  s.poll();
  s.propose(2, {"b"});
  s.poll();
  CHECK(s.node->machine().times().size() == 1);
  CHECK(s.node->machine().now() >= elected + milliseconds(100));
  CHECK(s.hears.answers == std::vector{response(1, "4:a"), response(2, "5:b")});
  s.poll(microseconds(999));
  s.propose(3, {"c"});
  s.poll(microseconds(1));
  CHECK(s.node->machine().times().size() == 1);
  s.propose(4, {"d"});
  s.poll();
  CHECK(s.node->machine().times().size() == 2);
  CHECK(s.node->machine().times()[1] == s.node->machine().times()[0] + milliseconds(1));
  CHECK(s.node->counters().time_entries == 2);
  CHECK(s.node->counters().commands == 4);
}

TEST_CASE("a proposal that leaves no room for a time entry is too large, not full for ever") {
  group s(1);
  s.lead();
  s.poll(milliseconds(100));
  s.propose(1, std::vector<std::string>(raft::options{}.max_uncommitted, "x"));
  CHECK(s.hears.answers == std::vector{refused(1, refusal::too_large)});
}

TEST_CASE("a proposal that is rejected as full leaves no time entry in the log",
          "[rejections_leave_time_entries]") {
  // So large that its time entry is appended separately.
  std::vector<std::string> const commands(raft::options{}.max_uncommitted / 2,
                                          std::string(16, 'x'));
  replica_options options;
  options.batching = false;
  group s(3, {}, options);
  s.lead();
  s.poll(milliseconds(2));
  s.propose(1, commands);
  REQUIRE(s.hears.answers.empty());
  log_index const last = s.node->core().observe().log.last_index();
  for (std::uint64_t id = 2; id < 5; ++id) {
    s.poll(milliseconds(2));
    s.propose(id, commands);
    REQUIRE(s.hears.answers.size() == id - 1);
    CHECK(s.hears.answers.back() == refused(id, refusal::full, node_id{1}));
  }
  CHECK(s.node->core().observe().log.last_index() == last);
}

TEST_CASE("a limit that leaves no command any room beside a time entry is refused at the start") {
  group s(1);
  s.node.reset();
  auto const start = [&](std::uint32_t most) {
    return group::replica_type::start({.self = {1}, .max_uncommitted = most}, s.log, {}, {},
                                      s.hears, s.now);
  };
  auto const one = start(1);
  REQUIRE_FALSE(one);
  CHECK(one.error().code == errc::bad_option);
  CHECK(start(2));
}

TEST_CASE("what waits for a moment happens without anybody asking", "[D3]") {
  group s(1);
  s.lead();
  s.propose(1, {"a!500"});
  s.poll();
  CHECK(s.node->machine().holds("a"));
  std::size_t wakes = 0;
  instant const before = s.now;
  while (s.node->machine().holds("a") && wakes < 20) {
    s.now = std::max(s.now, *s.node->next_deadline());
    s.poll();
    ++wakes;
  }
  CHECK(s.now - before >= milliseconds(499));
  CHECK(s.now - before <= milliseconds(501));
  CHECK(wakes < 10);  // it does not spin
}

TEST_CASE("the time entry and the batch fit into one proposal, or go one after the other") {
  replica_options o;
  o.max_batch_bytes = 100;
  group s(1, {}, o);
  s.lead();
  s.poll(milliseconds(100));
  s.propose(1, {std::string(96, 'x')});  // as long as may be
  s.poll();
  REQUIRE(s.hears.answers.size() == 1);
  CHECK(s.hears.answers[0].what == outcome::response);
  CHECK(s.node->machine().times().size() == 1);
  CHECK(s.hears.answers[0].response.starts_with("4:"));  // the time entry is 3
}

TEST_CASE("a follower moves no time on") {
  group s(3);
  s.hear(2, appends(1, at{1, 0}, 1, 2, 3), {"@1000000", "a!10"});
  s.poll();
  CHECK(s.node->machine().holds("a"));
  for (int i = 0; i < 50; ++i) {
    s.poll(milliseconds(20));
    s.hear(2, shows_itself(1, at{3, 1}, 3));
  }
  CHECK(s.node->machine().now() == instant{1'000'000});
  CHECK(s.node->machine().holds("a"));
  CHECK(s.node->counters().time_entries == 0);
}

TEST_CASE("a leader without a quorum ends nothing", "[V9]") {
  group s(3);
  s.lead();
  s.hear(2, acknowledges(s.term(), 2));
  s.propose(1, {"a!10"});
  s.poll();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  CHECK(s.node->machine().holds("a"));
  s.out.clear();
  std::uint64_t const last = s.log.last().value;
  for (int i = 0; i < 200; ++i) s.poll(milliseconds(10));
  CHECK(s.node->machine().holds("a"));
  CHECK(s.log.last().value == last + 1);  // one time entry waits, and no other is made meanwhile
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  CHECK_FALSE(s.node->machine().holds("a"));
}

TEST_CASE("a leader whose time entry was refused pauses before it tries another") {
  group s(3);
  s.lead();
  s.hear(2, acknowledges(s.term(), 2));
  s.propose(1, {"a!205"});
  s.poll();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  log_index const last = s.log.last();
  s.node->transfer_leadership({3}, s.now);  // from now on its core refuses
  s.poll(milliseconds(200));
  s.query(2, "now");  // asks for a time entry, 5 ms before "a" ends
  for (int i = 0; i < 3; ++i) {
    REQUIRE(s.node->next_deadline() == s.now + milliseconds(10));
    s.poll(milliseconds(10));
  }
  CHECK(s.log.last() == last);
}

TEST_CASE("a new leader goes on from the time in the log, and adds only its own", "[D2][S45]") {
  group s(3);
  s.now = instant{} + seconds(1'000'000);  // its clock shows something quite different
  s.hear(2, appends(1, at{1, 0}, 1, 3, 2), {"@5000000000", "a!60000", "@9000000000"});
  s.poll();
  CHECK(s.node->machine().now().ns == 5'000'000'000);
  s.lead();  // the last time entry is not yet committed
  s.propose(1, {"b"});
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  instant const told = s.node->machine().now();
  CHECK(told.ns >= 9'000'000'000);  // and not back to 5 s and a bit
  CHECK(told.ns < 9'500'000'000);
  instant before;
  for (instant const t : s.node->machine().times()) {
    CHECK(t >= before);
    before = t;
  }
  s.poll(seconds(2));
  s.propose(2, {"c"});
  s.poll();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  CHECK(s.node->machine().now() >= told + seconds(2));
  CHECK(s.node->machine().now() <= told + milliseconds(2'500));
}

TEST_CASE("before a question, a machine that waits for a moment is brought up to date") {
  group s(1);
  s.lead();
  s.propose(1, {"a"});
  s.poll();
  s.poll(seconds(1));
  std::size_t const before = s.node->machine().times().size();
  s.query(2, "now");
  CHECK(s.node->machine().times().size() == before);  // it waits for nothing: no write
  s.propose(3, {"b!10000"});
  s.poll();
  s.poll(milliseconds(50));
  s.query(4, "now");  // near enough
  std::uint64_t const then = std::stoull(s.hears.answers.back().response);
  s.poll(milliseconds(50));
  s.query(5, "now");
  CHECK(s.hears.answers.back().id == 4);  // it waits for the write
  s.poll();
  CHECK(s.hears.answers.back().id == 5);
  CHECK(std::stoull(s.hears.answers.back().response) == then + 100);
}

TEST_CASE("commits slower than the resolution of time: steady questions starve nobody",
          "[reads_chase_the_time]") {
  group s(1, milliseconds(150));
  s.now = *s.node->core().next_deadline();
  for (int i = 0; i < 100; ++i) s.poll(milliseconds(10));
  s.propose(1, {"a!600000"});
  for (int i = 0; i < 100; ++i) s.poll(milliseconds(10));
  REQUIRE(s.node->machine().holds("a"));
  s.hears.answers.clear();
  for (std::uint64_t i = 0; i < 200; ++i) {
    s.query(100 + i, "now");
    if (i == 100) s.propose(2, {"b"});
    s.poll(milliseconds(10));
  }
  CHECK(s.node->machine().holds("b"));
  CHECK(s.hears.answers.size() > 160);  // all but those of the last two commits
}

TEST_CASE("a read does not wait for a time entry that was lost with an earlier term",
          "[reads_wait_for_lost_time]") {
  group s(3);
  auto const commit_all = [&] {
    s.sync();
    s.hear(2, acknowledges(s.term(), s.log.last().value));
  };
  s.lead();
  s.propose(1, {"a!600000"});
  commit_all();
  REQUIRE(s.node->machine().holds("a"));
  at const committed{s.log.last().value, s.term()};
  s.propose(2, std::vector<std::string>(10, "b"));
  s.sync();
  s.poll(s.options.time_resolution);
  s.query(3, "now");  // its time entry stands behind those ten
  s.poll();
  s.hear(2, appends(s.term() + 1, committed, s.term() + 1, 1), {"c"});

  s.lead();
  commit_all();
  s.poll(s.options.time_resolution);
  s.query(4, "now");
  commit_all();
  for (sent const& m : std::vector{s.out}) {
    if (m.what.type == raft::message_type::confirm) s.hear(2, confirms(s.term(), m.what.number));
  }
  s.poll();
  CHECK(s.hears.answers.back().id == 4);
  CHECK(s.hears.answers.back().what == outcome::response);
}

TEST_CASE("time goes with the batch of the moment, in front of it") {
  group s(3);
  s.lead();
  s.hear(2, acknowledges(s.term(), 2));
  s.out.clear();
  s.poll(milliseconds(50));
  s.propose(1, {"a", "b"});
  auto const sent = commands_to_2(s);
  REQUIRE(sent.size() == 3);
  CHECK(sent[0].starts_with('@'));
  CHECK(sent[1] == "a");
  CHECK(sent[2] == "b");
}
