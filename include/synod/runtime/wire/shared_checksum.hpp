// SPDX-License-Identifier: BSL-1.0
// Checksums a large message once, although it goes to several followers.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/wire/peer_frames.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// For frames whose fields identify their tail, as those of an append identify its entries.
/// Receivers verify every frame, so a wrong match would end the connection and deliver nothing.
class shared_checksum {
 public:
  void seal(std::span<std::byte> frame, std::span<std::byte const> tail) {
    if (tail.size() < min_bytes) return runtime::seal(frame);
    auto const head = frame.first(frame.size() - tail.size());
    bool const is_same =
        tail.data() == tail_.data() && tail.size() == tail_.size() && head.size() == head_.size() &&
        std::equal(head.begin() + frame_overhead, head.end(), head_.data() + frame_overhead);
    if (is_same) {
      std::copy_n(head_.data(), frame_overhead, frame.data());
      return;
    }
    runtime::seal(frame);
    head_.assign(head.begin(), head.end());
    tail_ = tail;
  }

 private:
  static constexpr std::size_t min_bytes = 4096;

  std::vector<std::byte> head_;      // of the last large frame, with its checksum
  std::span<std::byte const> tail_;  // only compared, never read
};

}  // namespace synod::inline SYNOD_ABI::runtime
