// expect: a temporary permit is released immediately: write `if .auto permit = ...\)`
// SPDX-License-Identifier: BSL-1.0
// A bulkhead that is asked in passing would let any number of calls through.
#include "synod/resilience.hpp"

int main() {
  synod::bulkhead reports{5};
#ifdef SYNOD_VALID
  if (auto permit = reports.admit()) return 0;
#else
  if (reports.admit()) return 0;
#endif
}
