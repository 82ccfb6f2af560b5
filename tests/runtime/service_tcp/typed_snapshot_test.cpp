// SPDX-License-Identifier: BSL-1.0
// Where a typed machine is saved, and what happens if the system refuses the resources for it.
#include <pthread.h>

#include <atomic>
#include <chrono>
#include <map>
#include <new>

#include "tests/runtime/service_tcp/snapshot_rig.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/without_threads.hpp"

namespace typed_snapshot_test {
namespace {

using synod::test::frozen_table;
using synod::test::snapshot_rig;
using forked_table = synod::test::growing_table<std::map<std::uint64_t, std::uint64_t>>;

int forks() {
  static std::atomic<int> count{0};
  [[maybe_unused]] static int const once = ::pthread_atfork([] { ++count; }, nullptr, nullptr);
  return count;
}
bool reaches(snapshot_rig& rig, std::uint64_t synod::replica_counters::* counter, std::uint64_t n) {
  auto const end = std::chrono::steady_clock::now() + synod::test::hang_guard();
  while (rig.node->counters().*counter < n && std::chrono::steady_clock::now() < end) {
    rig.turn();
    ::usleep(1000);
  }
  return rig.node->counters().*counter >= n;
}
constexpr auto taken = &synod::replica_counters::snapshots_taken;
constexpr auto failed = &synod::replica_counters::snapshots_failed;

TEMPLATE_TEST_CASE("a typed machine that grew suddenly is saved off the loop",
                   "[growth_is_saved_in_place]", frozen_table, forked_table) {
  snapshot_rig rig{TestType{}};
  std::uint64_t const earlier = GENERATE(0U, 1U);
  if (earlier != 0) rig.grow(1);
  int const forks_before = forks();
  rig.grow(30'000);
  for (int i = 0; i < 20; ++i) rig.grow(0);  // half the size of the last snapshot
  rig.turn();
  REQUIRE(rig.node->counters().snapshots_taken == earlier);
  auto const expected = rig.node->machine();
  rig.grow(5);
  REQUIRE(reaches(rig, taken, earlier + 1));
  CHECK(forks() - forks_before == (TestType::snapshot_by_copy ? 0 : 1));
  CHECK(rig.log.snapshot()->bytes == synod::frame_overhead + expected.saved_size());
  CHECK(synod::machine_in(rig.log, *rig.log.snapshot(), expected)->fingerprint() ==
        expected.fingerprint());

  auto const wrapped = synod::machine::sessions<snapshot_rig::erased>::make({}, expected).value();
  CHECK(synod::detail::can_freeze(wrapped) == TestType::snapshot_by_copy);
  CHECK_FALSE(synod::detail::saves_within(wrapped, 1 << 20, true));
}

TEST_CASE("a typed machine of moderate size is saved without a fork") {
  snapshot_rig rig{forked_table{}};
  int const forks_before = forks();
  rig.grow(5'000);
  CHECK(reaches(rig, taken, 1));
  CHECK(forks() == forks_before);
}

struct fragile_map : std::map<std::uint64_t, std::uint64_t> {
  static inline bool is_out_of_memory = false;
  fragile_map() = default;
  fragile_map(fragile_map const& other) : map(other) {
    if (is_out_of_memory) throw std::bad_alloc();
  }
  fragile_map& operator=(fragile_map const&) = default;
};

TEST_CASE("a failed snapshot is counted, and retried without further writes",
          "[failed_snapshots_are_forgotten]") {
  snapshot_rig rig{synod::test::growing_table<fragile_map, true>{}};
  rig.grow(2'000);
  fragile_map::is_out_of_memory = true;
  CHECK(reaches(rig, failed, 1));
  fragile_map::is_out_of_memory = false;
  CHECK(reaches(rig, taken, 1));
  CHECK_FALSE(rig.node->snapshot_needs_retry());
}

#if defined(__GLIBC__)
TEST_CASE("saving and restoring are retried if no thread can start") {
  snapshot_rig leader{frozen_table{}};
  leader.grow(10'000);
  {
    synod::test::without_threads const refused;
    REQUIRE(reaches(leader, failed, 2));
  }
  REQUIRE(reaches(leader, taken, 1));

  snapshot_rig follower{frozen_table{}};
  auto const bytes = synod::snapshot_of(leader.node->machine());
  synod::raft::message chunk;
  chunk.type = synod::raft::message_type::snapshot;
  chunk.term = {9};
  chunk.position = {{50}, {9}};
  chunk.total = chunk.count = static_cast<std::uint32_t>(bytes.size());
  chunk.who = leader.log.snapshot()->who;
  follower.node->receive({2}, chunk, {bytes, 0}, {});
  {
    synod::test::without_threads const refused;
    REQUIRE(reaches(follower, failed, 1));
  }
  CHECK(reaches(follower, &synod::replica_counters::snapshots_installed, 1));
}
#endif

}  // namespace
}  // namespace typed_snapshot_test
