// SPDX-License-Identifier: BSL-1.0
// Two backends at random, and the better one of them.
#pragma once

#include <cstdint>

#include "synod/balance/policy.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Draws two different backends, each pair as likely as the others, and takes the one with less
/// load, then the first drawn. In a panic, one that is well comes before one that is not.
template <class LoadOf>
SYNOD_ALWAYS_INLINE inline std::uint32_t better_of_two(backend_group const& group,
                                                       splitmix64& random,
                                                       LoadOf load_of) noexcept {
  if (group.size == 1) return group.numbers[0];
  std::uint64_t const first = random.below(group.size);
  std::uint64_t second = random.below(group.size - 1u);
  // The place of the first is left out, not replaced, which would favour its neighbour.
  second += second >= first ? 1 : 0;
  std::uint32_t const a = group.numbers[first];
  std::uint32_t const b = group.numbers[second];
  if (group.panic) [[unlikely]] {
    bool const is_a_well = group.backends[a].is_well();
    if (is_a_well != group.backends[b].is_well()) return is_a_well ? a : b;
  }
  auto const load_a = load_of(a);
  // Nobody can foresee which one it is: no branch.
  return a ^ ((a ^ b) & -std::uint32_t{load_of(b) < load_a});
}

}  // namespace synod::inline SYNOD_ABI::detail
