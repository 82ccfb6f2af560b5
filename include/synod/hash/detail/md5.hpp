// SPDX-License-Identifier: BSL-1.0
// MD5 (RFC 1321): what ketama lays its rings out by. Broken for cryptography, and not for that.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/little_endian.hpp"

namespace synod::inline SYNOD_ABI {

/// A digest as its four 32-bit words: the 16 bytes of RFC 1321 are these, each little-endian.
using md5_digest = std::array<std::uint32_t, 4>;

namespace detail {

inline constexpr md5_digest md5_start{0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};

/// RFC 1321, section 3.4: floor(2^32 x abs(sin(i + 1))).
inline constexpr std::uint32_t md5_sines[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};

inline constexpr int md5_turns[4][4] = {
    {7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};

/// Step `I` of RFC 1321, section 3.4, on integers or on vectors of them. Only `b` comes from the
/// step before, so everything else is added first.
template <unsigned I, class Word>
SYNOD_ALWAYS_INLINE constexpr void md5_step(Word (&state)[4], Word const* words) noexcept {
  constexpr unsigned round = I / 16;
  constexpr unsigned word = round == 0   ? I
                            : round == 1 ? 5 * I + 1
                            : round == 2 ? 3 * I + 5
                                         : 7 * I;
  constexpr int turn = md5_turns[round][I % 4];
  Word const& b = state[(65 - I) % 4];
  Word const& c = state[(66 - I) % 4];
  Word const& d = state[(67 - I) % 4];
  Word sum = state[(64 - I) % 4] + md5_sines[I] + words[word % 16];
  Word early = round == 3 ? ~d : c ^ d;
  if constexpr (round == 1) sum += c & ~d;
  if constexpr (sizeof(Word) == 4) {
    if (!SYNOD_STD(is_constant_evaluated)()) SYNOD_FENCE(sum, early);
  }
  if constexpr (round == 0) sum += d ^ (b & early);
  if constexpr (round == 1) sum += b & d;
  if constexpr (round == 2) sum += b ^ early;
  if constexpr (round == 3) sum += c ^ (b | early);
  state[(64 - I) % 4] = b + (sum << turn | sum >> (32 - turn));
}

/// Adds a block of 16 words to the digest.
template <class Word, unsigned... I>
SYNOD_ALWAYS_INLINE constexpr void md5_steps(Word (&digest)[4], Word const* words,
                                             std::integer_sequence<unsigned, I...>) noexcept {
  Word state[4] = {digest[0], digest[1], digest[2], digest[3]};
  (md5_step<I>(state, words), ...);
  digest[0] += state[0];
  digest[1] += state[1];
  digest[2] += state[2];
  digest[3] += state[3];
}

/// How many blocks a message has with its padding: a one bit, zeros, and its length in bits.
constexpr std::size_t md5_blocks(std::size_t bytes) noexcept { return (bytes + 8) / 64 + 1; }

/// Writes the nonzero words of a block of the padded message, `stride` elements apart.
SYNOD_ALWAYS_INLINE constexpr void md5_read(std::string_view bytes, std::size_t block,
                                            std::uint32_t* words, std::size_t stride) noexcept {
  std::size_t at = 64 * block;
  std::size_t word = 0;
  for (; word < 16 && at + 4 <= bytes.size(); ++word, at += 4)
    words[word * stride] = load32(bytes.data() + at);
  if (word < 16 && at <= bytes.size()) {
    std::uint64_t last = 0x80;
    if (bytes.size() >= 4) {
      last = (last << 32 | load32(bytes.data() + bytes.size() - 4)) >> 8 * (4 - bytes.size() % 4);
    } else {
      for (std::size_t i = bytes.size(); i-- > 0;) last = last << 8 | load8(bytes.data() + i);
    }
    words[word * stride] = static_cast<std::uint32_t>(last);
  }
  if (block + 1 != md5_blocks(bytes.size())) return;
  words[14 * stride] = static_cast<std::uint32_t>(bytes.size() << 3);
  words[15 * stride] = static_cast<std::uint32_t>(std::uint64_t{bytes.size()} >> 29);
}

}  // namespace detail

/// MD5 of the bytes. O(bytes), no allocation; also while compiling.
constexpr md5_digest md5(std::string_view bytes) noexcept {
  using detail::md5_start;
  std::uint32_t digest[4] = {md5_start[0], md5_start[1], md5_start[2], md5_start[3]};
  for (std::size_t block = 0; block < detail::md5_blocks(bytes.size()); ++block) {
    std::uint32_t words[16] = {};
    detail::md5_read(bytes, block, words, 1);
    detail::md5_steps(digest, words, std::make_integer_sequence<unsigned, 64>{});
  }
  return {digest[0], digest[1], digest[2], digest[3]};
}

}  // namespace synod::inline SYNOD_ABI
