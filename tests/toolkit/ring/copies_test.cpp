// SPDX-License-Identifier: BSL-1.0
// What to copy where: against the replica sets of both rings, asked for at every border.
#include <cstddef>
#include <cstdint>
#include <limits>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring.hpp"
#include "synod/ring/copies.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/colliding.hpp"
#include "tests/toolkit/ring/models.hpp"

using namespace synod::test;
using synod::hash_ring;
using synod::ring_move;
using synod::spread;

namespace {

constexpr std::uint64_t max = std::numeric_limits<std::uint64_t>::max();

template <class Plan>
std::vector<ring_move> listed(Plan const& plan) {
  std::vector<ring_move> all;
  for (ring_move const move : plan) all.push_back(move);
  return all;
}

using names = std::set<std::string_view>;

template <class Ring>
names set_of(Ring const& ring, std::uint64_t hash, std::size_t count, spread how) {
  names all;
  for (auto const name : ring.replicas_of(hash, count, how)) all.insert(name);
  return all;
}
names without(names all, names const& those) {
  for (auto const name : those) all.erase(name);
  return all;
}

// At every point, beside it and at random, the rows that hold the hash are the difference of the
// two sets; and no row could be longer.
template <class Before, class After>
void are_the_differences(Before const& before, After const& after, std::size_t count, spread how,
                         synod::splitmix64& random) {
  auto const moves = listed(copies(before, after, count, how));
  auto hashes = telling_hashes(before);
  for (auto const hash : telling_hashes(after)) hashes.push_back(hash);
  for (int i = 0; i < 20; ++i) hashes.push_back(random());
  std::size_t wrong = 0;
  for (std::uint64_t const hash : hashes) {
    auto const old = set_of(before, hash, count, how);
    auto const now = set_of(after, hash, count, how);
    auto const lost = without(old, now);
    auto const gained = without(now, old);
    names from;
    names to;
    std::size_t rows = 0;
    for (auto const& move : moves) {
      if (!move.interval.contains(hash)) continue;
      ++rows;
      if (!move.from.empty()) from.insert(move.from);
      if (!move.to.empty()) to.insert(move.to);
    }
    wrong += from != lost || to != gained || rows != std::max(lost.size(), gained.size());
  }
  CHECK(wrong == 0);
  std::size_t split = 0;
  for (auto const& a : moves) {
    for (auto const& b : moves) {
      split += a.from == b.from && a.to == b.to && a.interval.last != max &&
               a.interval.last + 1 == b.interval.first;
    }
  }
  CHECK(split == 0);
}

std::vector<synod::ring_node> some_nodes(synod::splitmix64& random) {
  std::vector<synod::ring_node> nodes;
  for (std::uint64_t i = 0, count = 1 + random.below(8); i < count; ++i) {
    constexpr std::string_view zones[]{"east", "west", "north", ""};
    nodes.push_back({"node-" + std::to_string(10 * i + random.below(3)),
                     weight_of(static_cast<int>(1 + random.below(6))), zones[random.below(4)]});
  }
  return nodes;
}

}  // namespace

TEST_CASE("copies are the differences of replica sets",
          "[ring][copies][model][copies_joined_by_target][copies_by_place]") {
  synod::splitmix64 random{11};
  using crowded = synod::basic_hash_ring<synod::test::colliding<5>>;
  for (int round = 0; round < 60; ++round) {
    auto const old_nodes = some_nodes(random);
    auto const new_nodes = some_nodes(random);
    for (auto const how : {spread::nodes, spread::zones, spread::zones_first}) {
      std::size_t const count = 1 + random.below(5);
      CAPTURE(round, count, static_cast<int>(how));
      are_the_differences(hash_ring::make(old_nodes).value(), hash_ring::make(new_nodes).value(),
                          count, how, random);
      are_the_differences(crowded::make(old_nodes).value(), crowded::make(new_nodes).value(), count,
                          how, random);
      are_the_differences(synod::token_ring::make(old_nodes).value(),
                          hash_ring::make(new_nodes).value(), count, how, random);
    }
  }
}

TEST_CASE("with one replica copies are the plan", "[ring][copies]") {
  synod::splitmix64 random{12};
  for (int round = 0; round < 40; ++round) {
    auto const before = hash_ring::make(some_nodes(random)).value();
    auto const after = hash_ring::make(some_nodes(random)).value();
    CHECK(listed(copies(before, after, 1, spread::nodes)) == listed(plan(before, after)));
    CHECK(listed(copies(hash_ring{}, after, 1, spread::nodes)) == listed(plan(hash_ring{}, after)));
    CHECK((copies(before, after, 1, spread::nodes).share() == plan(before, after).share()));
  }
}

TEST_CASE("a node that comes takes over the last copy, around zero too", "[ring][copies]") {
  using ring = synod::basic_hash_ring<scripted>;
  auto const before =
      ring::make({{"a:100", weight_of(1)}, {"b:200", weight_of(1)}, {"c:300", weight_of(1)}})
          .value();
  auto const after = before.with({"d:150", weight_of(1)}).value();
  // Sets of two: up to 100 (a b), to 200 (b c), to 300 (c a), beyond (a b).
  CHECK(listed(copies(before, after, 2, spread::nodes)) == std::vector<ring_move>{
                                                               {{0, 100}, "b:200", "d:150"},
                                                               {{101, 150}, "c:300", "d:150"},
                                                               {{301, max}, "b:200", "d:150"},
                                                           });
  // And back, the same the other way.
  CHECK(listed(copies(after, before, 2, spread::nodes)).front() ==
        ring_move{{0, 100}, "d:150", "b:200"});
}

TEST_CASE("where nodes are wanting, the other name is empty", "[ring][copies]") {
  auto const one = hash_ring::make({{"a"}}).value();
  auto const two = one.with({"b"}).value();
  CHECK(listed(copies(one, two, 3, spread::nodes)) == std::vector<ring_move>{{{0, max}, "", "b"}});
  CHECK(listed(copies(two, one, 3, spread::nodes)) == std::vector<ring_move>{{{0, max}, "b", ""}});
  CHECK(listed(copies(one, one, 3, spread::nodes)).empty());
  CHECK(listed(copies(one, two, 0, spread::nodes)).empty());
  CHECK(listed(copies(hash_ring{}, hash_ring{}, 3, spread::nodes)).empty());
  CHECK(listed(copies(hash_ring{}, two, 3, spread::nodes)).size() == 2);

  auto const zoned = hash_ring::make({{"a", 1, "x"}, {"b", 1, "x"}}).value();
  auto const apart = zoned.with({"c", 1, "y"}).value();
  CHECK(listed(copies(zoned, apart, 2, spread::zones)) ==
        std::vector<ring_move>{{{0, max}, "", "c"}});
}

TEST_CASE("copies in sum", "[ring][copies][totals]") {
  auto const before = hash_ring::make({{"a"}, {"b"}, {"c"}, {"d"}}).value();
  auto const after = before.without("d").value();
  auto const moved = copies(before, after, 3, spread::nodes);
  auto const sums = totals(moved).value();
  CHECK((sums.share() == moved.share()));
  // Three copies on three nodes: all that d had goes to who had none.
  synod::ring_share lost;
  for (auto const& node : sums.nodes()) {
    if (node.name == "d") lost = node.lost;
  }
  CHECK((lost == moved.share()));
  CHECK(moved.share().fraction() > 0.5);
}
