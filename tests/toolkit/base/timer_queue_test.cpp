// SPDX-License-Identifier: BSL-1.0
#include "synod/base/detail/timer_queue.hpp"

#include <memory>

#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;

TEST_CASE("timer_queue: by deadline, then by number, and each key once") {
  synod::detail::timer_queue<int> timers;
  for (int round = 0; round < 2; ++round) {  // the second reuses memory
    timers.add({{7}, 2}, 3);
    timers.add({{7}, 1}, 2);
    timers.add({{7}, 1}, -1);
    timers.add({{5}, 9}, 1);
    timers.add({{6}, 0}, 8);
    CHECK(timers.remove({{6}, 0}) == 8);
    CHECK(timers.remove({{6}, 0}) == 0);
    CHECK(!timers.has_due({4}));
    CHECK(timers.has_due({5}));
    for (int const expected : {1, 2, 3}) CHECK(timers.pop() == expected);
    CHECK(!timers.next_deadline());
  }
}

TEST_CASE("timer_queue: the memory of a removed timer holds no value") {
  auto const value = std::make_shared<int>();
  synod::detail::timer_queue<std::shared_ptr<int>> timers;
  timers.add({}, value);
  timers.pop();
  CHECK(value.use_count() == 1);
}
// NOLINTEND(bugprone-chained-comparison)
