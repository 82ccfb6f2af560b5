// SPDX-License-Identifier: BSL-1.0
#include "synod/base/detail/backoff.hpp"

#include <cstdint>

#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;

TEST_CASE("backoff: pauses double up to the longest, and never overflow") {
  constexpr synod::detail::backoff pauses{milliseconds(10), milliseconds(45)};
  duration pause;
  std::uint64_t number = 0;
  for (std::uint64_t const expected : {10U, 20U, 40U, 45U, 45U}) {
    pause = pauses.after(pause);
    CHECK(pause == milliseconds(expected));
    CHECK(pauses.at(number++) == pause);
  }
  CHECK(pauses.after({std::uint64_t{1} << 63}) == pauses.longest);
  CHECK(pauses.at(63) == pauses.longest);
  CHECK(pauses.at(64) == pauses.longest);
}
// NOLINTEND(bugprone-chained-comparison)
