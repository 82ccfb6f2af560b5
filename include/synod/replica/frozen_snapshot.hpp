// SPDX-License-Identifier: BSL-1.0
// The bytes of a snapshot from a frozen view, without ever holding all of them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/hash/xxh3_digest.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/replica/snapshots.hpp"

namespace synod::inline SYNOD_ABI {

/// Passes what `snapshot_of` would have given when the view was made (`freezable`) to `sink(bytes,
/// total)`, chunk by chunk, until that returns false. For any thread. The view is read three times,
/// since length and checksum stand in front; twice if it has `saved_size()`.
template <class View, class Sink>
void stream_snapshot(View& view, Sink&& sink) {
  using bytes = std::span<std::byte const>;
  std::uint64_t length = 0;
  if constexpr (requires { view.saved_size(); }) {
    length = view.saved_size();
  } else {
    view.save([&](bytes chunk) { return length += chunk.size(), true; });
  }

  std::array<std::byte, frame_overhead> head{};
  detail::put_frame_head(head.data(), snapshot_version, length);
  XXH3_state_t sum{};
  XXH3_64bits_reset_withSeed(&sum, detail::frame_seed(head.data()));
  view.save(
      [&](bytes chunk) { return XXH3_64bits_update(&sum, chunk.data(), chunk.size()), true; });
  detail::put_number(head.data() + detail::checksum_offset, detail::xxh3_digest(sum), 8);

  auto const pass_on = [&](bytes chunk) -> bool { return sink(chunk, frame_overhead + length); };
  if (pass_on(head)) view.save(pass_on);
}

}  // namespace synod::inline SYNOD_ABI
