// SPDX-License-Identifier: BSL-1.0
// Whether bytes that come in parts are one whole frame, without keeping them.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI {

/// Says of a snapshot's parts, one after another, what `check_snapshot` says of the whole.
/// 0.6 KB; allocates nothing.
class snapshot_stream {
 public:
  void add(std::span<std::byte const> bytes) noexcept {
    if (total_ < frame_overhead) {
      std::size_t const n =
          std::min(bytes.size(), frame_overhead - static_cast<std::size_t>(total_));
      std::copy_n(bytes.data(), n, head_.data() + total_);
      total_ += n;
      bytes = bytes.subspan(n);
      if (total_ < frame_overhead) return;
      state_.reset(detail::frame_seed(head_.data()));
    }
    total_ += bytes.size();
    state_.add(bytes.data(), bytes.size());
  }

  /// `errc::ok` where all that was added is one whole frame.
  error finish() const noexcept {
    if (total_ < frame_overhead) return {errc::bad_input, "snapshot: cut short", total_};
    if (detail::number_at(head_.data(), 4) != detail::frame_letters) {
      return {errc::bad_input, "snapshot: invalid frame header", 0};
    }
    if (detail::number_at(head_.data() + 8, 8) != total_ - frame_overhead) {
      return {errc::bad_input, "snapshot: the length differs from its header", total_};
    }
    if (detail::number_at(head_.data() + 16, 8) != state_.digest()) {
      return {errc::corrupt, "snapshot: checksum mismatch", 16};
    }
    return {};
  }

  /// The version in the frame's header. Valid once `finish` has succeeded.
  std::uint32_t version() const noexcept {
    return static_cast<std::uint32_t>(detail::number_at(head_.data() + 4, 4));
  }

 private:
  std::array<std::byte, frame_overhead> head_{};
  std::uint64_t total_ = 0;
  detail::xxhash::xxh3_stream state_;
};

}  // namespace synod::inline SYNOD_ABI
