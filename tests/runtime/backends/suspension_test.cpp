// SPDX-License-Identifier: BSL-1.0
// A suspended host, on which only CLOCK_BOOTTIME advances. This file replaces `clock_gettime` in
// the whole program, so later tests also run with two clocks that differ.
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <ctime>
#include <string>

#include "tests/runtime/backends/engine.hpp"
#include "tests/support/catch.hpp"

namespace suspension_test {
std::atomic<int> suspended_seconds{0};
}

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  auto const outcome = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (outcome == 0 && clock == CLOCK_BOOTTIME) time->tv_sec += suspension_test::suspended_seconds;
  return outcome;
}

TEST_CASE("a lock expires while its host is suspended", "[suspension_stops_leases]") {
  std::string const name = GENERATE("synod", "etcd", "redis");
  CAPTURE(name);
  synod::test::engine const server = synod::test::start_engine(name);
  synod::test::engine_client const client = server.connect();
  auto const guard =
      synod::coordination::mutex{client.locks, "job", {.ttl = synod::seconds(60)}}.lock().value();
  REQUIRE(guard.is_held());
  suspension_test::suspended_seconds += 60;
  CHECK(!guard.is_held());
  // Timers still run.
  CHECK(synod::coordination::counter{client.counters, "hits"}.add().done());
}
