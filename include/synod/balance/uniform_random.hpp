// SPDX-License-Identifier: BSL-1.0
// Any of them, each as likely as the others.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/balance/policy.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// A backend at random, whatever the weights. No client follows another, but of n requests on n
/// backends one gets about ln n / ln ln n: `power_of_two` is better wherever the program counts
/// what is under way. O(1).
class uniform_random : public plain_policy {
 public:
  explicit uniform_random(options const&) noexcept {}

  static std::uint32_t pick(backend_group const& group, instant, splitmix64& random) noexcept {
    return group.numbers[random.below(group.size)];
  }
};

}  // namespace synod::inline SYNOD_ABI
