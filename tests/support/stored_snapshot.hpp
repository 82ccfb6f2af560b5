// SPDX-License-Identifier: BSL-1.0
// The bytes of a snapshot, loaded as a node loads them.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "synod/runtime/node/snapshot_buffer.hpp"
#include "tests/support/private_member.hpp"

namespace synod::test {

struct snapshot_bytes_tag {
  friend constexpr auto pointer_to(snapshot_bytes_tag);
};
template struct private_member<snapshot_bytes_tag, &runtime::snapshot_buffer::all_>;

/// The bytes of a full buffer that the system has taken back. A buffer on the heap has none.
inline std::size_t released_bytes(runtime::snapshot_buffer const& buffer) {
  std::span<std::byte> const all = buffer.*pointer_to(snapshot_bytes_tag{});
  auto const page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  std::vector<unsigned char> states(all.size() / page);
  if (::mincore(all.data(), states.size() * page, states.data()) != 0) return 0;
  auto const is_absent = [](unsigned char state) { return (state & 1U) == 0; };
  return page * static_cast<std::size_t>(std::ranges::count_if(states, is_absent));
}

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
    released = released_bytes(buffer);
    return loaded;
  }
  /// The checksum stays valid.
  void resize(std::size_t size) {
    bytes.resize(size);
    (void)seal_frame(snapshot_version, size - frame_overhead, bytes);
  }
};

}  // namespace synod::test
