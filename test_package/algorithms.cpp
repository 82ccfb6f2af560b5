// SPDX-License-Identifier: BSL-1.0
// A ring and a tally, which need only xxHash.
#include <cstdio>

#include "synod/quorum.hpp"
#include "synod/ring.hpp"

int main() {
  auto const ring = synod::hash_ring::make({{"a"}, {"b", 2.0}, {"c"}}).value();
  synod::tally votes{3};
  votes.vote(0, true);
  if (ring.owner("user:42") != "a" || votes.vote(2, true) != synod::verdict::won) return 1;
  std::puts("the ring and the tally work");
}
