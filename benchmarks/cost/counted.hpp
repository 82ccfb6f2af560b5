// SPDX-License-Identifier: BSL-1.0
// Marks the part of a program that callgrind counts. Outside valgrind it does nothing.
#pragma once

#include <valgrind/callgrind.h>

#include <cstdint>
#include <iostream>

namespace cost {

/// `work` returns its number of operations, which is printed.
void count(auto const& work) {
  CALLGRIND_START_INSTRUMENTATION;
  std::uint64_t const operations = work();
  CALLGRIND_STOP_INSTRUMENTATION;
  std::cout << operations << '\n';
}

}  // namespace cost
