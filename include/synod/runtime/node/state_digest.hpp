// SPDX-License-Identifier: BSL-1.0
// What two nodes compare to decide whether their states are equal.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The hashes of one state. Their definitions (state_hasher.hpp) are part of the protocol.
struct state_digest {
  std::uint64_t saved = 0;        ///< of the saved bytes
  std::uint64_t unordered = 0;    ///< of the same bytes in any order; `saved` if order is canonical
  std::uint64_t fingerprint = 0;  ///< the machine's own; 0: not available
  std::uint64_t format = 0;       ///< differs between programs that hash one state differently
};

enum class comparison : std::uint8_t { equal, different, incomparable };

/// A user's `save` may follow the order of a hash table, and a user's `fingerprint` may depend on
/// the platform. So one matching hash is enough.
inline comparison compare_states(state_digest const& a, state_digest const& b) noexcept {
  bool const has_fingerprints = a.fingerprint != 0 && b.fingerprint != 0;
  if (a.saved == b.saved ||
      (has_fingerprints ? a.fingerprint == b.fingerprint : a.unordered == b.unordered))
    return comparison::equal;
  return a.format == b.format ? comparison::different : comparison::incomparable;
}

}  // namespace synod::inline SYNOD_ABI::runtime
