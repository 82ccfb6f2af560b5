// SPDX-License-Identifier: BSL-1.0
// Keeps a joining node from campaigning until it has what was committed when it joined. Earlier
// configurations may name its ID as a voter, but they mean a previous holder of that ID.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// "INDEX TERM" in decimal: the leader's commit index and term when this node joined. Written by
/// node/detail/join_barrier.hpp.
inline constexpr char const* joined_at_note = "joined at";

/// Zero if the node has not joined, or the storage keeps no notes.
log_position stored_join_position([[maybe_unused]] auto const& storage) noexcept {
  log_position at;
  if constexpr (requires { storage.note(joined_at_note)->c_str(); }) {
    auto const noted = storage.note(joined_at_note);
    if (!noted) return at;
    std::uint64_t* number = &at.index.value;
    for (char const digit : *noted) {
      if (digit == ' ') {
        number = &at.ballot.value;
      } else {
        *number = 10 * *number + static_cast<std::uint64_t>(digit - '0');
      }
    }
  }
  return at;
}

/// Whether a log that ends at `last` lacks entries that were committed when its node joined.
bool is_replaying_history(auto const& storage, log_position last) noexcept {
  log_position const joined = stored_join_position(storage);
  // Only a forced recovery puts an entry of a later term below that index.
  if (SYNOD_MUTANT(recovered_joiner_never_leads, last.ballot > joined.ballot, false)) return false;
  return SYNOD_MUTANT(reused_ids_lead_early, last.index < joined.index, false);
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
