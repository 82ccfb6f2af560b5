// SPDX-License-Identifier: BSL-1.0
// Quorums of different sizes for the two phases, where it matters who votes.
#include "synod/quorum/detail/quorum_rule.hpp"

#include "synod/quorum/flexible.hpp"
#include "synod/quorum/weighted.hpp"
#include "tests/toolkit/multi_paxos/protocols.hpp"

using namespace synod;
using namespace synod::test;

/// Node 1 has two votes of five, and two commit: node 1 alone, or two others.
struct first_commits_alone {
  struct pair {
    basic_weighted<max_group_size> elect, commit;

    constexpr auto const& reads() const noexcept { return elect; }
    constexpr auto const& writes() const noexcept { return commit; }
    friend constexpr bool operator==(pair const&, pair const&) = default;
  };
  static constexpr result<pair> of(std::span<node_id const> voters) noexcept {
    std::array<std::uint64_t, max_group_size> votes{};
    std::uint64_t sum = 0;
    for (std::size_t slot = 0; slot < voters.size(); ++slot) {
      sum += votes[slot] = voters[slot] == node_id{1} ? 2 : 1;
    }
    std::span<std::uint64_t const> const all{votes.data(), voters.size()};
    auto const elect = basic_weighted<max_group_size>::make(all, sum - 1);
    auto const commit = basic_weighted<max_group_size>::make(all, 2);
    if (!elect || !commit) return elect ? commit.error() : elect.error();
    return pair{*elect, *commit};
  }
};

namespace {

struct by_pair : paxos::with<option::storage<memory_log>, option::quorum<first_commits_alone>> {};

TEST_CASE("a rule gives a pair: one node commits alone, and nobody leads without it",
          "[quorum_rule]") {
  basic_group<by_pair> g(4);
  g.elect(1);
  for (name n = 2; n <= 4; ++n) g.cut(n);
  g.propose(1, "x");
  g.settle();
  CHECK(g.commit(1) == 3);

  g.cut(1);
  for (name n = 2; n <= 4; ++n) g.mend(n);
  g.pass(seconds(20));
  for (name n = 2; n <= 4; ++n) CHECK(g.role(n) != role::leader);

  g.mend(1);
  g.cut(4);  // four votes of five elect
  g.pass(seconds(20));
  name const leader = leader_of(g, {1, 2, 3});
  REQUIRE(leader != 0);
  CHECK(g.content(leader, 3) == "x");
}

TEST_CASE("in a joint configuration, too, those who commit are not enough to elect",
          "[quorum_rule]") {
  std::array const change{membership_change{{4}, role_change::removed}};
  membership const both = members_of({1, 2, 3, 4}).entered(change, true).value();
  voter_set some;
  some.insert(both.slot_of({1}));
  CHECK(raft::commit_quorum<first_commits_alone>(both).is_quorum(some));
  CHECK_FALSE(raft::election_quorum<first_commits_alone>(both).is_quorum(some));
  some.insert(both.slot_of({2}));
  some.insert(both.slot_of({3}));
  CHECK(raft::election_quorum<first_commits_alone>(both).is_quorum(some));
}

/// Two of four elect, three commit.
struct few_elect {
  static constexpr auto of(std::span<node_id const> voters) noexcept {
    return writes_by<3>{voters.size()};
  }
};
struct by_few : paxos::with<option::storage<memory_log>, option::quorum<few_elect>> {};

TEST_CASE("by a rule, quorums that elect must meet in Paxos, too", "[quorum_rule]") {
  for (name const nodes : {3u, 4u}) {
    memory_log log;
    std::vector<name> voters{1, 2, 3, 4};
    voters.resize(nodes);
    REQUIRE(log.bootstrap(members_of(voters)));
    raft::options chosen;
    chosen.self = {1};
    auto const started = paxos::core<by_few>::start(chosen, log.recover().value(), {});
    CHECK(started.error().code == errc::bad_option);
  }
}

}  // namespace
