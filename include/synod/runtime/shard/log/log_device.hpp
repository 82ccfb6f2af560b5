// SPDX-License-Identifier: BSL-1.0
// What the shared log needs from a disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/write_queue.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// One atomic write. Its members reach the disk in the order of their declaration.
struct device_batch {
  std::uint64_t number = 1;  ///< consecutive over all openings
  std::vector<wal::snapshot_part> parts;
  std::vector<std::byte> frames;
  std::uint64_t first_needed = 0;      ///< earlier batches may be discarded; 0: no change
  std::vector<std::uint64_t> dropped;  ///< snapshot files to remove
};

/// A sequence of batches, and numbered snapshot files. A crash leaves a prefix of the batches.
class log_device {
 public:
  virtual ~log_device() = default;

  /// May move from the vectors of the batch.
  virtual void append(device_batch&) = 0;
  virtual void sync() = 0;
  // Optional: the turns of the node drive a device that has no thread.
  virtual void flush(instant) {}
  virtual void poll(instant) {}
  virtual std::optional<instant> next_poll() const { return std::nullopt; }
  /// The number of the last durable batch.
  virtual std::uint64_t durable() const = 0;
  /// The disk space that a sync may waste.
  virtual std::size_t sync_padding() const = 0;

  /// Reads durable bytes of a snapshot file. Returns the cause of an error, or an empty string.
  virtual std::string read(std::uint64_t file, std::uint64_t offset, std::span<std::byte>) = 0;

  virtual bool failed() const = 0;
  virtual std::string failure_text() const = 0;
  virtual std::optional<std::uint64_t> available_bytes() const { return std::nullopt; }
};

inline std::string snapshot_file_name(std::uint64_t file) {
  return "group-snapshot-" + std::to_string(file);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
