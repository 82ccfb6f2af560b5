// SPDX-License-Identifier: BSL-1.0
// What `simulate` shows of a machine with a mistake.
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <variant>

#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"

namespace {

struct push {};
struct pop {};
struct draw {};

enum class mistake { none, in_state, in_answer, in_long_answer, in_hidden_state, exception };
mistake made = mistake::none;
std::uint64_t wrong_height = 4;
std::uint64_t pushes = 0;  // of all nodes and runs: no part of any machine

struct right_stack {
  using calls = synod::calls<push, pop, draw>;
  std::uint64_t height = 0;

  std::uint64_t apply(push const&) { return ++height; }
  std::uint64_t apply(pop const&) { return height == 0 ? 0 : --height; }
  std::string query(draw const&) const { return std::string(2000, '#'); }
};
struct stack {
  using calls = synod::calls<push, pop, draw>;
  std::uint64_t height = 0;

  std::uint64_t apply(push const&) {
    ++height;
    if (made == mistake::in_state && height == wrong_height) height = 1000;
    if (made == mistake::exception && height == 3) throw std::length_error("too high");
    if (made == mistake::in_hidden_state) return ++pushes;
    return made == mistake::in_answer && height == 4 ? 3 : height;
  }
  std::uint64_t apply(pop const&) { return height == 0 ? 0 : --height; }
  std::string query(draw const&) const {
    return std::string(1999, '#') + (made == mistake::in_long_answer ? '?' : '#');
  }
};

std::variant<push, pop, draw> any(synod::splitmix64& random) {
  if (made == mistake::in_long_answer && random.below(2) == 0) return draw{};
  if (random.below(3) == 0) return pop{};
  return push{};
}
std::variant<push, pop, draw> only_pushes(synod::splitmix64&) { return push{}; }
bool is_low(stack const& s) { return s.height < 1000; }

std::string schedule_of(mistake one, std::uint64_t seeds = 20) {
  made = one;
  return synod::simulate<stack, right_stack>(seeds, any, is_low).schedule();
}

std::size_t count(std::string const& text, std::string const& what) {
  std::size_t found = 0;
  for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + 1)) ++found;
  return found;
}

}  // namespace

TEST_CASE("a right machine has no schedule") {
  CHECK(schedule_of(mistake::none, synod::test::repetitions(20)).empty());
}

TEST_CASE("a schedule has the commands that matter, and no others") {
  std::string const text = schedule_of(mistake::in_state);
  INFO(text);
  CHECK(count(text, "push{}") - count(text, " receives:") == 4);  // as often as they were asked for
  CHECK(count(text, " asks ") <= 4);
  CHECK(count(text, "pop{}") == 0);
  CHECK(count(text, "the invariant does not hold for {1000}") == 1);
}

TEST_CASE("where a schedule is long, further seeds are tried; one that stays long says so",
          "[heavy]") {
  made = mistake::in_state;
  auto const search = [](std::uint64_t height, std::uint64_t seeds) {
    wrong_height = height;
    auto found = synod::simulate<stack, right_stack>(seeds, only_pushes, is_low);
    wrong_height = 4;
    return found;
  };
  CHECK(search(4, 20).summary().runs() == 1);
  auto const longer = search(20, 20);
  CHECK(longer.summary().runs() > 1);
  CHECK(count(longer.schedule(), "No shorter schedule") == 0);
  CHECK(count(search(80, 3).schedule(), "No shorter schedule") == 1);
}

TEST_CASE("a wrong answer is shown with all that led to it") {
  std::string const text = schedule_of(mistake::in_answer);
  INFO(text);
  CHECK(count(text, "O-LIN") == 1);
  CHECK(count(text, "-> 3   the model says: push{} -> 4\n") >= 1);
  std::size_t const verdict = text.find("O-LIN");
  // Whoever the verdict speaks of has asked above it, by the same name.
  std::size_t operations = 0;
  for (auto at = text.find("  #", verdict); at != std::string::npos;
       at = text.find("  #", at + 1)) {
    std::size_t const name = text.find("client ", at);
    std::string const client = text.substr(name, text.find(" [", name) - name);
    CHECK(text.substr(0, verdict).find(client + " asks") != std::string::npos);
    ++operations;
  }
  CHECK(operations >= 4);
  CHECK(operations <= 8);
}

TEST_CASE("an exhausted checker budget is reported, and hides no wrong response") {
  auto const run = [](mistake one, synod::simulate_options const& options) {
    made = one;
    return synod::simulate<stack, right_stack>(1, any, is_low, options);
  };
  CHECK(count(synod::to_text(run(mistake::none, {.checker_steps = 1})), "budget in 1 of 1 runs") ==
        1);
  CHECK(run(mistake::none, {.checker_steps = 10'000'000}).summary().history().undecided == 0);
  CHECK(count(run(mistake::in_answer, {.checker_steps = 1}).schedule(), "O-RESP") == 1);
}

TEST_CASE("a long answer is judged to its last byte") {
  CHECK(count(schedule_of(mistake::in_long_answer), "O-LIN") == 1);
}

TEST_CASE("what is no part of the machine is named as that") {
  std::string const text = schedule_of(mistake::in_hidden_state);
  INFO(text);
  CHECK(count(text, "outside this state") == 1);
}

TEST_CASE("an exception that leaves the machine is a finding like others") {
  std::string const text = schedule_of(mistake::exception);
  INFO(text);
  CHECK(count(text, "push{} throws too high") == 1);
  CHECK(count(text, " asks ") <= 3);
}
