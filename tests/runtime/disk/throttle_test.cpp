// SPDX-License-Identifier: BSL-1.0
// How much a leader logs while it sends a full snapshot.
#include <cstdint>

#include "synod/runtime/node/snapshot_throttle.hpp"
#include "tests/support/catch.hpp"

namespace {

constexpr std::uint64_t mib = 1 << 20;

/// Commands offer 50 MiB/s, and the follower takes a 4,000 MiB snapshot in `seconds`, until it
/// stalls at `stalls_after`. Returns the logged MiB after `observed` seconds.
std::uint64_t logged_mib(std::uint64_t seconds, std::uint64_t observed,
                         std::uint64_t stalls_after = 10'000) {
  synod::runtime::snapshot_throttle throttle{256 * mib};
  std::uint64_t logged = 96;
  for (std::uint64_t step = 0; step < 50 * observed; ++step) {
    synod::instant const now = synod::instant{} + synod::milliseconds(20 * step);
    if (step < 50 * stalls_after)
      throttle.on_chunk({{{7}, {1}}, 4000 * mib * step / (50 * seconds), 1, 4000 * mib}, now);
    if (!throttle.holds_while_sending(logged * mib, now)) ++logged;
  }
  return logged;
}

}  // namespace

TEST_CASE("commands use the log's limit over a transfer, and do not exceed it") {
  for (std::uint64_t const seconds : {10U, 200U}) {
    CHECK(logged_mib(seconds, seconds) > 220);
    CHECK(logged_mib(seconds, seconds) < 230);
  }
}

TEST_CASE("commands do not wait for a slow or stalled follower") {
  CHECK(logged_mib(3000, 10) > 400);
  CHECK(logged_mib(100, 30, 20) > 400);
}
