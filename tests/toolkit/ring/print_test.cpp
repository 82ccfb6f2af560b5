// SPDX-License-Identifier: BSL-1.0
// What rings show, with nothing included but synod/ring.hpp and a stream.
#include "synod/ring.hpp"

#include <algorithm>
#include <iomanip>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "synod/ring/jump.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/static_ring.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

std::string shown(auto const& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

// What a percentage must be, by another way than the one that is tested.
std::string percent(double fraction) {
  std::ostringstream out;
  out << std::fixed << std::setprecision(2) << 100 * fraction << " %";
  return out.str();
}

std::vector<std::string> lines_of(std::string const& text) {
  std::istringstream in{text};
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) lines.push_back(line);
  return lines;
}

std::vector<numbered_node> many(std::uint64_t count) {
  std::vector<numbered_node> nodes;
  for (std::uint64_t i = 1; i <= count; ++i) nodes.push_back({{i}});
  return nodes;
}

}  // namespace

TEST_CASE("a few nodes are one line", "[print]") {
  auto const ring = hash_ring::make({{"a"}, {"b", 2.5}}).value();
  auto const shares = ring.balance();
  CHECK(shown(ring) == "2 nodes: a " + percent(shares[0].share.fraction()) + ", b (weight 2.5) " +
                           percent(shares[1].share.fraction()));
  CHECK(shown(hash_ring::make({{"a"}}).value()) == "1 node: a 100.00 %");
  CHECK(shown(hash_ring{}) == "no nodes");
  CHECK(shown(jump::make({{"x"}, {"y"}}).value()) == "2 nodes: x, y");
  CHECK(shown(static_ring<2>::make({{"a"}, {"b", 0.5}}).value()).starts_with("2 nodes: a "));
}

TEST_CASE("many nodes are a table of ten", "[print]") {
  auto const ring = numbered_hash_ring::make(many(1000)).value();
  auto const lines = lines_of(shown(ring));
  REQUIRE(lines.size() == 13);
  CHECK(lines[0] == "1000 nodes");
  CHECK(lines[1] == "node    weight    points     share");
  std::ostringstream first;
  first << "1            1       160" << std::setw(10)
        << percent(ring.balance()[0].share.fraction());
  CHECK(lines[2] == first.str());
  CHECK(lines[11].starts_with("10 "));
  CHECK(lines[12] == "and 990 more");

  auto const ten = lines_of(shown(jump::make({{"first"}, {"b"}, {"c"}, {"d"}}).value()));
  CHECK(ten == std::vector<std::string>{"4 nodes", "node     weight", "first         1",
                                        "b             1", "c             1", "d             1"});
}

TEST_CASE("nodes, shares and places print themselves", "[print]") {
  auto const ring = hash_ring::make({{"a"}, {"b", 2, "east"}, {"c", 1e-9}}).value();
  CHECK(shown(ring.nodes()[0]) == "a");
  CHECK(shown(ring.nodes()[1]) == "b, weight 2, zone east");
  CHECK(shown(ring.nodes()[2]) == "c, weight 1e-09");
  CHECK(shown(ring.balance()[1]) ==
        "b: 320 points, " + percent(ring.balance()[1].share.fraction()));
  CHECK(shown(ring_share::whole()) == "100.00 %");
  CHECK(shown(hash_interval{0, 255}) == "0x0000000000000000 to 0x00000000000000ff");
  CHECK(shown(ring_point{16, 2}) == "0x0000000000000010 of node 2");
  CHECK(shown(spread::zones_first) == "zones_first");
}

TEST_CASE("a replica set prints its nodes, the owner first, and how many are missing", "[print]") {
  auto const ring = hash_ring::make({{"a"}, {"b"}}).value();
  std::string const owner{ring.owner("key")};
  std::string const both = owner + ", " + (owner == "a" ? "b" : "a");
  CHECK(shown(ring.replicas("key", 2)) == both);
  CHECK(shown(ring.replicas("key", 5)) == both + " (3 too few)");
  CHECK(shown(hash_ring{}.replicas_of(0, std::span<std::uint32_t>{})) == "0 replicas");
  CHECK(shown(replica_count{1, 2}) == "1 replica, 2 too few");
}

TEST_CASE("plans print what moves", "[print]") {
  auto const before = hash_ring::make({{"a"}, {"b"}}).value();
  auto const after = before.without("b").value();
  auto const all = plan(before, after);
  auto const moved = percent(before.balance()[1].share.fraction());
  auto const count =
      std::to_string(std::distance(all.begin(), std::ranges::next(all.begin(), all.end())));
  CHECK(shown(all) == moved + " moves, in " + count + " intervals");
  CHECK(shown(totals(all).value()) ==
        moved + " moves\nb to a: " + moved + " in " + count + " intervals");
  CHECK(shown(totals(all).value().nodes()[0]) == "a gains " + moved + ", loses 0.00 %");
  CHECK(shown(ring_move{{0, 1}, {}, "a"}) ==
        "nobody to a: 0x0000000000000000 to 0x0000000000000001");
}

TEST_CASE("printing leaves a stream as it was", "[print]") {
  auto const ring = hash_ring::make({{"a"}, {"b", 2.5}, {"c"}, {"d"}}).value();
  std::ostringstream out;
  out << std::scientific << std::setprecision(1) << std::showpos << std::setfill('*');
  auto const flags = out.flags();
  out << ring;
  CHECK(out.flags() == flags);
  CHECK(out.precision() == 1);
  CHECK(out.fill() == '*');
  CHECK(out.str() == shown(ring));
}
