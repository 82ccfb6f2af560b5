// SPDX-License-Identifier: BSL-1.0
// The search itself, on a model whose states have been counted by others.
#include "tests/toolkit/explore/search.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/testdata.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

/// Gray and Lamport's two-phase commit. Each set has a bit for each resource manager.
struct two_phase_commit {
  enum class decision : std::uint8_t { open, commit, abort };
  struct state {
    decision coordinator = decision::open;  // also stands for the message that announces it
    unsigned heard = 0;
    unsigned sent_prepared = 0;
    unsigned committed = 0;
    unsigned aborted = 0;
    friend bool operator==(state const&, state const&) = default;
  };
  using action = char const*;

  unsigned managers = 0;
  bool waits_for_all = true;

  static state initial() { return {}; }
  void for_each_step(state const& from, auto&& emit) const {
    auto const step = [&](action name, bool is_enabled, auto change) {
      state next = from;
      change(next);
      if (is_enabled) emit(name, next);
    };
    bool const is_open = from.coordinator == decision::open;
    bool const has_votes = waits_for_all ? from.heard == (1U << managers) - 1 : from.heard != 0;
    step("commit", is_open && has_votes, [](state& s) { s.coordinator = decision::commit; });
    step("abort", is_open, [](state& s) { s.coordinator = decision::abort; });
    for (unsigned one = 1; one < 1U << managers; one *= 2) {
      bool const works = ((from.sent_prepared | from.committed | from.aborted) & one) == 0;
      step("hear", is_open && (from.sent_prepared & one) != 0, [=](state& s) { s.heard |= one; });
      step("prepare", works, [=](state& s) { s.sent_prepared |= one; });
      step("choose abort", works, [=](state& s) { s.aborted |= one; });
      step("receive commit", from.coordinator == decision::commit,
           [=](state& s) { s.committed |= one, s.aborted &= ~one; });
      step("receive abort", from.coordinator == decision::abort,
           [=](state& s) { s.aborted |= one, s.committed &= ~one; });
    }
  }
  static char const* violation(state const& s) {
    return s.committed != 0 && s.aborted != 0 ? "managers disagree" : nullptr;
  }
  static std::uint64_t rank(state const&) { return 0; }
  static bool covers(state const& one, state const& other) { return one == other; }
  static std::uint64_t hash(state const& s) {
    return synod::mix64(s.heard | s.sent_prepared << 8 | s.committed << 16 | s.aborted << 24);
  }
};

}  // namespace

TEST_CASE("the search counts the states, steps and levels of two-phase commit") {
  auto const table = synod::test::testdata("model-counts/STATE_COUNTS.tsv");
  if (!table) return;
  for (unsigned managers = 1; managers <= 5; ++managers) {
    std::string const row = "\ntwo_phase_commit\trms=" + std::to_string(managers) + "\t";
    REQUIRE(table->find(row) != std::string::npos);
    std::array<std::uint64_t, 4> expected{};
    std::istringstream columns{table->substr(table->find(row) + row.size())};
    for (std::uint64_t& each : expected) columns >> each;
    two_phase_commit model{managers};
    auto const found = synod::test::explore::search{model}.run();
    CHECK(found.violation == nullptr);
    CHECK(found.distinct == expected[0]);
    CHECK(found.generated == expected[1]);
    CHECK(found.depth == expected[3]);
  }
}

TEST_CASE("the search returns a shortest schedule to a violation") {
  two_phase_commit model{2, false};
  auto const found = synod::test::explore::search{model}.run();
  REQUIRE(found.violation != nullptr);
  CHECK(std::vector<std::string>(found.schedule.begin(), found.schedule.end()) ==
        std::vector<std::string>{"prepare", "hear", "commit", "receive commit", "choose abort"});
}
// NOLINTEND(bugprone-chained-comparison)
