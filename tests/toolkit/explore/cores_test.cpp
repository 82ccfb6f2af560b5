// SPDX-License-Identifier: BSL-1.0
// Every schedule of the Raft, Paxos and Zab cores on three nodes, within small bounds.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>

#include "synod/paxos.hpp"
#include "synod/raft.hpp"
#include "synod/zab.hpp"
#include "tests/mutants/mutant.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/explore/counterexample.hpp"
#include "tests/toolkit/explore/group.hpp"
#include "tests/toolkit/explore/reduced_group.hpp"
#include "tests/toolkit/explore/search.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace explore = synod::test::explore;

struct explored_raft : synod::raft::with<synod::option::storage<explore::disk>> {};
struct explored_paxos : synod::paxos::with<synod::option::storage<explore::disk>> {};
struct explored_zab : synod::zab::with<synod::option::storage<explore::disk>> {};

struct findings {
  std::string violation;
  std::string schedule;
  std::size_t committed = 0;  ///< the longest committed log
};

template <class Config>
findings explore_cores(explore::bounds const& limits) {
  explore::group<Config> full{limits};
  explore::reduced_group reduced{full};
  explore::search states{reduced};
  auto const outcome = states.run();
  if (outcome.violation != nullptr)
    return {outcome.violation, counterexample(full, reduced.with_cycles(outcome.schedule))};
  findings found;
  states.for_each_state([&](auto const& each) {
    found.committed = std::max(found.committed, full.properties().committed(each.past));
  });
  return found;
}

/// The core is safe, and each mutant is not. `leaders` is how many the bounds allow in succession.
template <class Config>
void check(std::size_t leaders, explore::bounds const& limits,
           [[maybe_unused]] std::initializer_list<char const*> mutants = {}) {
  findings const found = explore_cores<Config>(limits);
  INFO(found.schedule);
  REQUIRE(found.violation.empty());
  // The configuration, each leader's first entry, and the proposals.
  CHECK(found.committed == 1 + leaders + limits.proposals);
#if defined(SYNOD_MUTANTS)
  for (char const* const name : mutants) {
    synod::mutant::chosen = synod::mutant::id(name);
    findings const wrong = explore_cores<Config>(limits);
    synod::mutant::chosen = 0;
    INFO(name << ": " << wrong.violation);
    CHECK(!wrong.schedule.empty());
  }
#endif
}

template <class Config, class Model>
std::set<std::uint64_t> outlines(explore::group<Config> const& full, Model& model) {
  explore::search states{model};
  REQUIRE(states.run().violation == nullptr);
  std::set<std::uint64_t> all;
  states.for_each_state([&](auto const& each) { all.insert(full.outline(each)); });
  return all;
}

}  // namespace

TEST_CASE("the reductions lose no combination of disks and history", "[.long]") {
  explore::group<explored_raft> full{
      GENERATE(explore::bounds{.ballot = 1},
               explore::bounds{.ballot = 1, .proposals = 1, .outstanding = 1, .candidates = "1"})};
  explore::reduced_group reduced{full};
  CHECK(outlines(full, reduced) == outlines(full, full));
}

TEST_CASE("Raft is safe in one term") {
  check<explored_raft>(1, {.ballot = 1, .outstanding = 1}, {"R04", "Z01", "Z03"});
}
TEST_CASE("Paxos is safe in one ballot") {
  check<explored_paxos>(1, {.ballot = 1, .outstanding = 1}, {"Z01"});
}
TEST_CASE("Zab is safe in one epoch") {
  check<explored_zab>(1, {.ballot = 1, .outstanding = 1, .followers_restart = true}, {"Z01"});
}

TEST_CASE("reads on a follower are linearizable", "[.long]") {
  SECTION("across its restart") {
    check<explored_raft>(
        1, {.ballot = 1, .proposals = 1, .reads = 1, .candidates = "1", .follower_read_lives = 2},
        {"read_numbers_repeat"});
  }
  SECTION("with two leaders") {
    check<explored_raft>(2,
                         {.ballot = 2,
                          .reads = 1,
                          .candidates = "12",
                          .stale_packets = false,
                          .follower_read_lives = 1},
                         {"grants_reads_before_own_entry"});
  }
  SECTION("in Paxos") {
    check<explored_paxos>(1, {.ballot = 1, .proposals = 1, .reads = 2, .follower_read_lives = 1},
                          {"grant_covers_later_reads"});
  }
  SECTION("in Zab") {
    check<explored_zab>(1, {.ballot = 1, .reads = 1, .candidates = "2", .follower_read_lives = 1});
  }
}

TEST_CASE("Raft is safe in up to three terms", "[.long]") {
  SECTION("a proposal and a read") {
    check<explored_raft>(1, {.ballot = 1, .proposals = 1, .outstanding = 1, .reads = 1});
  }
  SECTION("any candidates") { check<explored_raft>(2, {.ballot = 2, .stale_packets = false}); }
  SECTION("stale packets") {
    check<explored_raft>(2, {.ballot = 2, .outstanding = 1, .candidates = "12"}, {"R07"});
  }
  SECTION("a proposal and two leaders") {
    check<explored_raft>(2,
                         {.ballot = 2, .proposals = 1, .candidates = "12", .stale_packets = false},
                         {"R06", "R09", "R10"});
  }
  SECTION("a read and two leaders") {
    check<explored_raft>(2, {.ballot = 2, .reads = 1, .candidates = "12", .stale_packets = false},
                         {"reads_unconfirmed"});
  }
  SECTION("a leader returns") {
    check<explored_raft>(3, {.ballot = 3, .candidates = "121", .stale_packets = false}, {"R05"});
  }
  SECTION("a leader returns with a proposal") {
    check<explored_raft>(
        3, {.ballot = 3, .proposals = 1, .candidates = "121", .stale_packets = false}, {"R01"});
  }
}

// The first ballots of the three nodes are 7, 1 and 2.
TEST_CASE("Paxos is safe in up to three ballots", "[.long]") {
  SECTION("stale packets") {
    check<explored_paxos>(2, {.ballot = 2, .outstanding = 1}, {"paxos_keeps_own_log"});
  }
  SECTION("a proposal") {
    check<explored_paxos>(2, {.ballot = 2, .proposals = 1, .stale_packets = false},
                          {"paxos_leads_half_way"});
  }
  SECTION("three leaders") {
    check<explored_paxos>(3, {.ballot = 7, .stale_packets = false}, {"R05"});
  }
}

TEST_CASE("Zab is safe in up to two epochs", "[.long]") {
  SECTION("followers remember the election") { check<explored_zab>(1, {.ballot = 1}); }
  SECTION("a proposal") {
    check<explored_zab>(1,
                        {.ballot = 1, .proposals = 1, .outstanding = 1, .followers_restart = true});
  }
  SECTION("two leaders") {
    check<explored_zab>(
        2, {.ballot = 2, .candidates = "32", .stale_packets = false, .followers_restart = true},
        {"zab_follows_the_stale"});
  }
}
// NOLINTEND(bugprone-chained-comparison)
