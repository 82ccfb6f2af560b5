// SPDX-License-Identifier: BSL-1.0
// The snippets of docs/rings.md.
#include <cstdint>
#include <iostream>
#include <string>
#include <tuple>
#include <vector>

#include "synod/ring/maglev.hpp"
#include "synod/ring/typed_plan.hpp"

// begin types
struct server {
  std::string host;
  std::uint16_t port = 0;
  double capacity = 1;
  std::string rack;
};
struct order_key {
  std::string tenant;
  std::uint64_t number = 0;
};
// end types

// begin describe
inline synod::ring_node describe(server const& one) {
  return {one.host + ':' + std::to_string(one.port), one.capacity, one.rack};
}
using weighted_ring = synod::typed_ring<server, describe>;
using fast_ring = synod::typed_ring<server, describe, synod::maglev>;
// end describe

int main() {
  // begin owner
  std::vector<server> const servers{{"db1", 5432, 1, "east"}, {"db2", 5432, 2, "west"}};
  auto const ring = synod::typed_ring<server, &server::host>::make(servers).value();
  server const& owner = ring.owner(order_key{"acme", 42});
  std::cout << owner.host << ':' << owner.port << '\n';
  for (server const& each : ring.replicas("user:42", 2)) std::cout << each.rack << '\n';
  // end owner
  if (&owner != &ring.owner(std::tuple{"acme", 42}) || !fast_ring::make(servers)) return 1;

  // begin plan
  auto const before = weighted_ring::make(servers).value();
  auto const after = before.with({"db3", 5432, 1, "west"}).value();
  for (auto const [interval, from, to] : plan(before, after)) {
    if (&to != after.find("db3:5432") || from.host == "db3") return 1;
  }
  // end plan
}
