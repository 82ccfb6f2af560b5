// SPDX-License-Identifier: BSL-1.0
// How the pauses of nodes and clients grow from one attempt to the next.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Pauses double from `first` to `longest`. The caller keeps the last one or a count, and adds any
/// jitter.
struct backoff {
  duration first;
  duration longest;

  constexpr duration after(duration previous) const noexcept {
    if (previous.ns > longest.ns / 2) return longest;
    return 2 * previous.ns < first.ns ? first : duration{2 * previous.ns};
  }
  /// The first has the number 0.
  constexpr duration at(std::uint64_t number) const noexcept {
    return number >= 64 || first.ns > longest.ns >> number ? longest : duration{first.ns << number};
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
