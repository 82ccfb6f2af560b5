// SPDX-License-Identifier: BSL-1.0
// The bytes of a snapshot, loaded as a node loads them.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "synod/runtime/node/snapshot_buffer.hpp"

namespace synod::test {

struct stored_snapshot {
  std::vector<std::byte> bytes;
  std::size_t released = 0;  ///< during the last `load`

  std::optional<std::span<std::byte const>> read_snapshot(snapshot_chunk const& chunk) const {
    return std::span{bytes}.subspan(static_cast<std::size_t>(chunk.offset), chunk.count);
  }
  template <class Machine>
  result<Machine> load(Machine const& like) {
    runtime::snapshot_buffer buffer{bytes.size()};
    while (!buffer.is_full() && buffer.read_part(*this, {})) {
    }
    result<Machine> loaded = buffer.decode(like);
    released = buffer.released_bytes();
    return loaded;
  }
  /// The checksum stays valid.
  void resize(std::size_t size) {
    bytes.resize(size);
    (void)seal_frame(snapshot_version, size - frame_overhead, bytes);
  }
};

}  // namespace synod::test
