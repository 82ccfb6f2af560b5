// SPDX-License-Identifier: BSL-1.0
// Waits for what another thread brings about.
#pragma once

#include <chrono>
#include <thread>

#include "tests/mutants/mutant.hpp"

namespace synod::test {

/// The timeout of anything that is expected to succeed. Only a hang reaches it, even on a busy
/// host. Many mutants are detected by a hang, so it is shorter for them.
inline std::chrono::seconds hang_guard() {
#if defined(SYNOD_MUTANTS)
  if (mutant::chosen != 0) return std::chrono::seconds(10);
#endif
  return std::chrono::seconds(60);
}

/// Whether it becomes true within `hang_guard()`.
template <class Holds>
bool eventually(Holds const& holds) {
  auto const end = std::chrono::steady_clock::now() + hang_guard();
  while (std::chrono::steady_clock::now() < end) {
    if (holds()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return holds();
}

}  // namespace synod::test
