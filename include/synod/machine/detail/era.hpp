// SPDX-License-Identifier: BSL-1.0
// What a state machine learns after a restore or a forced recovery (docs/backups.md).
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI {

/// The history from one recovery to the next. The lost history may have issued numbers that the
/// recovered state does not know. A state machine or part skips them in this optional hook:
///
///     void era_began(synod::context const&, synod::era const& e) { last_id = e.advance(last_id); }
struct era {
  /// Above every number that an earlier era has counted up to, and below 2^53.
  std::uint64_t floor = 0;

  /// The new value of a counter. One that was set above the floor skips as far as the others.
  constexpr std::uint64_t advance(std::uint64_t counter) const noexcept {
    return counter < floor ? floor : counter + floor;
  }
};

namespace detail {

template <class Machine>
concept has_era_hook = requires(Machine& machine, context const& in, era const& begun) {
  { machine.era_began(in, begun) } -> std::same_as<void>;
};

template <class Machine>
void run_era_hook([[maybe_unused]] Machine& machine, [[maybe_unused]] context const& in,
                  [[maybe_unused]] era const& begun) {
  if constexpr (has_era_hook<Machine>) machine.era_began(in, begun);
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
