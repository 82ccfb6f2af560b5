// expect: a temporary permit is released immediately: write `if .auto permit = ...\)`
// SPDX-License-Identifier: BSL-1.0
// A backend that is only looked up would have no request under way.
#include "synod/balance.hpp"

int main() {
  auto pool = synod::load_balancer<synod::least_request>::make({{}, {}}).value();
  synod::splitmix64 random{1};
#ifdef SYNOD_VALID
  auto permit = pool.pick({}, random);
  return permit.backend() == 0 ? 0 : 1;
#else
  return pool.pick({}, random).backend() == 0 ? 0 : 1;
#endif
}
