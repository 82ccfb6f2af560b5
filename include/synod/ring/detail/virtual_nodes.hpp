// SPDX-License-Identifier: BSL-1.0
// Where the virtual nodes of a node stand: the one rule of all rings that hash names.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Output i, from 0 on, of SplitMix64 seeded with a hash. For one hash no two are equal.
constexpr std::uint64_t drawn_from(std::uint64_t hash, std::uint64_t i) noexcept {
  return splitmix64{hash + i * splitmix64::increment}();
}

/// `points[i]` is virtual node i of a node: output i of SplitMix64 seeded with the hash of its
/// name. Not the name's hash under seed i: hashes may mix a seed so weakly into short inputs that
/// nodes share their points (docs/internals.md).
template <class Hash, class Name>
class virtual_nodes {
 public:
  constexpr explicit virtual_nodes(Name name) noexcept : hash_(hash_name<Hash>(name, 0)) {}

  constexpr std::uint64_t operator[](std::uint64_t i) const noexcept {
    return drawn_from(hash_, i);
  }

 private:
  std::uint64_t hash_;
};

}  // namespace synod::inline SYNOD_ABI::detail
