// expect: resilient_caller: specify which results are failures
// SPDX-License-Identifier: BSL-1.0
// Whether 0 is a success or a failure, only the program knows.
#include "synod/resilient_caller.hpp"

int main() {
  synod::resilient_caller service{synod::seconds(1)};
#ifdef SYNOD_VALID
  return service.call([] { return 0; }, [](int status) { return status != 0; });
#else
  return service.call([] { return 0; });
#endif
}
