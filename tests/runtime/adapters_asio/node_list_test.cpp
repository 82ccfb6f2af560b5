// SPDX-License-Identifier: BSL-1.0
// Lists of nodes with roles, and the changes that lead to them.
#include "synod/runtime/node/node_list.hpp"

#include <string>

#include "synod/raft/members.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::adapters;

namespace {

synod::runtime::node_list listed(std::string const& text) {
  synod::runtime::node_list nodes;
  REQUIRE(!parse_peers(text, nodes));
  return nodes;
}

/// Nodes 1 to 4 by the digits of a number of base 3: none, voter, learner. Empty: nobody votes.
synod::runtime::node_list by_digits(int digits) {
  synod::runtime::node_list nodes;
  bool anybody_votes = false;
  for (std::uint64_t id = 1; digits != 0; ++id, digits /= 3) {
    if (digits % 3 != 0) nodes.push_back({{id}, {}, digits % 3 == 2});
    anybody_votes |= digits % 3 == 1;
  }
  return anybody_votes ? nodes : synod::runtime::node_list{};
}

/// The configuration that a leader appends next.
membership step_toward(synod::runtime::node_list const& wanted, membership const& who) {
  auto const next = synod::runtime::change_toward(wanted, who);
  if (!next) return who.following().value_or(who);
  change_members asked{{}, {}, next->leave};
  for (membership_change const one : next->changes) asked.changes.push_back(one);
  return raft::first_configuration(who, asked).value();
}

}  // namespace

TEST_CASE("roles stand behind addresses", "[nodes]") {
  std::string const text = "1=a:1/priority=9,2=[::1]:2,3=c:3/learner";
  CHECK(text_of_peers(listed(text)) == text);
  CHECK(list_of(listed(text)) == "1, 2, learner 3");
  synod::runtime::node_list nodes;
  CHECK(parse_peers("1=a:1/learner", nodes) == "nobody votes");
  for (std::string const role : {"/", "/lerner", "/priority=", "/priority=10", "/priority=x",
                                 "/priority=-", "/learner/priority=1"}) {
    CHECK(parse_peers("1=a:1,2=b:2" + role, nodes).value_or("").find("may be followed") !=
          std::string::npos);
  }
}

TEST_CASE(
    "every list of four nodes is reached from every other, also when the order changes on the way",
    "[nodes][OP16]") {
  splitmix64 random{1};
  for (int pair = 0; pair < 81 * 81; ++pair) {
    synod::runtime::node_list const from = by_digits(pair / 81);
    synod::runtime::node_list const to = by_digits(pair % 81);
    synod::runtime::node_list const before = by_digits(static_cast<int>(random.below(81)));
    if (from.empty() || to.empty()) continue;
    membership who = synod::runtime::founding_members(from);
    for (auto n = before.empty() ? 0 : random.below(5); n != 0; --n) who = step_toward(before, who);
    for (int n = 0; n < 10; ++n) who = step_toward(to, who);
    REQUIRE(who == synod::runtime::founding_members(to));
    REQUIRE(!synod::runtime::change_toward(to, who));
  }
}

TEST_CASE("absent newcomers hold up the others only where the voters would become fewer",
          "[nodes][OP18]") {
  for (int pair = 0; pair < 81 * 81; ++pair) {
    synod::runtime::node_list const from = by_digits(pair / 81);
    synod::runtime::node_list const to = by_digits(pair % 81);
    if (from.empty() || to.empty()) continue;
    membership const first = synod::runtime::founding_members(from);
    membership const last = synod::runtime::founding_members(to);
    if (raft::votes_in(first, {4}) || !raft::votes_in(last, {4})) continue;
    auto const step_without_4 = [&](membership const& who) {
      auto const absent =
          synod::runtime::absent_newcomers(to, who, [](node_id node) { return node.value != 4; });
      membership const next = step_toward(synod::runtime::postpone(absent, to, who), who);
      return raft::votes_in(next, {4}) ? who : next;  // it never catches up
    };
    membership who = first;
    for (int n = 0; n < 10; ++n) who = step_without_4(who);
    REQUIRE(step_without_4(who) == who);
    REQUIRE(who.voters().size() >= first.voters().size());
    if (last.voters().size() > first.voters().size()) {
      for (node_id const node : last.voters())
        REQUIRE(raft::votes_in(who, node) == (node.value != 4));
    }
    for (int n = 0; n < 10; ++n) who = step_toward(to, who);
    REQUIRE(who == last);
  }
}

TEST_CASE("a list is amended whole or not at all", "[nodes]") {
  synod::runtime::node_list nodes = listed("1=a:1,2=b:2/learner");
  CHECK(synod::runtime::amend(nodes, listed("3=a:1")[0], {})
            .value_or("")
            .ends_with("the address is named twice"));
  CHECK(synod::runtime::amend(nodes, listed("3=c:3")[0], {7}) ==
        "node 7 is not among the nodes 1, learner 2");
  CHECK(synod::runtime::amend(nodes, {}, {1}) == "nobody votes");
  CHECK(!synod::runtime::amend(nodes, listed("3=a:1")[0], {1}));  // a new disk in the same machine
  CHECK(text_of_peers(nodes) == "2=b:2/learner,3=a:1");
}

TEST_CASE("a leader gives way to a higher priority only", "[nodes]") {
  synod::runtime::node_list const nodes =
      listed("1=a:1/priority=1,2=b:2/priority=2,3=c:3/priority=1,4=d:4");
  auto const all = [](node_id) { return true; };
  auto const not_2 = [](node_id node) { return node != node_id{2}; };
  CHECK(synod::runtime::preferred_leader(nodes, {4}, all) == node_id{2});
  CHECK(synod::runtime::preferred_leader(nodes, {2}, all) == node_id{});
  CHECK(synod::runtime::preferred_leader(nodes, {4}, not_2) == node_id{1});
  CHECK(synod::runtime::preferred_leader(nodes, {3}, not_2) == node_id{});
}
