// SPDX-License-Identifier: BSL-1.0
// Counters of a replica's activity since it started.
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

struct replica_counters {
  std::uint64_t batches = 0;       ///< proposals that the core appended
  std::uint64_t commands = 0;      ///< client entries in those proposals
  std::uint64_t applied = 0;       ///< commands and time entries applied, as leader or not
  std::uint64_t time_entries = 0;  ///< entries that only advance the machine's time
  std::uint64_t syncs = 0;         ///< polls that found completed store writes
  std::uint64_t questions = 0;     ///< queries answered (without a log entry)
  std::uint64_t read_rounds = 0;
  std::uint64_t snapshots_taken = 0;
  std::uint64_t snapshots_installed = 0;
  std::uint64_t forwarded = 0;            ///< requests forwarded to a leader
  std::uint64_t served_for_others = 0;    ///< requests that other nodes forwarded here
  std::uint64_t snapshots_failed = 0;     ///< failed attempts to save or restore in the background
  std::uint64_t catch_ups_abandoned = 0;  ///< compactions that ignored a live follower's needs
  std::uint64_t keyed_queries = 0;        ///< queries that `wait_on` a key right now
  std::uint64_t keyed_overflows = 0;      ///< times that a query did not fit in `max_keyed_bytes`
  std::uint64_t blocked_runs = 0;         ///< times that a query ran and had to wait
  std::uint64_t leased_rounds = 0;        ///< read rounds that a lease has confirmed
  std::uint64_t stale_queries = 0;        ///< queries that needed no read round

  friend constexpr bool operator==(replica_counters const&, replica_counters const&) = default;
};

}  // namespace synod::inline SYNOD_ABI
