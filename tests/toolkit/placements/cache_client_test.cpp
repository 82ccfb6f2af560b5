// SPDX-License-Identifier: BSL-1.0
// A cache client's daily operations on every placement, with names and with the user's nodes.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/ring/batch.hpp"
#include "synod/ring/owner_groups.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/shared_loads.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/placements/every_placement.hpp"

// NOLINTBEGIN(bugprone-chained-comparison, bugprone-unchecked-optional-access)
namespace {

using namespace synod;
using test::cache_server;

std::string name_of(std::string_view name) { return std::string{name}; }
std::string name_of(cache_server const& server) { return server.name; }

std::vector<std::string> some_keys() {
  std::vector<std::string> keys;
  while (keys.size() < 300) keys.push_back(std::to_string(mix64(keys.size())));
  return keys;
}

void holds(bool fact, char const* what) {
  INFO(what);
  CHECK(fact);
}

void names(named_error const& wrong, errc code, std::uint64_t place, char const* name) {
  INFO(to_text(wrong));
  CHECK(wrong == error{code, "", place});
  CHECK(wrong.name == name);
}

/// `Ring` is a placement or its typed ring, and `Node` is what it is made of.
template <class Ring, class Node, class Row>
struct client {
  using list = std::vector<Node>;

  Row row;
  list first{{"a", 1, "east"}, {"b", 1, "east"}, {"c", 1, "west"}, {"d", 1, "west"}, {"e", 1, {}}};
  Ring ring = Ring::make(first).value();
  std::vector<std::string> keys = some_keys();

  void sets_the_full_list() const {
    holds(ring.with_only(first).value() == ring, "the same list changes nothing");

    list const next{{"g", 1, {}},     {"a", 1, "north"}, {"c", 1, "west"},
                    {"f", 1, "east"}, {"d", 1, {}},      {"h", 1, {}}};
    Ring const after = ring.with_only(next).value();
    holds(after.size() == next.size(), "nodes leave and join");
    for (Node const& each : next) {
      holds(detail::untyped(after).nodes()[after.index_of(each.name)].zone == each.zone, "zones");
    }
    if (row.is_stateless) holds(after == Ring::make(next).value(), "no history");
    for (std::string const& key : keys) {
      std::string const from = name_of(ring.owner(key));
      std::string const to = name_of(after.owner(key));
      bool const is_needless = from != to && from != "b" && from != "e" && to < "f";
      if (row.moves_minimally) holds(!is_needless, "no key moves between remaining nodes");
    }

    list const others{{"x", 1, {}}, {"y", 1, {}}};
    holds(ring.with_only(others).value() == Ring::make(others).value(), "no node remains");
    holds(ring.with_only(list{}).error().code == errc::empty, "an empty list is an error");
    Ring const none = ring.with_only(list{}, allow_empty).value();
    holds(none.empty() && none.with_only(first).value() == ring, "unless it is allowed");

    list heavier = first;
    heavier[2].weight = 2;
    auto const weighted = ring.with_only(heavier);
    if (!row.has_weights) return names(weighted.error(), errc::bad_input, 2, "c");
    holds(detail::untyped(*weighted).nodes()[2].weight == 2, "weights");
  }

  void skips_unhealthy_nodes() const {
    std::set<std::string> heirs;
    for (std::string const& key : keys) {
      std::vector<std::string> order;
      for (auto const& each : ring.replicas(key, 5)) order.push_back(name_of(each));
      for (std::string_view const up : {"abcde", "bcde", "be", "d"}) {
        auto const is_up = [&](auto const& node) { return up.find(name_of(node)) != up.npos; };
        std::string const found = name_of(*ring.owner_if(key, is_up));
        holds(found == *std::ranges::find_if(order, is_up), "the first healthy replica");
        if (order[0] == "a" && up == "bcde") heirs.insert(found);
      }
    }
    holds(heirs.size() == 4, "an unhealthy node's keys spread over the others");

    std::size_t calls = 0;
    holds(!ring.owner_if("key", [&](auto const&) { return ++calls == 0; }), "none is healthy");
    holds(calls <= 2 * ring.size() + 1, "which takes time in the number of nodes, not points");
    Ring const none{};
    holds(!none.owner_if("key", [](auto const&) { return true; }), "no nodes");
  }

  void groups_a_batch() const {
    auto const is_up = [](auto const& node) { return name_of(node) != "b"; };
    std::map<std::string, std::vector<std::size_t>> by_owner;
    std::map<std::string, std::vector<std::size_t>> by_healthy;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      by_owner[name_of(ring.owner(keys[i]))].push_back(i);
      by_healthy[name_of(*ring.owner_if(keys[i], is_up))].push_back(i);
    }
    auto const as_map = [](owner_groups<Ring> const& groups) {
      decltype(by_owner) all;
      for (auto const [node, positions] : groups)
        all[name_of(node)].assign(positions.begin(), positions.end());
      return all;
    };
    holds(as_map(group_by_owner(ring, keys).value()) == by_owner, "by owner");
    holds(as_map(group_by_owner(ring, keys, is_up).value()) == by_healthy, "by healthy owner");
    auto const is_never_up = [](auto const&) { return false; };
    holds(group_by_owner(ring, keys, is_never_up).error().code == errc::empty, "none is healthy");
  }

  void finds_replicas_in_a_batch() const {
    replication const rule{4, spread::zones};  // there are three zones
    std::vector<std::uint32_t> expected;
    for (std::string const& key : keys) {
      for (auto const& each : ring.replicas(key, rule))
        expected.push_back(ring.index_of(name_of(each)));
      expected.push_back(no_node);
    }
    expected.push_back(7);
    std::vector<std::uint32_t> found(expected.size(), 7);
    replica_sets(ring, keys, rule, found);
    holds(found == expected, "replica sets");
  }

  void bounds_loads() const {
    auto const loads = shared_loads<Ring>::make(ring).value();
    auto alone = bounded_loads<Ring>::make(ring).value();
    std::vector<typename shared_loads<Ring>::place> places;
    for (int i = 0; i < 40; ++i) {
      places.push_back(loads.assign("hot"));
      holds(name_of(places.back().node()) == alone.node_of(alone.assign("hot")), "the same node");
    }
    holds(loads.items() == 40 && loads.items_on(name_of(ring.owner("hot"))) == 10, "the bound");
    places.clear();
    holds(loads.items() == 0, "places release themselves");
  }

  void names_the_node_in_errors() const {
    list const twice{{"x", 1, {}}, {"a", 1, {}}, {"x", 1, {}}};
    list const weightless{{"x", 1, {}}, {"y", 0, {}}};
    list const huge{{"y", 1, {}}, {"x", 1e300, {}}};
    names(Ring::make(twice).error(), errc::duplicate, 2, "x");
    names(Ring::make(weightless).error(), errc::bad_input, 1, "y");
    names(ring.with_only(twice).error(), errc::duplicate, 2, "x");
    names(ring.with_only(weightless).error(), errc::bad_input, 1, "y");
    names(ring.with(weightless).error(), errc::bad_input, 1, "y");
    names(ring.with(first[1]).error(), errc::duplicate, 0, "b");
    names(ring.without("z").error(), errc::unknown, 0, "z");
    names(ring.without({"e", "z"}).error(), errc::unknown, 1, "z");
    names(ring.without({"e", "d", "c", "b", "a"}).error(), errc::empty, 4, "a");
    if (auto const made = Ring::make(huge); !made) holds(made.error().name == "x", "too heavy");
    if constexpr (weighted_placement<Ring>) {
      names(ring.reweighted("z", 2).error(), errc::unknown, 0, "z");
      names(ring.reweighted("c", -1).error(), errc::bad_input, 0, "c");
    }
  }

  void run() const {
    sets_the_full_list();
    skips_unhealthy_nodes();
    groups_a_batch();
    finds_replicas_in_a_batch();
    bounds_loads();
    names_the_node_in_errors();
  }
};

template <class Row>
void replaces_a_typed_node(Row row) {
  using ring_type = test::typed<typename Row::type>;
  std::string const zone(40, 'z');  // on the heap, so that a sanitizer sees it dangle
  ring_type ring = ring_type::make({{"a", 1, zone}, {"b", 1, zone}, {"c"}}).value();
  std::string const owner = ring.owner("key").name;
  cache_server const* const kept = ring.find("b");

  ring = ring.replaced({"a", 1, "west"}).value();
  holds(ring.placement().zone_count() == 3 && ring.find("a")->zone == "west", "another zone");
  holds(ring.owner("key").name == owner, "a zone moves no key");
  ring = ring.with_only({{"a", 1, "east"}, {"b", 1, zone}}).value();
  holds(ring.find("b") == kept && ring.placement().nodes()[1].zone == zone, "an equal node stays");
  holds(ring.find("a")->zone == "east", "a changed node is replaced");

  names(ring.replaced({"z"}).error(), errc::unknown, 0, "z");
  for (char const* const where : {"east", "south"}) {
    auto const heavier = ring.replaced({"a", 2, where});
    if (row.has_weights) {
      holds(heavier->placement().nodes()[0] == ring_node_view{"a", 2, where}, "another weight");
    } else {
      names(heavier.error(), errc::bad_input, 0, "a");
    }
  }
}

std::vector<node_id> numbers_to(std::uint64_t count) {
  std::vector<node_id> all;
  while (all.size() < count) all.push_back({all.size() + 1});
  return all;
}

}  // namespace

TEST_CASE("every placement serves a cache client, typed or not", "[ring]") {
  test::for_each_placement([]<class Row>(Row row) {
    using untyped = typename Row::type;
    client<untyped, ring_node_view, Row>{row}.run();
    client<test::typed<untyped>, cache_server, Row>{row}.run();
    replaces_a_typed_node(row);
  });
}

TEST_CASE("with_only takes the lists that make takes, and keeps the options", "[ring]") {
  auto const ring = hash_ring::make({"a", "b"}, {.points_per_node = 7}).value();
  auto const next = hash_ring::make({"b", "c"}, {.points_per_node = 7}).value();
  CHECK(ring.with_only({"b", "c"}).value() == next);
  CHECK(ring.with_only({{"c", 1}, {"b"}}).value() == next);
  CHECK(ring.with_only(std::set<std::string>{"b", "c"}).value() == next);
  CHECK(ring.with_only(next.nodes()).value() == next);
  CHECK(ring.with_only({"b"}).value().size() == 1);
  CHECK(ring.with_only({}, allow_empty).value().with_only({"b", "c"}).value() == next);
  names(ring.with_only({"a", "a"}).error(), errc::duplicate, 1, "a");

  auto const numbered = numbered_hash_ring::make({7, 8}).value();
  CHECK(numbered.with_only({8, 9}).value() == numbered_hash_ring::make({8, 9}).value());
  CHECK(to_text(numbered.with_only({8, 8}).error()) == "ring: duplicate node name (1): '8'");

  CHECK(maglev::make({"a"}, {.slots = 7})->with_only({"b"}).value().slot_count() == 7);
  auto const anchored = anchor::make({"a", "b"}, 3).value();
  CHECK(anchored.with_only({"x", "y", "z"}).value().capacity() == 3);
  names(anchored.with_only({"a", "x", "y", "z"}).error(), errc::too_large, 3, "z");

  static constexpr auto fixed = static_ring<2>::make({{"a"}}).value();
  static_assert(fixed.with_only({{"b"}}).value().size() == 1);
  static_assert(fixed.owner_if("key", [](std::string_view) { return true; }) == "a");
}

TEST_CASE("with_only gives a new node the bucket of one that leaves", "[ring]") {
  auto const buckets = jump::make({"a", "b", "c", "d"}).value();
  CHECK(buckets.with_only({"d", "c", "b", "a"}).value() == buckets);
  CHECK(buckets.with_only({"c", "x", "a"}).value() == jump::make({"a", "x", "c"}).value());
  names(buckets.with_only({"a", "c", "d"}).error(), errc::bad_input, 1, "b");
  names(buckets.with_only({"x", "d", "c"}).error(), errc::bad_input, 1, "b");

  auto const anchored = anchor::make({"a", "b", "c", "d"}).value();
  CHECK(anchored.with_only({"d", "x", "c", "a"}).value() ==
        anchor::make({"a", "x", "c", "d"}).value());
}

TEST_CASE("with_only equals single changes where history matters", "[ring]") {
  auto const try_lists = [](auto ring) {
    splitmix64 random{98};
    for (int round = 0; round < 40; ++round) {
      std::vector<node_id> listed{{1}};
      for (std::uint64_t id = 12; id > 1; --id) {
        if (random.below(2) == 0) listed.push_back({id});
      }
      auto stepwise = ring;
      for (std::size_t i = ring.size(); i-- > 0;) {
        node_id const name = ring.nodes()[i].name;
        if (std::ranges::count(listed, name) == 0) stepwise = stepwise.without(name).value();
      }
      for (node_id const name : listed) {
        if (ring.index_of(name) == no_node) stepwise = stepwise.with({name}).value();
      }
      ring = ring.with_only(listed).value();
      REQUIRE(ring == stepwise);
      REQUIRE(ring.with_only(listed).value() == ring);
    }
  };
  try_lists(numbered_anchor::make({1, 2, 3}).value());
  try_lists(numbered_anchor::make({1, 2, 3}, 12).value());
  try_lists(numbered_token_ring::make({1, 2, 3}).value());
}

TEST_CASE("a typed ring of names keeps the weights that it was loaded with", "[ring]") {
  using named = typed_ring<cache_server, &cache_server::name>;
  auto const saved = hash_ring::make({{"a", 2, "east"}, {"b"}}).value();
  std::vector<cache_server> const servers{{"a"}, {"b"}};
  auto const ring = load_ring<named>(save_ring(saved), servers).value();
  CHECK(ring.with_only({{"a", 5}, {"b"}}).value().placement() == saved);
}

TEST_CASE("owner_if equals removing the unhealthy nodes", "[ring]") {
  auto const compare = []<class P>(P const& ring) {
    auto const is_up = [](node_id node) { return node.value % 17 == 0; };
    std::vector<typename P::node> healthy;
    for (auto const& each : ring.nodes()) {
      if (is_up(each.name)) healthy.push_back(each);
    }
    P const rest = ring.with_only(healthy).value();
    for (int key = 0; key < 300; ++key) REQUIRE(ring.owner_if(key, is_up) == rest.owner(key));
  };
  compare(numbered_hash_ring::make(numbers_to(60)).value());
  compare(numbered_rendezvous::make(numbers_to(60)).value());
  compare(numbered_rendezvous::make(numbers_to(60))->reweighted(node_id{34}, 3).value());
}

TEST_CASE("groups are ordered by node, however many nodes there are", "[ring]") {
  std::list<int> keys;
  while (keys.size() < 500) keys.push_back(static_cast<int>(keys.size()));
  for (std::uint64_t const count : {1U, 64U, 65U, 5000U}) {
    auto const ring = numbered_jump_back::make(numbers_to(count)).value();
    node_id previous;
    std::size_t total = 0;
    for (auto const [node, positions] : group_by_owner(ring, keys).value()) {
      REQUIRE(std::exchange(previous, node) < node);
      REQUIRE(std::ranges::is_sorted(positions));
      for (std::size_t const key : positions) REQUIRE(ring.owner(key) == node);
      total += positions.size();
    }
    CHECK(total == keys.size());
  }
  hash_ring const none;
  CHECK(group_by_owner(none, keys).error().code == errc::empty);
  CHECK(group_by_owner(none, std::vector<int>{}).value().empty());
}

TEST_CASE("a shared place keeps its node through changes, and is released once", "[ring]") {
  using ring_type = test::typed<hash_ring>;
  using loads_type = shared_loads<ring_type>;
  std::optional loads{loads_type::make(ring_type::make({{"a"}}).value()).value()};
  auto on_a = loads->assign("key");
  REQUIRE(loads->change(ring_type::make({{"b"}}).value()).code == errc::ok);
  CHECK(on_a.node().name == "a");
  CHECK(loads->items_on("a") == 0);

  auto on_b = loads->assign("key");
  auto moved = loads->assign("key");
  moved = std::move(on_b);
  CHECK(loads->items() == 1);
  on_a.release();
  CHECK((!on_a && loads->items_on("b") == 1));

  CHECK(!loads->set_open("a", false));
  CHECK(loads->set_open("b", false));
  auto const nowhere = loads->assign("key");
  CHECK(!nowhere);
  CHECK(loads->placement().size() == 1);
  loads.reset();
  CHECK(moved.node().name == "b");
}
// NOLINTEND(bugprone-chained-comparison, bugprone-unchecked-optional-access)
