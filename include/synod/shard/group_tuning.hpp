// SPDX-License-Identifier: BSL-1.0
// Advanced settings for the consensus groups of a sharded node.
#pragma once

#include <cstdint>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"

namespace synod::inline SYNOD_ABI {

/// These may differ between nodes.
struct group_tuning {
  /// A group stops its heartbeats this long after its last request.
  duration sleep_after = seconds(1);
  /// A group takes a snapshot after this many entries. Must be > 0.
  std::uint64_t snapshot_entries = 100'000;
  /// Entries kept behind a snapshot for lagging followers.
  std::uint64_t keep_entries = 1'000;
  /// Once the entries of all groups exceed this, the longest logs are compacted. Must be > 0.
  std::uint64_t max_log_bytes = std::uint64_t{128} << 20;
  /// A larger shard is restored in another thread, and saved there if it is cheap to copy.
  std::uint64_t snapshot_in_place_bytes = std::uint64_t{1} << 20;
  /// Snapshots that a node sends at once; further ones wait. Must be > 0.
  std::uint32_t max_snapshot_transfers = 4;
};

}  // namespace synod::inline SYNOD_ABI
