// SPDX-License-Identifier: BSL-1.0
// A counter, and the program that follows it: a call more, a member more, and `add` counts in
// hundreds.
#pragma once

#include <cstdint>

#include "synod/machine/calls.hpp"

namespace synod::test::upgrade {

struct add {
  std::int64_t amount = 0;
};
struct sum {};
struct multiply {
  std::int64_t by = 0;
};

struct first_program {
  using calls = synod::calls<add, sum>;
  std::int64_t held = 0;

  std::int64_t apply(add const& a) { return held += a.amount; }
  std::int64_t query(sum const&) const { return held; }
};

struct second_program {
  static constexpr std::uint32_t version = 2;
  using calls = synod::calls<add, sum, multiply>;
  std::int64_t held = 0;
  std::int64_t multiplied = 0;

  std::int64_t apply(context const& in, add const& a) {
    return held += in.version < 2 ? a.amount : 100 * a.amount;
  }
  std::int64_t apply(multiply const& m) { return ++multiplied, held *= m.by; }
  std::int64_t query(sum const&) const { return held; }
};

}  // namespace synod::test::upgrade
