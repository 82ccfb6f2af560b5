// SPDX-License-Identifier: BSL-1.0
// Healthy owners, groups and shared places refer to something that must be kept in a variable.
#include <array>
#include <string_view>

#include "synod/ring.hpp"
#include "synod/ring/owner_groups.hpp"
#include "synod/ring/shared_loads.hpp"

int main() {
  auto const ring = synod::hash_ring::make({"a"}).value();
  auto const loads = synod::shared_loads<synod::hash_ring>::make(ring).value();
  auto const is_up = [](std::string_view) { return true; };
  std::array const keys{1, 2};
#if SLIP == 1
  // expect: store the ring in a variable
  auto const owner = synod::hash_ring{ring}.owner_if("key", is_up);
#elif SLIP == 2
  // expect: store the ring in a variable
  auto const owner = ring.with("b")->owner_if("key", is_up);
#elif SLIP == 3
  // expect: store the ring in a variable
  auto const groups = synod::group_by_owner(ring.with("b").value(), keys);
#elif SLIP == 4
  // expect: name the guard
  auto const node = loads.assign("key").node();
#else
  auto const place = loads.assign("key");
  bool const agree = ring.owner_if("key", is_up) == place.node();
  return agree && synod::group_by_owner(ring, keys).value().size() == 1 ? 0 : 1;
#endif
}
