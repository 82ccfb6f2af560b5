// SPDX-License-Identifier: BSL-1.0
// Waits for what another thread brings about.
#pragma once

#include <chrono>
#include <thread>

namespace synod::test {

/// Whether it becomes true within ten seconds.
template <class Holds>
bool eventually(Holds const& holds) {
  for (int i = 0; i < 2000; ++i) {
    if (holds()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
  }
  return false;
}

}  // namespace synod::test
