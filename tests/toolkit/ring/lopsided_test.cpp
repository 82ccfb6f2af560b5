// SPDX-License-Identifier: BSL-1.0
// Replica sets that skip large zones and heavy nodes, or are large, equal those of a plain walk.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"

namespace {

template <class P>
std::vector<std::uint32_t> plainly_walked(P const& ring, std::uint64_t hash, std::size_t count,
                                          synod::spread how) {
  std::vector<std::uint32_t> found;
  std::set<std::uint32_t> nodes;
  std::set<std::uint32_t> zones;
  auto const walk = [&](bool by_zone) {
    std::size_t const most = std::min(count, by_zone ? ring.zone_count() : ring.size());
    for (auto at = ring.candidates_of(hash); found.size() < most; at.advance()) {
      if (by_zone && !zones.insert(ring.zone_numbers()[at.node()]).second) continue;
      if (nodes.insert(at.node()).second) found.push_back(at.node());
    }
  };
  if (how != synod::spread::nodes) walk(true);
  if (how != synod::spread::zones) walk(false);
  return found;
}

template <class P>
void check_against_plain_walk(P const& ring, std::size_t count, std::uint64_t hash) {
  for (auto const how : {synod::spread::nodes, synod::spread::zones, synod::spread::zones_first}) {
    auto const expected = plainly_walked(ring, hash, count, how);
    std::vector<std::uint32_t> indices(count);
    indices.resize(ring.replicas_of(hash, std::span{indices}, how).found);
    REQUIRE(indices == expected);
    std::vector<decltype(P::node::name)> names(count);
    names.resize(ring.replicas_of(hash, std::span{names}, how).found);
    REQUIRE(std::ranges::equal(names, expected, {}, {},
                               [&](std::uint32_t i) { return ring.nodes()[i].name; }));
    REQUIRE(std::ranges::equal(ring.replicas_of(hash, count, how), names));
  }
}

template <class P>
void check_lopsided(double heavy, double light, auto... option) {
  auto const check = [](P const& ring) {
    for (std::uint64_t i = 0; i < 12; ++i) {
      check_against_plain_walk(ring, i < 10 ? 1 + (i % 5) : 17 * (i - 9), synod::mix64(i));
    }
  };
  std::vector<synod::ring_node> nodes;
  for (std::size_t i = 0; i < 200; ++i) {
    char const* const zone = i == 9 ? "one" : i % 70 == 5 ? "three" : i % 2 == 0 ? "east" : "west";
    nodes.push_back({std::to_string(i), i == 20 ? heavy : light, zone});
  }
  auto ring = P::make(nodes, option...).value();
  check(ring);
  ring = std::move(ring).with({"added", light, "one"}).value();
  check(ring);
  ring = std::move(ring).without(std::vector<std::string>{"added", "199"}).value();
  check(ring);
  nodes[3] = {"replaced", light, ""};
  ring = ring.with_only(nodes).value();
  if (auto const gapped = ring.without("4")) ring = *gapped;
  check(synod::load_ring<P>(save_ring(ring)).value());
  for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].zone = std::to_string(i % 40);
  check(ring.with_only(nodes).value());
  P const taken = std::move(ring);
  // NOLINTNEXTLINE(*-use-after-move): what was moved from has no nodes
  CHECK(ring.replicas_of(0, 2, synod::spread::zones).shortfall() == 2);
}

}  // namespace

TEST_CASE("small zones and light nodes give the replica sets of a plain walk") {
  for (double const heavy : {0.02, 150.0}) {
    check_lopsided<synod::hash_ring>(heavy, 0.02);
    check_lopsided<synod::token_ring>(heavy, 0.02);
    check_lopsided<synod::maglev>(heavy, 0.02, synod::maglev_options{.slots = 10'007});
    check_lopsided<synod::rendezvous>(heavy, 0.02);
  }
  check_lopsided<synod::thinned_ring>(100, 0.01);
  check_lopsided<synod::basic_thinned_ring<synod::xxh3, std::string_view, 4>>(0.02, 0.02);
  check_lopsided<synod::ketama_ring<synod::ketama::libmemcached>>(1e6, 1);  // nodes without points
  check_lopsided<synod::jump_back>(1, 1);
  check_lopsided<synod::anchor>(1, 1);
}

TEST_CASE("large replica sets are right where nodes share the bits of the bitmap") {
  std::vector<synod::basic_ring_node<synod::node_id>> nodes;
  std::vector<std::string> zones;
  zones.reserve(30);
  nodes.reserve(160'000);
  for (int i = 0; i < 30; ++i) zones.push_back(std::to_string(i));
  for (std::uint64_t i = 0; i < 160'000; ++i) nodes.push_back({{i}, 1, zones[i % 30]});
  auto const ring = synod::numbered_anchor::make(nodes, nodes.size()).value();
  for (std::uint64_t i = 0; i < 2; ++i) check_against_plain_walk(ring, 1500, synod::mix64(i));
}
