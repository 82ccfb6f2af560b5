// SPDX-License-Identifier: BSL-1.0
// Fails each allocation of each operation of each placement in turn. This module replaces the
// global allocation functions, so it has a program of its own.
#include <concepts>
#include <cstddef>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "synod/ring/owner_groups.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/shared_loads.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/granted_allocations.hpp"
#include "tests/toolkit/placements/every_placement.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;
using test::cache_server;

errc code_of(error const& outcome) { return outcome.code; }
template <class T>
errc code_of(result<T> const& outcome) {
  return outcome.error().code;
}

/// Repeats `operation`, with a later allocation failing each time, until none fails. Each failure
/// must be reported, leak nothing and leave `is_intact` true.
void sweep(char const* name, auto operation, auto is_intact, bool may_throw = false) {
  INFO(name);
  for (std::size_t failing = 1;; ++failing) {
    std::size_t const held = test::alive;
    errc code = errc::exhausted;
    bool has_thrown = false;
    test::single_failure_in = failing;
    try {
      code = code_of(operation());
    } catch (std::bad_alloc const&) {
      has_thrown = true;
    }
    bool const has_failed = std::exchange(test::single_failure_in, 0) == 0;
    bool const has_leaked = test::alive != held;
    CAPTURE(failing);
    REQUIRE(code == (has_failed ? errc::exhausted : errc::ok));
    if (!has_failed) return;
    REQUIRE(!has_leaked);
    REQUIRE((may_throw || !has_thrown));
    REQUIRE(is_intact());
  }
}

/// Maglev's default table would take most of the time.
template <class Ring>
result<Ring> small(auto const& nodes) {
  if constexpr (std::same_as<detail::untyped_t<Ring>, maglev>) {
    return Ring::make(nodes, maglev_options{.slots = 101});
  } else {
    return Ring::make(nodes);
  }
}

template <class Ring, class Node>
void sweep_operations(bool has_weights) {
  constexpr bool is_typed = detail::typed_placement<Ring>;
  using list = std::vector<Node>;
  list const first{{"a", 1, "east"}, {"b", 1, "east"}, {"c", 1, "west"}};
  list const more{{"x", 1, "west"}, {"y", 1, {}}};
  list const next{{"a", has_weights ? 2.0 : 1.0, "west"}, {"x", 1, {}}, {"c", 1, "west"}};
  std::vector<std::string> const keys{"1", "2", "3"};
  Ring const ring = small<Ring>(first).value();
  Ring const other = ring.with_only(next).value();
  auto const saved = save_ring(ring);
  auto const saved_shrunk = save_ring(ring.without({"c", "b"}).value());
  Ring const same = small<Ring>(first).value();
  auto const is_intact = [&] { return ring == same && ring.owner("1") == same.owner("1"); };
  auto const each = [&](char const* name, auto operation) {
    sweep(name, operation, is_intact, is_typed);
  };

  each("make", [&] { return small<Ring>(next); });
  each("with one", [&] { return ring.with(more[0]); });
  each("with several", [&] { return ring.with(more); });
  each("without one", [&] { return ring.without("c"); });
  each("without several", [&] { return ring.without({"c", "b"}); });
  each("with_only", [&] { return ring.with_only(next); });
  each("with_only, unchanged", [&] { return ring.with_only(first); });
  each("with_only, all new", [&] { return ring.with_only(more); });
  each("group_by_owner", [&] { return group_by_owner(ring, keys); });
  each("shared_loads", [&] { return shared_loads<Ring>::make(ring); });
  if constexpr (is_typed) {
    each("replaced", [&] { return ring.replaced(next[0]); });
  } else {
    if constexpr (weighted_placement<Ring>) {
      if (has_weights) each("heavier", [&] { return ring.reweighted("b", 2); });
      each("lighter", [&] { return other.reweighted("a", 1); });
    }
    if constexpr (interval_placement<Ring>)
      each("totals", [&] { return totals(plan(ring, other)); });
  }
  if constexpr (!requires { typename detail::untyped_t<Ring>::given_node; }) {
    for (auto const* const bytes : {&saved, &saved_shrunk}) {
      auto const load = [&] {
        if constexpr (is_typed) {
          return load_ring<Ring>(*bytes, first);
        } else {
          return load_ring<Ring>(*bytes);
        }
      };
      sweep("load_ring", load, is_intact, true);
    }
  }

  auto const loads = shared_loads<Ring>::make(ring).value();
  auto const place = loads.assign("key");
  sweep(
      "change", [&] { return loads.change(other); },
      [&] { return loads.placement() == ring && loads.items() == 1; });
}

}  // namespace

TEST_CASE("every placement survives the failure of any allocation") {
  test::for_each_placement([]<class Row>(Row row) {
    sweep_operations<typename Row::type, ring_node_view>(row.has_weights);
    sweep_operations<test::typed<typename Row::type>, cache_server>(row.has_weights);
  });
}

TEST_CASE("a ring that changes in place survives the failure of any allocation") {
  std::vector<std::string> names;
  while (names.size() < 120) names.push_back("node-" + std::to_string(names.size()));
  auto const same = hash_ring::make(names).value();
  auto const in_place = [&](char const* name, auto change) {
    auto ring = hash_ring::make(names).value();
    auto const is_intact = [&] { return ring == same && plan(ring, same).share() == ring_share{}; };
    sweep(name, [&] { return change(ring); }, is_intact);
    sweep(name, [&] { return change(std::move(ring)); }, is_intact);
  };
  in_place("small", []<class R>(R&& ring) { return std::forward<R>(ring).with({"x"}); });
  in_place("merged", []<class R>(R&& ring) { return std::forward<R>(ring).with({"x", 10.0}); });
  in_place("rebuilt", []<class R>(R&& ring) { return std::forward<R>(ring).with({"x", 50.0}); });
  in_place("without", []<class R>(R&& ring) { return std::forward<R>(ring).without("node-7"); });
}

TEST_CASE("operations of single algorithms survive the failure of any allocation") {
  auto const tokens = token_ring::make({"a", "b"}).value();
  auto const same = token_ring::make({"a", "b"}).value();
  auto const is_intact = [&] { return tokens == same; };
  std::vector<ring_node_view> const changes{{"a", 2}, {"c"}};
  sweep("updated", [&] { return tokens.updated(changes); }, is_intact);

  auto const saved = save_ring(anchor::make({"a", "b", "c"}, 5)->without("a").value());
  sweep("an anchor's history", [&] { return load_ring<anchor>(saved); }, is_intact, true);
}
// NOLINTEND(bugprone-chained-comparison)
