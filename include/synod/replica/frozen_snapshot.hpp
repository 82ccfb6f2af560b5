// SPDX-License-Identifier: BSL-1.0
// Streams a snapshot from a frozen view of a machine, without buffering all of it in memory.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/replica/detail/snapshots.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// Whether `machine.freeze()` exists and is cheap. A type-erased machine knows only at run time.
template <class Machine>
bool can_freeze([[maybe_unused]] Machine const& machine) noexcept {
  if constexpr (freezable<Machine>) {
    if constexpr (requires { machine.can_freeze(); }) {
      return machine.can_freeze();
    } else if constexpr (requires { machine.inner().can_freeze(); }) {
      return machine.inner().can_freeze();
    }
  }
  return freezable<Machine>;
}

}  // namespace detail

/// Calls `sink(bytes, total)` for each chunk until it returns false. The bytes equal `snapshot_of`
/// the machine when it was frozen (see `freezable`). May run in any thread. Reads the view three
/// times, since length and checksum precede the data; twice if the view has `saved_size()`.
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
  detail::xxhash::xxh3_stream sum;
  sum.reset(detail::frame_seed(head.data()));
  view.save([&](bytes chunk) { return sum.add(chunk.data(), chunk.size()), true; });
  detail::put_number(head.data() + detail::checksum_offset, sum.digest(), 8);

  auto const pass_on = [&](bytes chunk) -> bool { return sink(chunk, frame_overhead + length); };
  if (pass_on(head)) view.save(pass_on);
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
