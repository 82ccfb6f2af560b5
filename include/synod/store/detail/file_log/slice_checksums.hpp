// SPDX-License-Identifier: BSL-1.0
// The checksums of a snapshot's slices, so that any part of its file can be read and checked.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Slices are of this length; the last one may be shorter.
inline constexpr std::size_t slice_bytes = 65536;

/// Takes the bytes of a snapshot in parts of any length.
class slice_checksums {
 public:
  void add(std::span<std::byte const> bytes) {
    while (!bytes.empty()) {
      auto const part = bytes.first(std::min(bytes.size(), slice_bytes - filled_));
      if (filled_ == 0) state_.reset();
      state_.add(part.data(), part.size());
      filled_ += part.size();
      if (filled_ == slice_bytes) end_slice();
      bytes = bytes.subspan(part.size());
    }
  }
  std::vector<std::uint64_t> finish() {
    if (filled_ != 0) end_slice();
    return std::move(all_);
  }

 private:
  void end_slice() {
    all_.push_back(state_.digest());
    filled_ = 0;
  }

  std::vector<std::uint64_t> all_;
  std::size_t filled_ = 0;
  synod::detail::xxhash::xxh3_stream state_;
};

/// As they stand behind the snapshot in its file.
inline std::vector<std::byte> bytes_of(std::vector<std::uint64_t> const& slices) {
  std::vector<std::byte> bytes(8 * slices.size());
  for (std::size_t i = 0; i < slices.size(); ++i) {
    synod::detail::put_number(bytes.data() + 8 * i, slices[i], 8);
  }
  return bytes;
}
inline std::uint64_t checksum_of(std::span<std::byte const> bytes) noexcept {
  return synod::detail::xxhash::xxh3(bytes.data(), bytes.size());
}

}  // namespace synod::inline SYNOD_ABI::wal
