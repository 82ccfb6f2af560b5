// SPDX-License-Identifier: BSL-1.0
// The power of two choices: the less busy of two at random.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/balance/detail/two_choices.hpp"
#include "synod/balance/policy.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Two different backends are drawn, and the one with fewer requests under way gets the request.
/// With n requests on n backends the fullest has ln ln n / ln 2 + O(1) of them, where one choice
/// leaves it with ln n / ln ln n (Azar et al. 1999; Mitzenmacher, IEEE TPDS 12(10), 2001). Clients
/// that do not know of each other do not all run to the same backend. Weights do not count:
/// `least_request` is the weighted one. O(1).
class power_of_two : public plain_policy {
 public:
  explicit power_of_two(options const&) noexcept {}

  static std::uint32_t pick(backend_group const& group, instant, splitmix64& random) noexcept {
    return detail::better_of_two(
        group, random, [&](std::uint32_t number) { return group.backends[number].active; });
  }
};

}  // namespace synod::inline SYNOD_ABI
