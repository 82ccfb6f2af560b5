// SPDX-License-Identifier: BSL-1.0
// A state machine for tests that need any. Each further type costs seconds of compilation.
#pragma once

#include <cstdint>
#include <string>

#include "synod/machine/calls.hpp"

namespace synod::test::counting {

struct add {
  std::uint64_t amount = 0;
  std::string padding = {};
};
struct total {};
struct counter {
  using calls = synod::calls<add, total>;
  std::uint64_t sum = 0;

  std::uint64_t apply(add const& a) { return sum += a.amount; }
  std::uint64_t query(total const&) const { return sum; }
};

}  // namespace synod::test::counting
