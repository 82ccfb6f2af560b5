// SPDX-License-Identifier: BSL-1.0
// The durable state of all groups of a node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A concrete `snapshot_store` and `fallible_store` for one replica. Its `bootstrap` and `recover`
/// do not wait for the disk, and its `next_completion` is set only while a completion is ready.
class group_log;

/// For one thread. All writes, of any group or record, reach the disk in the order issued.
class group_storage {
 public:
  virtual ~group_storage() = default;

  /// Random, and fixed when the directory is created.
  virtual std::uint64_t disk_id() const = 0;
  /// Raised and synced by each opening.
  virtual life boot_count() const = 0;

  virtual std::vector<group_id> groups() const = 0;
  /// The last replica of the group here, even if it was erased; 0 if there never was one.
  virtual node_id replica_of(group_id) const = 0;
  /// Creates an empty log unless this replica has one. Valid until `erase`.
  virtual group_log& open(group_id, node_id replica) = 0;
  /// Leaves a tombstone.
  virtual void erase(group_id) = 0;

  /// Node-wide records, such as the map. Empty if absent.
  virtual byte_view record(std::string_view name) const = 0;
  virtual void put_record(std::string_view name, byte_view value) = 0;
  /// Whether every `put_record` so far has reached the disk.
  virtual bool are_records_durable() const = 0;

  /// Starts one sync for everything written so far.
  virtual void flush(instant now) = 0;
  /// Blocks until everything written is durable.
  virtual error sync() = 0;
  /// Appends the groups whose logs have made progress. Call it at `next_completion`, and whenever
  /// the storage's thread reports progress.
  virtual void poll(instant now, std::vector<group_id>& progressed) = 0;
  virtual std::optional<instant> next_completion() const = 0;
  /// After a failure nothing more becomes durable, and the node must stop.
  virtual error failure() const = 0;
  /// The file and the cause of the failure.
  virtual std::string failure_text() const { return failure().what; }
  /// Free space on the volume; empty if it is unknown. Makes one system call.
  virtual std::optional<std::uint64_t> available_bytes() const { return std::nullopt; }
  /// The log keeps less garbage if the volume has little room.
  virtual void set_spare_bytes(std::uint64_t) = 0;
  /// Identifies the oldest write that is not durable; 0 if there is none.
  virtual std::uint64_t awaited_write() const = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
