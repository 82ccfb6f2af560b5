// expect: static_ring: a temporary string would dangle, because the ring does not copy it
// SPDX-License-Identifier: BSL-1.0
// A static ring refers to its names: one that is about to vanish is none for it.
#include <string>

#include "synod/ring/static_ring.hpp"

int main() {
  std::string const name = "cache-" + std::to_string(1);
#ifdef SYNOD_VALID
  auto const ring = synod::static_ring<4>::make({{"a"}, {name}});
#else
  auto const ring = synod::static_ring<4>::make({{"a"}, {"cache-" + std::to_string(1)}});
#endif
  return ring ? 0 : 1;
}
