// SPDX-License-Identifier: BSL-1.0
// What a store asks of the bytes of a snapshot before it relies on them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
/// For `keep_snapshot`: no follower would install one that fails this, and the entries that could
/// replace it are about to be compacted. Looks only at the frame's header, in whatever parts.
void expect_framed_snapshot(auto const& info, std::span<std::byte const> part,
                            std::uint64_t offset) noexcept {
  std::byte head[checksum_offset];
  put_frame_head(head, 0, info.bytes - frame_overhead);
  bool is_framed = info.bytes >= frame_overhead;
  for (std::size_t i = 0; i < part.size() && offset + i < sizeof head; ++i) {
    bool const is_version = (offset + i) / 4 == 1;
    is_framed = is_framed && (is_version || part[i] == head[offset + i]);
  }
  SYNOD_EXPECTS(is_framed,
                "keep_snapshot: wrap the state with seal_frame, and set snapshot_info::bytes to "
                "the frame's size");
  SYNOD_EXPECTS(!info.who.members.empty(),
                "keep_snapshot: set snapshot_info::who to the members at its index");
}
}  // namespace detail

/// `errc::ok` where the bytes are one whole frame, of whatever version: what is inside is the
/// machine's business. Errors: as of `read_frame`, and `bad_input` where bytes follow the frame
/// (place: its length). Linear.
inline error check_snapshot(std::span<std::byte const> bytes) noexcept {
  std::uint32_t version = 0;
  for (std::size_t i = 0; i < 4 && 4 + i < bytes.size(); ++i) {
    version |= std::to_integer<std::uint32_t>(bytes[4 + i]) << 8 * i;
  }
  auto const whole = read_frame(version, bytes, bytes.size());
  if (!whole) return whole.error();
  if (whole->size != bytes.size()) {
    return {errc::bad_input, "snapshot: bytes after the end", whole->size};
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
