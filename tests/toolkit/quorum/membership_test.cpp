// SPDX-License-Identifier: BSL-1.0
#include <array>
#include <optional>
#include <random>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "synod/quorum.hpp"
#include "synod/quorum/detail/description.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/reflect.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/quorum/systems.hpp"

using namespace synod;
using namespace synod::test;

static_assert(std::is_trivially_copyable_v<membership>);
static_assert(sizeof(membership) == 128);

namespace {

constexpr std::array three_nodes{node_id{1}, node_id{2}, node_id{3}};
constexpr membership three = membership::make(three_nodes).value();

using changes = std::vector<membership_change>;

membership after(membership const& group, changes const& list) {
  return group.changed(list).value();
}
membership joined(membership const& group, changes const& list) {
  return group.entered(list, false).value();
}

voter_set of_nodes(membership const& group, std::vector<std::uint64_t> const& nodes) {
  voter_set set;
  auto const voters = group.voters();
  for (std::size_t slot = 0; slot < voters.size(); ++slot) {
    for (auto const node : nodes) {
      if (voters[slot].value == node) set.insert(slot);
    }
  }
  return set;
}

// While compiling as well.
constexpr bool removes_one() {
  std::array const list{membership_change{{3}, role_change::removed}};
  return three.changed(list).value().voters().size() == 2;
}
static_assert(removes_one());

}  // namespace

TEST_CASE("a group is founded by its voters", "[quorum][membership]") {
  CHECK(three.voters().size() == 3);
  CHECK_FALSE(three.is_joint());
  CHECK(three.check() == error{});
  CHECK(membership::make({}).error() == error{errc::empty, "", 0});
  std::array const zero{node_id{1}, node_id{0}};
  CHECK(membership::make(zero).error() == error{errc::unknown, "", 1});
  std::array const twice{node_id{1}, node_id{2}, node_id{1}};
  CHECK(membership::make(twice).error() == error{errc::duplicate, "", 2});
  CHECK(basic_membership<2>::make(three_nodes).error() == error{errc::too_large, "", 2});
}

TEST_CASE("a change of node 0 is ignored", "[quorum][membership]") {
  CHECK(after(three, {{{0}, role_change::voter}, {{0}, role_change::removed}}) == three);
}

TEST_CASE("a learner does not vote, and a demoted voter votes until the old is left",
          "[quorum][membership]") {
  auto const learning = after(three, {{{4}, role_change::learner}});
  CHECK(learning.voters().size() == 3);
  CHECK(learning.quorum() == three.quorum());
  auto const demoting = joined(three, {{{3}, role_change::learner}, {{4}, role_change::voter}});
  CHECK(demoting.find({3})->votes());
  CHECK(demoting.find({3})->learner_next);
  CHECK_FALSE(demoting.find({3})->learner);
  auto const demoted = demoting.left().value();
  CHECK(demoted.find({3})->learner);
  CHECK_FALSE(demoted.find({3})->votes());
  CHECK_FALSE(demoted.is_joint());
}

TEST_CASE("the quorum of a joint configuration is a majority of both", "[quorum][membership]") {
  auto const group = joined(three, {{{1}, role_change::removed},
                                    {{2}, role_change::removed},
                                    {{4}, role_change::voter},
                                    {{5}, role_change::voter}});
  auto const voters = group.voters();  // those that leave, that stay, that come
  CHECK(std::vector(voters.begin(), voters.end()) == std::vector<node_id>{{1}, {2}, {3}, {4}, {5}});
  auto const quorum = group.quorum();
  CHECK(quorum.is_quorum(of_nodes(group, {2, 3, 4})));
  CHECK(quorum.is_quorum(of_nodes(group, {1, 2, 4, 5})));
  CHECK_FALSE(quorum.is_quorum(of_nodes(group, {1, 4, 5})));  // a majority of the union
  CHECK_FALSE(quorum.is_quorum(of_nodes(group, {1, 2, 3})));
  CHECK(group.left()->quorum() == three.quorum());
  CHECK(group.commit_quorum().size() == 5);
  every_set(5, [&](voter_set set) {
    CHECK(group.commit_quorum().is_quorum(set) == quorum.is_quorum(set));  // no witness
  });
}

// Against the two configurations, on random changes; of three that store, and of one beside two
// witnesses, whose majorities may hold nothing.
TEST_CASE("what a joint configuration decides, both of its ends decide", "[quorum][membership]") {
  std::array const alone{node_id{1}};
  changes const both_witness{{{4}, role_change::witness}, {{5}, role_change::witness}};
  auto const tended = joined(membership::make(alone).value(), both_witness).left().value();
  std::mt19937_64 random{7};
  std::size_t compared = 0;
  std::size_t empty_majorities = 0;
  for (int round = 0; round < 600; ++round) {
    auto const& before = round % 2 == 0 ? three : tended;
    changes list;
    for (int i = 0; i < 4; ++i) {
      list.push_back({{1 + random() % 7}, static_cast<role_change>(random() % 5)});
    }
    auto const group = before.entered(list, random() % 2 == 0);
    if (!group) continue;
    REQUIRE(group->check() == error{});
    auto const next = group->left().value();
    REQUIRE(next.check() == error{});
    for (std::uint64_t mask = 0; mask < 128; ++mask) {
      std::vector<std::uint64_t> nodes;
      for (std::uint64_t node = 0; node < 7; ++node) {
        if ((mask >> node & 1) != 0) nodes.push_back(node + 1);
      }
      bool const by_old = before.quorum().is_quorum(of_nodes(before, nodes));
      bool const by_new = next.quorum().is_quorum(of_nodes(next, nodes));
      CHECK(group->quorum().is_quorum(of_nodes(*group, nodes)) == (by_old && by_new));
      bool const held_old = before.commit_quorum().is_quorum(of_nodes(before, nodes));
      bool const held_new = next.commit_quorum().is_quorum(of_nodes(next, nodes));
      CHECK(group->commit_quorum().is_quorum(of_nodes(*group, nodes)) == (held_old && held_new));
      empty_majorities += by_new && !held_new;
      ++compared;
    }
  }
  CHECK(compared > 10'000);
  CHECK(empty_majorities > 100);
}

TEST_CASE("a single step moves one voter, so majorities meet", "[quorum][membership]") {
  CHECK(three.changed(changes{{{4}, role_change::voter}, {{5}, role_change::voter}}).error() ==
        error{errc::bad_input, "", 2});
  CHECK(three.changed(changes{{{3}, role_change::removed}, {{4}, role_change::voter}}).error() ==
        error{errc::bad_input, "", 2});
  auto const four = after(three, {{{4}, role_change::witness}, {{9}, role_change::learner}});
  CHECK(four.voters().size() == 4);
}

TEST_CASE("witnesses vote, hold nothing, and stay what they are", "[quorum][membership]") {
  auto const group =
      after(after(three, {{{3}, role_change::removed}}), {{{4}, role_change::witness}});
  CHECK(group.quorum().is_quorum(of_nodes(group, {1, 4})));
  CHECK(group.commit_quorum().is_quorum(of_nodes(group, {1, 4})));
  auto const more = after(group, {{{5}, role_change::witness}});
  CHECK(more.quorum().is_quorum(of_nodes(more, {2, 4, 5})));
  auto const lonely = after(more, {{{2}, role_change::removed}});
  CHECK(lonely.quorum().is_quorum(of_nodes(lonely, {4, 5})));
  CHECK_FALSE(lonely.commit_quorum().is_quorum(of_nodes(lonely, {4, 5})));
  CHECK(lonely.commit_quorum().is_quorum(of_nodes(lonely, {1, 4})));

  error const kept{errc::bad_input, "", 1};
  for (auto const what : {role_change::voter, role_change::learner}) {
    CHECK(group.changed(changes{{{9}, role_change::learner}, {{4}, what}}).error() == kept);
    CHECK(group.entered(changes{{{4}, role_change::removed}, {{4}, what}}, true).error() == kept);
    CHECK(group.changed(changes{{{4}, role_change::removed}, {{4}, what}}).error() == kept);
  }
  CHECK(group.changed(changes{{{9}, role_change::updated}, {{1}, role_change::witness}}).error() ==
        kept);
  CHECK(group.changed(changes{{{4}, role_change::witness}}).value() == group);
  auto const promoted =
      after(after(three, {{{8}, role_change::learner}}), {{{8}, role_change::witness}});
  CHECK(promoted.find({8})->witness);
}

TEST_CASE("a group in which only witnesses vote is refused", "[quorum][membership]") {
  std::array const one{node_id{1}};
  auto const group = after(membership::make(one).value(), {{{2}, role_change::witness}});
  auto const wrong = group.changed(changes{{{1}, role_change::removed}}).error();
  CHECK(wrong == error{errc::bad_input, "", 0});
  CHECK(std::string_view{wrong.what} == "membership: only witnesses would vote");
  CHECK(group.entered(changes{{{1}, role_change::learner}}, false).error().code == errc::bad_input);
}

TEST_CASE("a change that is refused says why", "[quorum][membership]") {
  auto const joint_group = joined(three, {{{4}, role_change::voter}});
  CHECK(joint_group.changed(changes{}).error() == error{errc::bad_input, "", 0});
  CHECK(joint_group.entered(changes{}, false).error() == error{errc::bad_input, "", 0});
  CHECK(three.left().error() == error{errc::bad_input, "", 0});
  CHECK(membership{}.entered(changes{{{1}, role_change::voter}}, false).error() ==
        error{errc::bad_input, "", 0});
  CHECK(three
            .changed(changes{{{1}, role_change::removed},
                             {{2}, role_change::removed},
                             {{3}, role_change::removed}})
            .error() == error{errc::empty, "", 0});
  basic_membership<3> const full = basic_membership<3>::make(three_nodes).value();
  CHECK(full.changed(changes{{{3}, role_change::updated}, {{4}, role_change::learner}}).error() ==
        error{errc::too_large, "", 1});
  CHECK(full.changed(changes{{{3}, role_change::removed}, {{4}, role_change::learner}}));
}

TEST_CASE("a membership from outside is checked", "[quorum][membership]") {
  auto const wrong = [](auto spoil) {
    membership group = joined(three, {{{3}, role_change::learner}, {{4}, role_change::voter}});
    spoil(group);
    return group.check();
  };
  CHECK(wrong([](auto&) {}) == error{});
  CHECK(wrong([](auto& g) { g.members[0].node = {0}; }) == error{errc::bad_input, "", 0});
  CHECK(wrong([](auto& g) { g.members[2].node = {2}; }) == error{errc::bad_input, "", 2});
  CHECK(wrong([](auto& g) { g.members[3].incoming = false; }) == error{errc::bad_input, "", 3});
  CHECK(wrong([](auto& g) { g.members[1].learner = true; }) == error{errc::bad_input, "", 1});
  CHECK(wrong([](auto& g) { g.members[1].learner_next = true; }) == error{errc::bad_input, "", 1});
  CHECK(wrong([](auto& g) { g.members[2].witness = true; }) == error{errc::bad_input, "", 2});
  CHECK(wrong([](auto& g) {
          for (auto& one : g.members) one.incoming = false, one.outgoing = true;
        }) == error{errc::empty, "", 0});
  CHECK(wrong([](auto& g) {
          for (auto& one : g.members) one.witness = one.outgoing && !one.learner_next;
          g.members[2].learner_next = false, g.members[2].witness = true;
        }) == error{errc::bad_input, "", 0});
  membership quiet = three;
  quiet.auto_leave = true;
  CHECK(quiet.check() == error{errc::bad_input, "", 0});
}

TEST_CASE("a log carries memberships and changes through the codec", "[quorum][membership]") {
  auto const group =
      after(joined(after(three, {{{7}, role_change::witness}}), {{{2}, role_change::learner}})
                .left()
                .value(),
            {{{5}, role_change::learner}});
  auto const joint_group = three.entered(changes{{{2}, role_change::learner}}, true).value();
  for (auto const& one : {membership{}, three, group, joint_group}) {
    std::array<std::byte, 512> bytes{};
    auto const size = encode(one, bytes).value();
    CHECK(size == 4 + 15 * one.members.size() + 1);
    auto const back = decode<membership>(std::span{bytes}.first(size)).value();
    CHECK(back == one);
    CHECK(equal(back, one));
  }
  membership_change const change{{9}, role_change::witness};
  std::array<std::byte, 9> bytes{};
  CHECK(encode(change, bytes).value() == 9);
  CHECK(decode<membership_change>(bytes).value() == change);
  bytes[8] = std::byte{5};
  CHECK_FALSE(decode<membership_change>(bytes));  // becomes nothing known
}

TEST_CASE("a plan lets newcomers catch up before anybody leaves", "[quorum][membership]") {
  auto const way_of = [](membership const& from, changes const& list) {
    std::vector<std::string> way;
    for (std::optional<membership> at = from.toward(list).value(); at; at = at->following()) {
      CHECK(at->check() == error{});
      way.push_back(to_text(*at));
    }
    return way;
  };
  using way = std::vector<std::string>;
  CHECK(way_of(three, {{{4}, role_change::voter}, {{2}, role_change::removed}}) ==
        way{"voters 1 2 3, joining 4, leaving 2", "joint, from voters 1 2 3 to 1 3 4",
            "voters 1 3 4"});
  CHECK(way_of(three, {{{2}, role_change::removed}}) ==
        way{"joint, from voters 1 2 3 to 1 3", "voters 1 3"});
  CHECK(way_of(three, {{{4}, role_change::learner}}) == way{"voters 1 2 3, learners 4"});
  CHECK(way_of(three, {{{1}, role_change::voter}, {{0}, role_change::removed}}) ==
        way{"voters 1 2 3"});

  // On its way a plan can be changed: who was to come does not, and who was to leave stays.
  membership const waits =
      three.toward(changes{{{4}, role_change::voter}, {{2}, role_change::removed}}).value();
  CHECK(waits.awaits_anybody());
  CHECK(way_of(waits, {{{4}, role_change::removed}, {{2}, role_change::voter}}) ==
        way{"voters 1 2 3"});
  CHECK(way_of(waits, {{{4}, role_change::removed}}) == way{"voters 1 2 3"});
  CHECK(way_of(waits, {{{4}, role_change::removed}, {{2}, role_change::removed}}) ==
        way{"joint, from voters 1 2 3 to 1 3", "voters 1 3"});

  changes const nobody{
      {{1}, role_change::removed}, {{2}, role_change::removed}, {{3}, role_change::removed}};
  CHECK(three.toward(nobody).error().code == errc::empty);
  CHECK(three.toward(changes{{{4}, role_change::witness}}).error().code == errc::bad_input);
  CHECK(three.toward(changes{{{3}, role_change::learner}}).value().is_joint());
  CHECK(joined(three, {{{4}, role_change::voter}}).toward(changes{}).error().code ==
        errc::bad_input);
  CHECK_FALSE(joined(three, {{{4}, role_change::voter}}).following());  // it is left by hand
}

TEST_CASE("a member survives as bits", "[quorum][membership]") {
  for (std::uint64_t bits = 0; bits < 128; ++bits) {
    CHECK(group_member::of({7}, bits).bits() == bits);
    CHECK(group_member::of({7}, bits | 128).bits() == bits);
  }
}
