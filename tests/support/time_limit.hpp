// SPDX-License-Identifier: BSL-1.0
// For tests that must finish a step before a real timer expires, and then wait for that timer.
#pragma once

#include <chrono>

#include "tests/support/eventually.hpp"

namespace synod::test {

struct time_limit {
  std::chrono::milliseconds span;
  std::chrono::steady_clock::time_point start = std::chrono::steady_clock::now();

  bool has_passed() const { return std::chrono::steady_clock::now() - start >= span; }
};

/// Calls `attempt(limit)`, which sets its timer to `limit.span`. It returns false if the limit
/// passed too early to check anything, and then runs again with twice the span. The result is false
/// if no span up to `hang_guard()` was enough.
template <class Attempt>
bool with_enough_time(std::chrono::milliseconds first, Attempt const& attempt) {
  for (auto span = first; span <= hang_guard(); span *= 2) {
    if (attempt(time_limit{span})) return true;
  }
  return false;
}

}  // namespace synod::test
