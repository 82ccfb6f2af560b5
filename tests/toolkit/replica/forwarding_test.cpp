// SPDX-License-Identifier: BSL-1.0
// What was forwarded ends once, whatever comes back and whatever does not.
#include "synod/replica/forwarding.hpp"

#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

namespace {

replica_options limits() {
  replica_options o;
  o.answer_timeout = seconds(5);
  o.max_batch_bytes = 1'000;
  o.max_waiting_bytes = 1'000;
  return o;
}
constexpr instant noon = instant{} + seconds(100);
constexpr node_id leader{2};

struct forwarder : forwarding {
  client hears;
  forwarder() : forwarding({3}, limits()) {}
  auto each() {
    return [this](ticket id, answer const& what) { hears.on_answer(id, what); };
  }
  forwarded_request propose(std::uint64_t id, std::uint32_t entries = 1, instant now = noon) {
    return add(forwarded_type::propose, {id}, leader, entries, 10, now);
  }
  forwarded_request query(std::uint64_t id) {
    return add(forwarded_type::query, {id}, leader, 0, 10, noon);
  }
  void back(forwarded_request const& of, outcome what, std::uint32_t offset = 0,
            std::string const& text = {}, node_id from = leader) {
    forwarded_request e;
    e.type = forwarded_type::answer;
    e.number = of.number;
    e.outcome = what;
    e.offset = offset;
    e.reason = refusal::full;
    answered(from, e, bytes_of(text), each());
  }
};

}  // namespace

TEST_CASE("requests: an answer finds its ticket, whatever the order") {
  forwarder d;
  forwarded_request const a = d.propose(7);
  forwarded_request const b = d.query(8);
  CHECK(a.type == forwarded_type::propose);
  CHECK(a.entries == 1);
  CHECK(b.number == a.number + 1);
  d.back(b, outcome::response, 0, "b");
  d.back(a, outcome::response_too_large);
  CHECK(d.hears.answers == std::vector{response(8, "b"), too_large(7)});
  CHECK_FALSE(d.next_deadline());
}

TEST_CASE("requests: the longest proposal has room while nothing else waits") {
  forwarder d;
  CHECK_FALSE(d.has_room(1'001));
  REQUIRE(d.has_room(1'000));
  d.add(forwarded_type::propose, {1}, leader, 1, 1'000, noon);
  CHECK_FALSE(d.has_room(0));
}

TEST_CASE("requests: each entry of a proposal is answered, the last ends it") {
  forwarder d;
  forwarded_request const e = d.propose(7, 3);
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::superseded, 1);
  CHECK(d.next_deadline());
  d.back(e, outcome::response, 2, "z");
  CHECK_FALSE(d.next_deadline());
  CHECK(d.hears.answers == std::vector{response(7, "x"), lost(7, 1), response(7, "z", 2)});
}

TEST_CASE("requests: what answers twice, late or for somebody else changes nothing") {
  forwarder d;
  forwarded_request const e = d.propose(7, 2);
  forwarded_request const other = d.propose(8);
  d.back(e, outcome::response, 0, "x", {3});  // it went to node 2
  CHECK(d.hears.answers.empty());
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::superseded, 0);
  d.back(e, outcome::response, 1, "y");
  d.back(e, outcome::response, 1, "y");
  CHECK(d.hears.answers == std::vector{response(7, "x"), response(7, "y", 1)});
  d.back(other, outcome::response, 0, "o");
  d.back(other, outcome::response, 0, "o");
  d.back(e, outcome::unknown);
  forwarded_request never;
  never.number = 12345;
  d.back(never, outcome::response, 0, "?");
  CHECK(d.hears.answers.size() == 3);
}

TEST_CASE("requests: an answer that was lost on the way makes the rest unknown") {
  forwarder d;
  forwarded_request const e = d.propose(7, 3);
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::response, 2, "z");
  CHECK(d.hears.answers == std::vector{response(7, "x"), unknown(7, 1)});
  d.back(e, outcome::response, 1, "y");
  CHECK(d.hears.answers.size() == 2);
}

TEST_CASE("requests: a refusal ends the whole proposal, but none that has been answered") {
  forwarder d;
  d.back(d.propose(7, 3), outcome::refused);
  CHECK(d.hears.answers == std::vector{refused(7, refusal::full)});
  forwarded_request const e = d.propose(8, 3);
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::refused);
  CHECK(d.hears.answers.back() == unknown(8, 1));
  CHECK_FALSE(d.next_deadline());
}

TEST_CASE("requests: values that no node sends change nothing") {
  forwarder d;
  forwarded_request const e = d.propose(7, 2);
  d.back(e, static_cast<outcome>(17));
  CHECK(d.hears.answers.empty());
  d.back(e, outcome::response, 0, "x");
  d.back(e, outcome::response, 4'000'000'000, "y");
  CHECK(d.hears.answers == std::vector{response(7, "x"), unknown(7, 1)});
}

TEST_CASE("requests: without an answer a command is unknown, a question refused") {
  for (bool const by_time : {true, false}) {
    CAPTURE(by_time);
    forwarder d;
    d.propose(7, 2);
    d.query(8);
    if (by_time) {
      CHECK(d.next_deadline() == noon + seconds(5));
      d.expire(noon + milliseconds(4'999), d.each());
      CHECK(d.hears.answers.empty());
      d.expire(noon + seconds(5), d.each());
    } else {
      d.lost({3}, d.each());
      CHECK(d.hears.answers.empty());
      d.lost(leader, d.each());
    }
    CHECK(d.hears.answers == std::vector{unknown(7), refused(8, refusal::not_leader)});
    CHECK_FALSE(d.next_deadline());
  }
}

TEST_CASE("requests: they end in the order of their time, though one in the middle has ended") {
  forwarder d;
  d.propose(1, 1, noon);
  forwarded_request const second = d.propose(2, 1, noon + seconds(1));
  d.propose(3, 1, noon + seconds(2));
  d.back(second, outcome::response, 0, "2");
  d.expire(noon + seconds(5), d.each());
  CHECK(d.next_deadline() == noon + seconds(7));
  d.expire(noon + seconds(7), d.each());
  CHECK(d.hears.answers == std::vector{response(2, "2"), unknown(1), unknown(3)});
}

TEST_CASE("requests: a node that has gone gets nothing until it is heard") {
  forwarder d;
  d.lost(leader, d.each());
  CHECK(d.has_gone(leader));
  CHECK_FALSE(d.has_gone({3}));
  d.heard({3});
  CHECK(d.has_gone(leader));
  d.heard(leader);
  CHECK_FALSE(d.has_gone(leader));
}

TEST_CASE("requests: what is with leaders is bounded") {
  forwarder d;
  int open = 0;
  forwarded_request first;
  while (d.has_room(10)) {
    forwarded_request const e = d.propose(7);
    if (open++ == 0) first = e;
  }
  CHECK(open > 5);
  CHECK(open < 100);
  CHECK_FALSE(d.has_room(2'000));
  d.back(first, outcome::response);
  CHECK(d.has_room(10));
}

TEST_CASE("requests: one that is taken back gives its room back") {
  forwarder d;
  for (int i = 0; i < 100; ++i) {
    REQUIRE(d.has_room(10));
    d.propose(7);
    d.take_back();
  }
  CHECK_FALSE(d.next_deadline());
}

TEST_CASE("requests: another life has other numbers") {
  forwarding before({1}, limits());
  forwarding after({2}, limits());
  auto const number = [](forwarding& d) {
    return d.add(forwarded_type::propose, {1}, leader, 1, 1, noon).number;
  };
  std::uint64_t const one = number(before);
  CHECK(number(before) == one + 1);
  CHECK(number(after) > one + 1'000'000'000);
}
