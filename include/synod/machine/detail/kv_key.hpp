// SPDX-License-Identifier: BSL-1.0
// How the keys of a `kv` are compared and hashed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/hash/detail/xxh3.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// Most keys are. They are read as two or four words from both ends, which may overlap.
inline bool is_short_key(std::span<std::byte const> key) noexcept {
  return key.size() >= 8 && key.size() <= 32;
}

inline std::uint64_t word_at(std::span<std::byte const> bytes, std::size_t at) noexcept {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, 8);
  return SYNOD_LITTLE_ENDIAN ? word : SYNOD_BYTESWAP64(word);
}

inline bool same_bytes(std::span<std::byte const> a, std::span<std::byte const> b) noexcept {
  std::size_t const size = a.size();
  if (size != b.size()) return false;
  if (!is_short_key(a)) return size == 0 || std::memcmp(a.data(), b.data(), size) == 0;
  auto const difference = [&](std::size_t at) { return word_at(a, at) ^ word_at(b, at); };
  if ((difference(0) | difference(size - 8)) != 0) return false;
  return size <= 16 || (difference(8) | difference(size - 16)) == 0;
}

inline bool comes_before(std::span<std::byte const> a, std::span<std::byte const> b) noexcept {
  std::size_t const common = a.size() < b.size() ? a.size() : b.size();
  // Most keys differ within two words, which are compared without a call.
  for (std::size_t at = 0; at < 16 && at + 8 <= common; at += 8) {
    std::uint64_t const x = word_at(a, at);
    std::uint64_t const y = word_at(b, at);
    if (x == y) continue;
    return SYNOD_BYTESWAP64(x) < SYNOD_BYTESWAP64(y);
  }
  int const order = common == 0 ? 0 : std::memcmp(a.data(), b.data(), common);
  return order < 0 || (order == 0 && a.size() < b.size());
}

/// Short keys take folded products, as in wyhash: half the instructions of XXH3.
inline std::uint64_t fold_short_key(std::span<std::byte const> key, std::uint64_t left,
                                    std::uint64_t right) noexcept {
  using synod::detail::multiply_and_fold;
  std::size_t const size = key.size();
  std::uint64_t const mixed =
      multiply_and_fold(word_at(key, 0) ^ left, word_at(key, size - 8) ^ right);
  if (size <= 16) return mixed;
  return multiply_and_fold(word_at(key, 8) ^ left, word_at(key, size - 16) ^ mixed);
}

/// Enough for 2^31 keys.
inline constexpr int segment_hash_bits = 24;

/// Chooses the segment of a key. It has no seed and must never change: scan cursors, which travel
/// between replicas, are derived from it.
inline std::uint64_t segment_hash(std::span<std::byte const> key) noexcept {
  std::uint64_t const mixed =
      is_short_key(key) ? fold_short_key(key, 0xe220'a839'7b1d'cdaf, 0xf88b'b8a8'724c'81ec)
                        : hash_key<xxh3>(key);
  return mixed * splitmix64::increment >> (64 - segment_hash_bits);
}

/// The hash of the table. Bits 32 to 55 are the `segment_hash`. The others choose the bucket and
/// the tag; they are seeded and never stored or sent, so chosen keys cannot slow down look-ups.
class kv_hash {
 public:
  kv_hash() noexcept = default;
  explicit kv_hash(std::uint64_t seed) noexcept : seed_(seed) {}

  std::uint64_t seed() const noexcept { return seed_; }
  std::uint64_t operator()(std::span<std::byte const> key) const noexcept {
    constexpr std::uint64_t segment_bits = ((std::uint64_t{1} << segment_hash_bits) - 1) << 32;
    return (seeded(key) & ~segment_bits) | segment_hash(key) << 32;
  }
  /// Enough for a look-up within a segment.
  std::uint64_t seeded(std::span<std::byte const> key) const noexcept {
    if (!is_short_key(key)) return hash_key<xxh3>(key, seed_);
    return synod::detail::multiply_and_fold(fold_short_key(key, left_, right_) ^ key.size(),
                                            splitmix64::increment);
  }

 private:
  std::uint64_t seed_ = 0;
  std::uint64_t left_ = splitmix64{seed_}();
  std::uint64_t right_ = splitmix64{left_}();
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
