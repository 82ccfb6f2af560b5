// SPDX-License-Identifier: BSL-1.0
// A question that the machine cannot answer yet is held, and answered when it can.
#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// Is asked for its nth entry, and has no answer before it is there.
struct patient_book : diary {
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept {
    std::size_t const nth = static_cast<std::size_t>(text_of(question)[0] - '0');
    if (entries.size() < nth) return no_answer_yet;
    return respond_text("there", out);
  }
  friend bool operator==(patient_book const&, patient_book const&) = default;
};

using group = stage<patient_book, client, forwarding_transport>;

heard pending(std::uint64_t id) { return {id, outcome::pending, 0, {}, refusal::stopped, {}}; }
std::vector<heard> to(group const& s, std::uint64_t id) {
  std::vector<heard> all;
  for (heard const& one : s.hears.answers) {
    if (one.id == id) all.push_back(one);
  }
  return all;
}
void confirm_rounds(group& s) {
  for (std::size_t i = 0; i < s.out.size(); ++i) {
    raft::message const what = s.out[i].what;
    if (s.out[i].to == node_id{2} && what.type == raft::message_type::confirm) {
      s.hear(2, confirms(s.term(), what.number));
    }
  }
  s.out.clear();
}
void append(group& s, std::string const& text) {
  s.propose(100, {text});
  s.sync();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
}

}  // namespace

TEST_CASE("held questions are answered by the command that allows it", "[held_questions_sleep]") {
  group s(1);
  s.lead();
  s.query(7, "1");
  s.query(8, "2");
  CHECK(s.hears.answers.empty());
  s.propose(1, {"a"});
  s.poll();
  CHECK(to(s, 7) == std::vector{response(7, "there")});
  CHECK(to(s, 8).empty());
  s.propose(1, {"b"});
  s.poll();
  CHECK(to(s, 7).size() == 1);
  CHECK(to(s, 8) == std::vector{response(8, "there")});
  CHECK(s.node->counters().questions == 2);
}

TEST_CASE("clients that take turns share a batch") {
  group s(1);
  s.lead();
  s.propose(1, {"a"});
  s.propose(2, {"b"});
  s.poll();
  CHECK(to(s, 2).empty());  // the batch waits for the first client
  s.query(7, "2");
  s.poll();
  REQUIRE(to(s, 2).size() == 1);
  REQUIRE(to(s, 7).size() == 1);
  log_index const before = s.log.last();
  s.propose(3, {"c"});
  CHECK(s.log.last() == before);
  SECTION("with the woken one") {
    s.propose(4, {"d"});
    s.poll();
    CHECK(s.log.last().value == before.value + 2);
  }
  SECTION("but do not wait long for it") {
    s.poll(milliseconds(1));
    CHECK(s.log.last().value == before.value + 1);
  }
}

TEST_CASE("who waits for an answer is told so after half of the time it would wait") {
  group s(1);
  s.lead();
  s.query(7, "9");
  duration const half{s.options.answer_timeout.ns / 2};
  for (int i = 0; i < 8; ++i) {  // commands that change nothing for it prolong nothing
    s.propose(1, {"a"});
    s.poll({half.ns / 10});
  }
  CHECK(to(s, 7).empty());
  REQUIRE(s.node->next_deadline());
  CHECK(*s.node->next_deadline() <= s.now + half);
  s.poll({half.ns / 4});
  CHECK(to(s, 7) == std::vector{pending(7)});
  s.propose(1, {"the ninth", "and one more"});
  s.poll(half);
  CHECK(to(s, 7).size() == 1);
}

TEST_CASE("a leader that is none any more forwards what it held") {
  group s(3);
  s.lead();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  s.query(7, "1");
  confirm_rounds(s);
  CHECK(s.hears.answers.empty());
  s.hear(2, shows_itself(9, at{2, 1}, 2));
  CHECK(s.hears.answers.empty());
  REQUIRE(s.requests.size() == 1);
  CHECK(s.requests[0].to == node_id{2});
  CHECK(s.requests[0].bytes == "1");
}

TEST_CASE("a question of another node waits like its own, and for nobody when that has gone") {
  group s(3);
  s.lead();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  for (std::uint64_t const from : {2u, 3u}) {
    forwarded_request e;
    e.type = forwarded_type::query;
    e.number = 5;
    s.hear(from, e, "1");
    confirm_rounds(s);
  }
  CHECK(s.requests.empty());
  s.node->disconnected({2}, s.now);
  append(s, "a");
  REQUIRE(s.requests.size() == 1);
  CHECK(s.requests[0].to == node_id{3});
  CHECK(s.requests[0].what.outcome == outcome::response);
  CHECK(s.requests[0].bytes == "there");
}

TEST_CASE("a follower passes on that there is no answer yet") {
  group s(3);
  s.follow();
  s.query(7, "1");
  REQUIRE(s.requests.size() == 1);
  s.hear(2, answer_to(s.requests[0].what.number, no_answer()), "");
  CHECK(s.hears.answers == std::vector{pending(7)});
}

TEST_CASE("questions that are held count towards what may wait, and end with the node") {
  replica_options o;
  o.max_batch_bytes = o.max_waiting_bytes = 1'000;
  group s(1, {}, o);
  s.lead();
  for (std::uint64_t id = 0; id < 20; ++id) s.query(id, "9" + std::string(100, '?'));
  CHECK(s.hears.answers.size() > 9);
  CHECK(s.hears.answers.size() < 18);
  CHECK(s.hears.answers.back() == refused(19, refusal::full));
  s.node->fail({{1}, 2}, s.now);
  CHECK(s.hears.answers.size() == 20);
}
