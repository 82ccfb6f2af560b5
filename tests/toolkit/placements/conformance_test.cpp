// SPDX-License-Identifier: BSL-1.0
// Every placement, with names and with the user's nodes, through every function that takes one.
#include <algorithm>
#include <cstdint>
#include <numeric>
#include <string>
#include <vector>

#include "synod/balance/hash_balancer.hpp"
#include "synod/ring.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/movement.hpp"
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"
#include "synod/ring/typed_plan.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;

struct cache {
  std::string host;
};

void holds(bool fact, char const* what) {
  INFO(what);
  CHECK(fact);
}

/// Returns what a typed ring and its placement must have in common.
template <class P, class Node>
std::string conform() {
  std::vector<Node> const first{{"a"}, {"b"}};
  std::vector<Node> const more{{"c"}, {"d"}};
  std::vector<std::string> keys;
  while (keys.size() < 100) keys.push_back(std::to_string(mix64(keys.size())));
  P const two = P::make(first).value();
  P const four = two.with(more).value();
  std::string seen =
      to_text(four) + to_text(four.replicas("key", 5)) + std::to_string(ring_checksum(four));

  holds(four == two.with(more[0]).value().with(more[1]).value() && four != two, "adding several");
  holds(four.without({"d", "c"}).value().size() == 2, "removing several");
  holds(two.with(first).error().code == errc::duplicate, "adding none of several");
  holds(two.without({"b", "a"}).error().code == errc::empty, "the last node stays");
  P const none = two.without({"b", "a"}, allow_empty).value();
  holds(none.empty() && none.owner_index("key") == no_node, "removing the last node");
  holds(none.with(first).value() == two, "filling an emptied ring");

  std::vector<std::uint32_t> batch(keys.size());
  owners(four, keys, batch);
  auto loads = bounded_loads<P>::make(four).value();
  std::uint64_t moved = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    holds(batch[i] == four.owner_index(keys[i]), "batched lookups");
    moved += batch[i] != two.owner_index(keys[i]) ? 1U : 0U;
    seen += loads.node_of(loads.assign("hot"));
  }
  holds(loads.items() == 100 && loads.items_on(four.owner_index("hot")) < 40, "bounded loads");
  holds(moved != 0 && movement_of_keys(two, four, keys).moved == moved, "movement");
  auto balancer = hash_balancer<P>::make(four).value();
  auto const permit = balancer.pick(keys[0]);
  holds(permit.backend() == batch[0], "load balancing");

  using names = detail::untyped_t<P>;
  if constexpr (interval_placement<names>) {
    auto const sums = totals(plan(P{two}, two.with(more).value())).value();  // outlives the rings
    holds(sums.nodes().back().name == "d" && sums.share().fraction() > 0.3, "totals");
    seen += to_text(sums) + to_text(totals(copies(P{two}, P{four}, 2, spread::nodes)).value());
  }
  if constexpr (requires { typename names::given_node; }) {
    holds(load_ring<hash_ring>(save_ring(four)).value().size() == 4, "loading a static ring");
  } else if constexpr (placement<P>) {
    holds(load_ring<P>(save_ring(four)).value() == four, "loading");
    holds(load_ring<P>(save_ring(none)).value() == none, "loading an empty ring");
  } else {
    holds(load_ring<P>(save_ring(two), first).value() == two, "loading with nodes");
    holds(load_ring<P>(save_ring(four), first).error().code == errc::unknown, "a missing node");
  }
  return seen;
}

template <class P>
void conform_typed_or_not() {
  std::string const typed = conform<typed_ring<cache, &cache::host, P>, cache>();
  CHECK(typed == conform<P, ring_node_view>());
}

}  // namespace

TEST_CASE("every placement works with every function, typed or not", "[ring]") {
  SECTION("hash") { conform_typed_or_not<hash_ring>(); }
  SECTION("static") { conform_typed_or_not<static_ring<4>>(); }
  SECTION("thinned") { conform_typed_or_not<thinned_ring>(); }
  SECTION("token") { conform_typed_or_not<token_ring>(); }
  SECTION("jump") { conform_typed_or_not<jump>(); }
  SECTION("jump back") { conform_typed_or_not<jump_back>(); }
  SECTION("anchor") { conform_typed_or_not<anchor>(); }
  SECTION("rendezvous") { conform_typed_or_not<rendezvous>(); }
  SECTION("maglev") { conform_typed_or_not<maglev>(); }
  SECTION("ketama") { conform_typed_or_not<ketama_ring<ketama::libmemcached>>(); }
  SECTION("twemproxy") { conform_typed_or_not<twemproxy_ring<>>(); }
  SECTION("nginx") { conform_typed_or_not<nginx_ring>(); }
  SECTION("envoy") { conform_typed_or_not<envoy_ring>(); }
}
// NOLINTEND(bugprone-chained-comparison)
