// SPDX-License-Identifier: BSL-1.0
// Proof of one grant of a lock.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// A holder can lose its lock without noticing, for example while it is paused. A resource is
/// protected only if it checks this token with each access: see `fence`.
struct fencing_token {
  std::string name;         ///< of the lock
  std::uint64_t value = 0;  ///< greater than in every earlier grant of the lock; never 0

  friend bool operator==(fencing_token const&, fencing_token const&) = default;
};

}  // namespace synod::inline SYNOD_ABI::coordination
