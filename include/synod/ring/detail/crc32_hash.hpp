// SPDX-License-Identifier: BSL-1.0
// CRC-32 as the hash policy of a 32-bit layout.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr auto crc32_table = [] {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
    std::uint32_t rest = byte;
    for (int bit = 0; bit < 8; ++bit) rest = rest >> 1 ^ ((rest & 1) * 0xedb88320);
    table[byte] = rest;
  }
  return table;
}();

/// `before` is the CRC of the preceding bytes. Not Boost.CRC: rings depend on xxHash alone.
constexpr std::uint32_t crc32_of(std::string_view bytes, std::uint32_t before = 0) noexcept {
  std::uint32_t sum = ~before;
  for (char const each : bytes)
    sum = sum >> 8 ^ crc32_table[(sum ^ static_cast<unsigned char>(each)) & 0xff];
  return ~sum;
}

struct crc32_hash {
  static constexpr bool has_text_keys = true;
  static std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept {
    return (std::uint64_t{crc32_of(bytes)} << 32) ^ mix64(seed);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
