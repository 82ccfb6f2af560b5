// SPDX-License-Identifier: BSL-1.0
// Ketama's key hash, the first word of MD5, for eight keys at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/hash/md5.hpp"
#include "synod/hash/policy.hpp"
#include "synod/ring/detail/batch_lanes.hpp"
#include "synod/ring/ketama.hpp"

#if defined(SYNOD_X86)
namespace synod::inline SYNOD_ABI::detail::avx2 {

/// Step `i` of RFC 1321, section 3.4. `Column` is `i % 4`.
template <unsigned Round, unsigned Column>
SYNOD_AVX2_INLINE void md5_step(u32x8& a, u32x8 b, u32x8 c, u32x8 d, u32x8 const* words,
                                unsigned i) noexcept {
  a += md5_sines[i];
  if constexpr (Round == 0) a += words[i] + (d ^ (b & (c ^ d)));
  if constexpr (Round == 1) a += words[(5 * i + 1) % 16] + (c & ~d) + (b & d);
  if constexpr (Round == 2) a += words[(3 * i + 5) % 16] + (b ^ (c ^ d));
  if constexpr (Round == 3) a += words[7 * i % 16] + (c ^ (b | ~d));
  constexpr int turn = md5_turns[Round][Column];
  a = b + (a << turn | a >> (32 - turn));
}

struct md5_state {
  u32x8 a, b, c, d;

  template <unsigned Round>
  SYNOD_AVX2_INLINE void run_round(u32x8 const* words) noexcept {
    for (unsigned i = 16 * Round; i < 16 * Round + 16; i += 4) {
      md5_step<Round, 0>(a, b, c, d, words, i);
      md5_step<Round, 1>(d, a, b, c, words, i + 1);
      md5_step<Round, 2>(c, d, a, b, words, i + 2);
      md5_step<Round, 3>(b, c, d, a, words, i + 3);
    }
  }

  SYNOD_AVX2_INLINE void add_block(u32x8 const* words) noexcept {
    md5_state next = *this;
    next.run_round<0>(words);
    next.run_round<1>(words);
    next.run_round<2>(words);
    next.run_round<3>(words);
    *this = {a + next.a, b + next.b, c + next.c, d + next.d};
  }
};

/// Collects keys and hashes them together. It copies them, so they may be temporaries.
class ketama_hasher {
 public:
  /// Sets `hash` to the key's hash, at the latest in the next `flush`.
  template <hashable_key Key>
  void add(Key const& key, std::uint64_t& hash) noexcept {
    if constexpr (has_key_hook<Key>) {
      add(synod_key(key), hash);
    } else if constexpr (text_key<Key>) {
      if constexpr (std::is_pointer_v<Key>) {
        SYNOD_EXPECTS_OF(std::source_location{}, key != nullptr, "ring: the key is null");
      }
      add_bytes(text_of_key(key), hash);
    } else if constexpr (bytes_key<Key>) {
      std::span<std::byte const> const bytes = key;
      add_bytes({reinterpret_cast<char const*>(bytes.data()), bytes.size()}, hash);
    } else {
      auto const value = static_cast<std::uint64_t>(key);
      add_bytes({reinterpret_cast<char const*>(&value), sizeof value}, hash);
    }
  }

  SYNOD_AVX2 void flush() noexcept {
    md5_state state{broadcast(md5_start[0]), broadcast(md5_start[1]), broadcast(md5_start[2]),
                    broadcast(md5_start[3])};
    for (std::size_t block = 0, finished = 0; finished < used_; ++block) {
      u32x8 words[16];
      for (std::size_t i = 0; i < 16; ++i) {
        std::size_t const at = 16 * block + i;
        words[i] = u32x8{padded_[0][at], padded_[1][at], padded_[2][at], padded_[3][at],
                         padded_[4][at], padded_[5][at], padded_[6][at], padded_[7][at]};
      }
      state.add_block(words);
      for (std::size_t lane = 0; lane < used_; ++lane) {
        if (last_block_[lane] != block) continue;
        *hashes_[lane] = upper_half(state.a[lane]);
        ++finished;
      }
    }
    used_ = 0;
  }

 private:
  // Enough for memcached's longest key, 250 bytes. Keys that do not fit are hashed singly.
  static constexpr std::size_t max_blocks = 5;

  void add_bytes(std::string_view key, std::uint64_t& hash) noexcept {
    if (key.size() >= 64 * max_blocks - 8) {
      hash = ketama_hash::hash(key, 0);
      return;
    }
    std::size_t const last = (key.size() + 8) / 64;
    auto* const bytes = reinterpret_cast<unsigned char*>(padded_[used_]);
    SYNOD_STD(memset)(bytes + key.size() / 64 * 64, 0, 64);
    SYNOD_STD(memset)(bytes + last * 64, 0, 64);
    // Not memcpy, which GCC expands to a slow `rep movs` when it knows a bound of the size.
    if (!key.empty()) SYNOD_STD(memmove)(bytes, key.data(), key.size());
    bytes[key.size()] = 0x80;
    padded_[used_][16 * last + 14] = static_cast<std::uint32_t>(8 * key.size());
    last_block_[used_] = last;
    hashes_[used_] = &hash;
    if (++used_ == lanes) flush();
  }

  std::uint32_t padded_[lanes][16 * max_blocks]{};
  std::size_t last_block_[lanes]{};
  std::uint64_t* hashes_[lanes]{};
  std::size_t used_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::avx2
#endif
