// SPDX-License-Identifier: BSL-1.0
// Quorums where it matters who votes: rules in elections, commitment and membership changes.
#include "synod/quorum/by_expression.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/quorum/expression.hpp"
#include "synod/quorum/threshold.hpp"
#include "synod/text.hpp"
#include "tests/toolkit/raft/group.hpp"

using namespace synod;
using namespace synod::test;

namespace {

constexpr std::uint64_t two_for_the_first(node_id node) { return node == node_id{1} ? 2 : 1; }
constexpr std::uint64_t site(node_id node) { return node.value / 10; }

constexpr auto n1 = quorum_node<"1">;
constexpr auto n2 = quorum_node<"2">;
constexpr auto n3 = quorum_node<"3">;
constexpr auto one_and_another = n1 & (n2 | n3);

struct by_site : raft::with<option::storage<memory_log>, option::quorum<by_groups<site>>> {};
struct with_votes
    : raft::with<option::storage<memory_log>, option::quorum<by_votes<two_for_the_first>>> {};
struct first_and_another
    : raft::with<option::storage<memory_log>, option::quorum<by_expression<one_and_another>>> {};

/// The first voter that it is told of counts more: what depends on an order.
struct first_listed {
  static constexpr auto of(std::span<node_id const> voters) noexcept {
    std::array<std::uint64_t, max_group_size> votes{3, 1, 1, 1, 1, 1, 1};
    return weighted::make(std::span<std::uint64_t const>{votes}.first(voters.size()));
  }
};

/// Half of the voters: no system for an even number of them.
struct half {
  static constexpr auto of(std::span<node_id const> voters) noexcept {
    return threshold{(voters.size() + 1) / 2, voters.size()};
  }
};
struct by_halves : raft::with<option::storage<memory_log>, option::quorum<half>> {};

static_assert(quorum_rule<half> && quorum_rule<by_votes<two_for_the_first>>);
static_assert(!quorum_rule<majority> && !quorum_rule<truth_table>);
static_assert(log_protocol<raft::core<by_site>>);

membership_change voter(name n) { return {{n}, role_change::voter}; }
membership_change removed(name n) { return {{n}, role_change::removed}; }

/// The slots of these nodes.
voter_set slots_of(membership const& who, std::initializer_list<name> nodes) {
  voter_set slots;
  for (name const n : nodes) slots.insert(who.slot_of({n}));
  return slots;
}

}  // namespace

TEST_CASE("a node with two votes commits with one other, the others only together",
          "[raft][quorum_rule]") {
  basic_group<with_votes> g(4);
  g.elect(1);
  g.cut(3);
  g.cut(4);
  g.propose(1, "x");
  g.settle();
  CHECK(g.commit(1) == 3);  // 1 and 2: three of five votes

  g.mend(3);
  g.mend(4);
  g.crash(1);
  g.cut(4);
  g.pass(seconds(20));
  CHECK(g.role(2) != role::leader);  // 2 and 3: two votes
  CHECK(g.role(3) != role::leader);
  g.mend(4);
  g.pass(seconds(20));
  name leader = 0;
  for (name const n : {2u, 3u, 4u}) leader = g.role(n) == role::leader ? n : leader;
  REQUIRE(leader != 0);
  CHECK(g.content(leader, 3) == "x");
}

TEST_CASE("a majority of sites, each by a majority of its nodes", "[raft][quorum_rule]") {
  basic_group<by_site> g({11, 12, 13, 21, 31, 32, 33});
  g.elect(11);
  for (name const n : {13u, 31u, 32u, 33u}) g.cut(n);
  g.propose(11, "x");
  g.settle();
  CHECK(g.commit(11) == 3);  // with 12 and 21: three of seven nodes
  g.cut(21);
  g.mend(13);
  g.mend(31);
  g.propose(11, "y");
  g.settle();
  CHECK(g.commit(11) == 3);  // four nodes: one site, and a third of another
  g.mend(32);
  g.tick(11);
  g.settle();
  CHECK(g.commit(11) == 4);
}

TEST_CASE("each half of a joint configuration has the system of its own voters",
          "[raft][quorum_rule][new_half_by_old_voters]") {
  using rule = by_votes<two_for_the_first>;
  auto const before = membership::make(std::array<node_id, 4>{{{1}, {2}, {3}, {4}}}).value();
  std::array const change{removed(2), removed(3), voter(5), voter(6)};
  membership const both = before.entered(change, true).value();
  REQUIRE(to_text(both) == "joint, from voters 1 2 3 4 to 1 4 5 6");
  auto const commits = raft::commit_quorum<rule>(both);
  CHECK(commits.is_quorum(slots_of(both, {1, 4})));
  CHECK(commits.is_quorum(slots_of(both, {1, 2, 5})));
  CHECK(commits.is_quorum(slots_of(both, {2, 3, 4, 5, 6})));
  CHECK_FALSE(commits.is_quorum(slots_of(both, {1, 2, 3})));  // two votes of the new ones
  CHECK_FALSE(commits.is_quorum(slots_of(both, {1, 5, 6})));
  CHECK_FALSE(commits.is_quorum(slots_of(both, {2, 3, 5, 6})));
  CHECK(commits == raft::election_quorum<rule>(both));
}

TEST_CASE("the same voters have the same system, whatever else is under way",
          "[raft][quorum_rule]") {
  auto const before = membership::make(std::array<node_id, 3>{{{1}, {2}, {3}}}).value();
  std::array const change{removed(2), removed(3)};
  membership const both = before.entered(change, true).value();  // slots: 2 3 1
  auto const old = raft::commit_quorum<first_listed>(both).old_half();
  CHECK(old.is_quorum(voter_set::of_mask(0b100)));  // 1 alone, as before
  CHECK_FALSE(old.is_quorum(voter_set::of_mask(0b011)));
}

TEST_CASE("a group changes under a rule", "[raft][quorum_rule]") {
  basic_group<with_votes> g(3);
  g.elect(2);
  g.join(4);
  g.join(5);
  REQUIRE(g.change(2, {voter(4), voter(5), removed(1)}).accepted);
  g.settle();
  beat(g, 2);
  REQUIRE(to_text(g.see(2).in_force.who) == "voters 2 3 4 5");
  g.crash(4);
  g.propose(2, "x");
  std::uint64_t const last = g.last(2);
  g.settle();
  CHECK(g.commit(2) == last);  // all have one vote now
  g.crash(5);
  g.propose(2, "y");
  g.settle();
  CHECK(g.commit(2) == last);
}

TEST_CASE("a change to a group without a safe system is refused",
          "[raft][quorum_rule][S31][changes_to_unsafe_quorums]") {
  basic_group<first_and_another> g(3);
  g.elect(2);
  CHECK(g.change(2, {removed(1)}).reason == refusal::impossible);
  CHECK(g.change(2, {removed(2), removed(3)}).reason == refusal::impossible);
  g.join(4);
  CHECK(g.change(2, {voter(4), removed(1)}).reason == refusal::impossible);  // before it learns
  CHECK(to_text(g.see(2).in_force.who) == "voters 1 2 3");
  CHECK(g.change(2, {voter(4), removed(3)}).accepted);
  g.settle();
  beat(g, 2);
  CHECK(to_text(g.see(2).in_force.who) == "voters 1 2 4");

  basic_group<by_halves> odd(3);
  odd.elect(1);
  CHECK(odd.change(1, {removed(3)}).reason == refusal::impossible);
  CHECK(odd.change(1, {removed(3), removed(2)}).accepted);
}

TEST_CASE("a core does not start in a group for which its rule has no safe system",
          "[raft][quorum_rule]") {
  auto const starts = [](auto const& core, std::vector<name> const& voters) {
    memory_log log;
    REQUIRE(log.bootstrap(members_of(voters)));
    raft::options chosen;
    chosen.self = {2};
    return std::remove_cvref_t<decltype(core)>::start(chosen, log.recover().value(), {});
  };
  CHECK(starts(raft::core<by_halves>{}, {1, 2, 3}));
  CHECK(starts(raft::core<by_halves>{}, {1, 2}).error().code == errc::bad_option);
  CHECK(starts(raft::core<first_and_another>{}, {1, 2}));
  CHECK(starts(raft::core<first_and_another>{}, {2, 3}).error().code == errc::bad_option);
}

TEST_CASE("a follower stops whose leader has other quorums",
          "[raft][quorum_rule][follows_other_rules]") {
  basic_group<with_votes> g(3);
  g.elect(1);
  g.settle();
  g.tick(1);
  message const beat = g.saying(1, 2);
  CHECK(beat.number != 0);
  message other = beat;
  other.total ^= 1;
  SECTION("by another rule") { g.hear(2, 1, other); }
  SECTION("by none") {
    other.number = other.total = 0;
    g.hear(2, 1, other);
  }
  CHECK_FALSE(g[2].next_deadline());
  message later = other;  // it has another configuration: nothing to compare
  later.number ^= 2;
  later.total = 7;
  g.hear(3, 1, later);
  CHECK(g[3].next_deadline());
}

TEST_CASE("a follower without a rule stops whose leader has one",
          "[raft][quorum_rule][follows_other_rules]") {
  basic_group<with_votes> ruled(3);
  ruled.elect(1);
  ruled.settle();
  ruled.tick(1);
  group plain(3);
  REQUIRE(plain[2].next_deadline());
  plain.hear(2, 1, ruled.saying(1, 2));
  CHECK_FALSE(plain[2].next_deadline());
}
