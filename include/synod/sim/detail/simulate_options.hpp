// SPDX-License-Identifier: BSL-1.0
// The options of `simulate` and `simulate_upgrade`.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// What a simulation must have exercised in order to pass. Gaps are reported at every level.
enum class required_coverage : std::uint8_t {
  none,
  basic,  ///< some call got a response, and some `expire` ran if the machine has one
  full,   ///< every call and every `expire`, and no history exceeded the checker's budget
};

struct simulate_options {
  std::uint64_t first_seed = 0;
  required_coverage coverage = required_coverage::basic;
  /// The linearizability checker's budget for each run.
  std::uint64_t checker_steps = 200'000;
  std::size_t checker_bytes = std::size_t{1} << 26;
  /// Limits the time jumps that ignore `next_deadline`; zero disables them. Jumps to a deadline are
  /// not affected.
  any_duration max_random_jump = seconds(std::uint64_t{90} * 24 * 3600);
};

}  // namespace synod::inline SYNOD_ABI
