// SPDX-License-Identifier: BSL-1.0
// Every way to give a node its name: what it was made from may be gone when the ring is made.
#include <array>
#include <cstddef>
#include <list>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/bounded.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

using synod::node_text;
using synod::ring_node;

namespace {

// Longer than what a text keeps in place, and than what std::string does.
std::string long_name(int i) { return "cache-" + std::to_string(i) + ".eu-west.example.org:11211"; }

// Evaluated by the compiler, literals are referred to, however long.
constexpr ring_node listed[] = {{"a"}, {"b", 2.0, "a zone with a name of more than 15 characters"}};
static_assert(listed[0].name == "a" && listed[1].zone.size() == 45);
static_assert([] {
  ring_node copy = listed[1];
  copy.name = "another";
  copy = ring_node{"c", 1.0, std::move(copy.zone)};
  return copy.name == "c" && copy.zone == listed[1].zone;
}());

// What rings keep is copied as bytes.
static_assert(std::is_trivially_copyable_v<synod::ring_node_view>);
static_assert(std::is_same_v<synod::hash_ring::node, synod::ring_node_view>);
static_assert(std::is_nothrow_move_constructible_v<ring_node>);

}  // namespace

TEST_CASE("a text keeps its characters, wherever they came from", "[ring][names]") {
  for (std::size_t const size : {0u, 1u, 14u, 15u, 16u, 17u, 100u}) {
    CAPTURE(size);
    std::string source(size, 'x');
    node_text const of_string = source;
    node_text const of_view = std::string_view{source};
    std::string const expected = source;
    std::fill(source.begin(), source.end(), '?');
    CHECK(of_string == expected);
    CHECK(of_view == expected);

    node_text copy = of_string;
    node_text moved = std::move(copy);
    CHECK(moved == expected);
    copy = moved;
    moved = "other";
    CHECK(copy == expected);
    auto const& self = copy;
    copy = self;
    CHECK(copy == expected);
    std::swap(copy, moved);
    CHECK(copy == "other");
    CHECK(moved == expected);
  }
  struct host {
    char name[24];
  };
  host one{"db-1.example.org:5432"};
  host const& seen = one;
  node_text const of_member = seen.name;  // an array of const characters that is no literal
  one.name[0] = '?';
  CHECK(of_member == "db-1.example.org:5432");
  CHECK(node_text{"a"} < node_text{"b"});
  CHECK(node_text{"b"} > std::string{"a"});
}

TEST_CASE("names are listed as they come to mind") {
  auto const three = synod::hash_ring::make({{"a"}, {"b"}, {"c"}}).value();
  std::string const c = "c";
  CHECK(synod::hash_ring::make({"a", "b", "c"}).value() == three);
  CHECK(synod::hash_ring::make({"a", "b"}).value().with("c").value() == three);
  CHECK(synod::hash_ring::make({"a", "b"}).value().with(c).value() == three);
  CHECK(synod::hash_ring::make({"a"}).value().with({"b", "c"}).value() == three);
}

TEST_CASE("the owner that a vanishing ring names has a text of its own") {
  std::string const a = "a name of more than fifteen characters";
  auto const owner = synod::hash_ring::make({a}).value().owner("key");
  static_assert(std::is_same_v<decltype(owner), synod::node_text const>);
  CHECK(owner == a);
  auto const& kept = synod::hash_ring::make({a}).value();  // lives as long as its name
  CHECK(kept.owner("key") == a);
}

TEMPLATE_TEST_CASE("nodes are given in all the ways that come to mind", "[ring][names]",
                   synod::hash_ring, synod::thinned_ring, synod::token_ring, synod::rendezvous,
                   synod::maglev, synod::anchor, synod::jump, synod::envoy_ring) {
  std::vector<ring_node> nodes;
  std::vector<std::string> names;
  for (int i = 0; i < 5; ++i) {
    std::string const name = long_name(i);
    if (i % 2 == 0) {
      nodes.push_back({name, 1.0, "zone-" + std::to_string(i) + "-of-the-first-data-centre"});
    } else {
      nodes.push_back({long_name(i)});
    }
    names.push_back(name);
  }
  auto const ring = TestType::make(nodes).value();
  for (auto const& name : names) CHECK(ring.index_of(name) != synod::no_node);
  CHECK(ring.nodes()[ring.index_of(names[2])].zone == "zone-2-of-the-first-data-centre");
  CHECK(TestType::make(ring.nodes()).value() == ring);
  nodes.clear();
  CHECK(ring.owner("key").starts_with("cache-"));

  // Names alone weigh 1.
  auto const plain = TestType::make(names).value();
  CHECK(plain.nodes()[4].weight == 1.0);
  CHECK(plain.nodes()[4].zone.empty());
  std::array<char const*, 3> const literals{"a", "b", "c"};
  CHECK(TestType::make(literals).value() == TestType::make({{"a"}, {"b"}, {"c"}}).value());

  // Not only contiguous ones.
  std::set<std::string> const sorted{names.begin(), names.end()};
  CHECK(TestType::make(sorted).value() == plain);

  // One node more: made on the spot, kept, and out of another ring.
  auto const more = plain.with({long_name(5)}).value();
  ring_node const kept = more.nodes()[more.index_of(long_name(5))];
  CHECK(kept == ring_node{long_name(5)});
  CHECK(plain.with(kept).value() == more);
  CHECK(TestType::make(names).value().with(kept).value() == more);  // of an rvalue
  CHECK(plain.with(more.nodes()[more.index_of(long_name(5))]).value() == more);
  CHECK(more.without(long_name(5)).value() == plain);
  CHECK(TestType::make({kept, {"b"}}).value().index_of(kept.name) != synod::no_node);
}

TEST_CASE("lists of names and nodes join a ring, in place as well", "[ring][names]") {
  auto ring = synod::hash_ring::make({{"a"}}).value();
  std::vector<std::string> const names{long_name(1), long_name(2)};
  auto const grown = ring.with(names).value();
  CHECK(grown.size() == 3);
  ring = std::move(ring).with(names).value();
  CHECK(ring == grown);
  CHECK(ring.with(names).error() == synod::error{synod::errc::duplicate, "", 0});

  std::list<ring_node> const heavier{{"b", 2.0}, {"c", 2.0}};
  CHECK(ring.with(heavier).value() == ring.with({{"b", 2.0}, {"c", 2.0}}).value());
  CHECK(ring.with({{"b"}, {"c"}}).value() == ring.with({"b", "c"}).value());
  CHECK(synod::hash_ring::make(names).value().with({{"a"}}).value() == ring);

  std::vector<synod::node_id> const numbers{{7}, {3}};
  auto const numbered = synod::numbered_hash_ring::make(numbers).value();
  CHECK(numbered == synod::numbered_hash_ring::make({{{3}}, {{7}}}).value());
  std::vector<synod::numbered_node> zoned;
  for (std::uint64_t i = 0; i < 3; ++i) zoned.push_back({{i}, 1.0, long_name(static_cast<int>(i))});
  auto const in_zones = synod::numbered_hash_ring::make(zoned).value();
  CHECK(in_zones.nodes()[2].zone == long_name(2));
}

TEST_CASE("what is made with something besides the nodes takes lists too", "[ring][names]") {
  std::vector<std::string> const names{long_name(1), long_name(2)};
  CHECK(synod::maglev::make(names, {.slots = 1009}).value().slot_count() == 1009);
  CHECK(synod::envoy_ring::make(names, {.min_ring_size = 64}).value().point_count() == 64);
  CHECK(synod::anchor::make(names, 10).value().capacity() == 10);
  std::vector<synod::ring_point> const tokens{{10, 0}, {20, 1}};
  auto const of_tokens = synod::token_ring::make(names, tokens).value();
  CHECK(of_tokens.owner_of(15) == names[1]);
}

TEST_CASE("a static ring refers to names that last", "[ring][names][static]") {
  using four = synod::static_ring<4, 1000>;
  std::vector<std::string> const names{long_name(1), long_name(2)};
  auto const ring = four::make(names).value();
  CHECK(ring == four::make({{names[1]}, {names[0]}}).value());
  CHECK(ring.nodes()[0].name.data() == names[0].data());
  CHECK(ring.with(listed).value().size() == 4);
  auto const next = ring.with(listed[1]).value();
  CHECK(next.nodes()[0].weight == 2.0);
}

TEST_CASE("a text that is null, as std::getenv gives it, is named", "[ring][names]") {
  using synod::test::violation_of;
  char const* const unset = nullptr;
  auto const ring = synod::hash_ring::make({{"a"}, {"b"}}).value();
  CHECK(violation_of([&] { (void)ring.owner(unset); }) == "ring: the key is null");
  CHECK(violation_of([&] { (void)ring_node{unset}; }) == "ring: the name is null");
}
