// SPDX-License-Identifier: BSL-1.0
// A cache client's operations, for docs/rings.md and docs/placements.md.
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/owner_groups.hpp"
#include "synod/ring/shared_loads.hpp"

int main() {
  auto const before = synod::hash_ring::make({"cache-1", "cache-2", "cache-3"}).value();

  // begin with_only
  std::vector<synod::ring_node> const discovered{{"cache-1"}, {"cache-2", 2.0}, {"cache-4"}};
  auto const ring = before.with_only(discovered).value();  // cache-3 leaves, cache-4 joins
  // end with_only

  // begin owner_if
  auto const is_healthy = [](std::string_view node) { return node != "cache-2"; };
  std::optional<std::string_view> const target = ring.owner_if("user:42", is_healthy);
  // end owner_if
  if (!target || !is_healthy(*target)) return 1;

  // begin groups
  std::vector<std::string> const keys{"user:1", "user:2", "user:3", "user:4"};
  for (auto const [node, positions] : synod::group_by_owner(ring, keys, is_healthy).value()) {
    std::cout << node << ": MGET";
    for (std::size_t const i : positions) std::cout << ' ' << keys[i];
    std::cout << '\n';
  }
  // end groups

  // begin replica_sets
  std::vector<std::uint32_t> sets(2 * keys.size());  // two indices for each key
  synod::replica_sets(ring, keys, {2, synod::spread::nodes}, sets);
  // end replica_sets
  if (sets[2] != ring.owner_index(keys[1])) return 1;

  // begin shared_loads
  auto const loads = synod::shared_loads<synod::hash_ring>::make(ring).value();

  // In any thread:
  if (auto const place = loads.assign("user:42")) {
    std::cout << "to " << place.node() << '\n';
  }  // released here
  // end shared_loads
  return loads.items() == 0 ? 0 : 1;
}
