// SPDX-License-Identifier: BSL-1.0
// What a replica has done since it started.
#pragma once

#include <cstdint>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI {

struct replica_counters {
  std::uint64_t batches = 0;   ///< proposals that the core appended
  std::uint64_t commands = 0;  ///< entries of clients in them
  std::uint64_t applied = 0;  ///< entries that the machine applied, whoever leads; time_entries too
  std::uint64_t time_entries = 0;  ///< entries that only move the machine's time on
  std::uint64_t syncs = 0;         ///< times that the store had completed writes
  std::uint64_t questions = 0;     ///< answered, without a log entry
  std::uint64_t read_rounds = 0;
  std::uint64_t snapshots_taken = 0;
  std::uint64_t snapshots_installed = 0;
  std::uint64_t forwarded = 0;          ///< forwarded to a leader
  std::uint64_t served_for_others = 0;  ///< asked of this node by others

  friend constexpr bool operator==(replica_counters const&, replica_counters const&) = default;
};

}  // namespace synod::inline SYNOD_ABI
