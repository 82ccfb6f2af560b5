// SPDX-License-Identifier: BSL-1.0
// MD5 of many messages at a time, for ketama's keys and points.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/md5.hpp"
#include "synod/ring/detail/vector_path.hpp"

namespace synod::inline SYNOD_ABI::detail {
/// The words of several messages, one message in each column.
template <std::size_t Words>
using md5_columns = std::uint32_t[Words][max_lanes];
}  // namespace synod::inline SYNOD_ABI::detail

#define SYNOD_KERNELS "synod/ring/detail/md5_lanes.inc"
#include "synod/ring/detail/each_path.inc"

namespace synod::inline SYNOD_ABI::detail {

/// Collects messages and hashes them together. It copies them, so they may be temporaries. The
/// i-th message leads to `take(i, digest)`, at the latest in the next `flush`.
template <class Take>
class md5_batch {
 public:
  explicit md5_batch(Take take) noexcept : take_(take) {}

  void add(std::string_view message) noexcept {
    std::size_t const blocks = md5_blocks(message.size());
    if (blocks > max_blocks || is_scalar_) return take_(added_++, md5(message));
    for (std::size_t block = 0; block < blocks; ++block) {
      if (block == cleared_) SYNOD_STD(memset)(words_[cleared_++], 0, sizeof words_[0]);
      md5_read(message, block, &words_[block][0][used_], max_lanes);
    }
    pending_[used_] = {added_++, blocks};
    if (++used_ == max_lanes) flush();
  }

  void flush() noexcept {
    md5_columns<4> digests;
    for (std::size_t word = 0; word < 4; ++word) {
      for (std::uint32_t& each : digests[word]) each = md5_start[word];
    }
    for (std::size_t block = 0; block < cleared_; ++block) {
      run_kernel([&](auto isa) { add_md5_blocks(isa, digests, words_[block], used_); });
      for (std::size_t i = 0; i < used_; ++i) {
        if (pending_[i].blocks != block + 1) continue;
        take_(pending_[i].number,
              md5_digest{digests[0][i], digests[1][i], digests[2][i], digests[3][i]});
      }
    }
    used_ = cleared_ = 0;
  }

 private:
  // Enough for memcached's longest key, 250 bytes. Longer messages are hashed singly.
  static constexpr std::size_t max_blocks = 5;

  struct pending_message {
    std::size_t number;
    std::size_t blocks;
  };

  md5_columns<16> words_[max_blocks];  // only the first `cleared_` are initialized
  pending_message pending_[max_lanes]{};
  std::size_t cleared_ = 0;
  std::size_t used_ = 0;
  std::size_t added_ = 0;
  bool is_scalar_ = current_vector_path() == vector_path::scalar;
  Take take_;
};

}  // namespace synod::inline SYNOD_ABI::detail
