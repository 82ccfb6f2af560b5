// SPDX-License-Identifier: BSL-1.0
// Finds damage that makes RocksDB 11.8 loop forever: a record in a manifest or write-ahead log
// whose type has changed into one of those for recycled files. This adapter never recycles files.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// The offset of the first such record in one block.
inline std::optional<std::size_t> find_recycled_record(std::span<std::byte const> block) noexcept {
  constexpr std::size_t header = 7;  // checksum (4 bytes), length (2), type (1)
  for (std::size_t at = 0; at + header <= block.size();) {
    int const type = std::to_integer<int>(block[at + 6]);
    if (type == 0) break;  // preallocated space
    if ((type >= 5 && type <= 8) || type == 11 || type == 131) return at;
    at += header + static_cast<std::size_t>(synod::detail::number_at(&block[at + 4], 2));
  }
  return std::nullopt;
}

/// The same in a file. One that cannot be read is left for RocksDB to report.
inline std::optional<std::uint64_t> find_recycled_record_in(std::filesystem::path const& file) {
  std::vector<char> block(32768);
  std::ifstream in(file, std::ios::binary);
  for (std::uint64_t offset = 0; in; offset += block.size()) {
    auto const size = static_cast<std::size_t>(in.read(block.data(), std::ssize(block)).gcount());
    auto const at = find_recycled_record(std::as_bytes(std::span{block}.first(size)));
    if (at) return offset + *at;
  }
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
