// SPDX-License-Identifier: BSL-1.0
// Segments and batches of a log on plain files, byte by byte (docs/stored-formats.md).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/private_xxhash.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/store/detail/log_identity.hpp"

namespace synod::inline SYNOD_ABI::wal {

inline constexpr std::uint32_t format_version = 1;
/// What a disk writes at once, or a multiple of it. A batch begins a block of its own, so that a
/// write never touches a block in which something is already on disk.
inline constexpr std::size_t block_bytes = 4096;

constexpr std::uint64_t whole_blocks(std::uint64_t bytes) noexcept {
  return (bytes + block_bytes - 1) / block_bytes * block_bytes;
}

/// The first block of a segment: one use of its file.
struct segment_header {
  log_identity owner;
  std::uint64_t incarnation = 0;
  std::uint64_t secret = 0;  ///< in every checksum: nothing that a client wrote looks like a batch
  std::uint64_t sequence = 0;  ///< counts the uses of all files, from 1 on
  std::uint64_t bytes = 0;     ///< the length of the file
};

inline constexpr std::uint32_t segment_letters = 0x474f4c53;  // "SLOG", least byte first

namespace format {
inline constexpr std::size_t sealed_from = 16;  // offset in the block, up to its end
inline constexpr std::size_t name_at = 64;

inline std::uint64_t header_checksum(std::span<std::byte const> block) noexcept {
  return synod::detail::xxhash::xxh3(block.data() + sealed_from, block_bytes - sealed_from,
                                     synod::detail::number_at(block.data() + 4, 4));
}
}  // namespace format

/// Fills a block.
inline void write_header(segment_header const& h, std::span<std::byte> block) noexcept {
  std::memset(block.data(), 0, block_bytes);
  using synod::detail::put_number;
  put_number(block.data(), segment_letters, 4);
  put_number(block.data() + 4, format_version, 4);
  std::uint64_t const numbers[] = {h.sequence,    h.bytes,  h.owner.node.value,
                                   h.incarnation, h.secret, h.owner.cluster.size()};
  std::byte* at = block.data() + format::sealed_from;
  for (std::uint64_t const n : numbers) put_number(at, n, 8), at += 8;
  std::memcpy(at, h.owner.cluster.data(), h.owner.cluster.size());
  put_number(block.data() + 8, format::header_checksum(block), 8);
}

/// Errors: `corrupt` (no sound header), `bad_input` (one of another version).
inline result<segment_header> read_header(std::span<std::byte const> block) {
  using synod::detail::number_at;
  if (number_at(block.data(), 4) != segment_letters ||
      number_at(block.data() + 8, 8) != format::header_checksum(block)) {
    return error{errc::corrupt, "segment: invalid header", 0};
  }
  if (number_at(block.data() + 4, 4) != format_version) {
    return error{errc::bad_input, "segment: another version", 4};
  }
  auto const number = [&](std::size_t i) {
    return number_at(block.data() + format::sealed_from + 8 * i, 8);
  };
  segment_header h;
  h.sequence = number(0);
  h.bytes = number(1);
  h.owner.node = {number(2)};
  h.incarnation = number(3);
  h.secret = number(4);
  h.owner.cluster.assign(reinterpret_cast<char const*>(block.data() + format::name_at),
                         static_cast<std::size_t>(std::min<std::uint64_t>(number(5), 255)));
  return h;
}

/// What one sync brings to disk: a head and records (records.hpp).
struct batch_head {
  std::uint64_t checksum = 0;  ///< of the other numbers
  std::uint64_t segment = 0;   ///< the sequence of the segment it was written to
  std::uint64_t number = 0;    ///< counts batches, from 1 on, over all segments
  std::uint64_t durable = 0;   ///< the last batch that was on disk before this one was written
  std::uint64_t previous = 0;  ///< the checksum of the head before
  std::uint64_t needed = 0;    ///< the first segment that was still needed then
  std::uint64_t files = 0;     ///< how many files of segments there were
  std::uint64_t bytes = 0;     ///< of records
  std::uint64_t records = 0;   ///< their checksum
};

inline constexpr std::size_t head_bytes = std::size_t{9} * 8;

namespace format {
// A batch that stands in another place than it was written to is none.
inline std::uint64_t seed(std::uint64_t secret, std::uint64_t segment,
                          std::uint64_t offset) noexcept {
  return mix64(mix64(secret + segment) + offset);
}
inline std::uint64_t head_checksum(std::byte const* head, std::uint64_t seed) noexcept {
  return synod::detail::xxhash::xxh3(head + 8, head_bytes - 8, seed);
}
}  // namespace format

/// Completes the head of a batch, whose records stand behind room for it, and writes it there.
/// `offset` is the place of the batch in its segment.
inline void seal_batch(batch_head& head, std::uint64_t secret, std::uint64_t offset,
                       std::span<std::byte> batch) noexcept {
  std::uint64_t const seed = format::seed(secret, head.segment, offset);
  head.bytes = batch.size() - head_bytes;
  head.records = synod::detail::xxhash::xxh3(batch.data() + head_bytes,
                                             static_cast<std::size_t>(head.bytes), seed);
  std::uint64_t const numbers[] = {head.segment, head.number, head.durable, head.previous,
                                   head.needed,  head.files,  head.bytes,   head.records};
  std::byte* at = batch.data() + 8;
  for (std::uint64_t const n : numbers) synod::detail::put_number(at, n, 8), at += 8;
  head.checksum = format::head_checksum(batch.data(), seed);
  synod::detail::put_number(batch.data(), head.checksum, 8);
}

/// The sound head at `offset` of a segment, whose bytes from there on these are.
inline std::optional<batch_head> read_head(std::span<std::byte const> bytes, std::uint64_t secret,
                                           std::uint64_t offset) noexcept {
  if (bytes.size() < head_bytes) return std::nullopt;
  auto const number = [&](std::size_t i) {
    return synod::detail::number_at(bytes.data() + 8 * i, 8);
  };
  batch_head const head{number(0), number(1), number(2), number(3), number(4),
                        number(5), number(6), number(7), number(8)};
  if (head.checksum == 0 ||
      head.checksum !=
          format::head_checksum(bytes.data(), format::seed(secret, head.segment, offset))) {
    return std::nullopt;
  }
  return head;
}

/// The records behind a sound head, where they are sound too.
inline std::optional<std::span<std::byte const>> read_batch(batch_head const& head,
                                                            std::span<std::byte const> bytes,
                                                            std::uint64_t secret,
                                                            std::uint64_t offset) noexcept {
  if (bytes.size() - head_bytes < head.bytes) return std::nullopt;
  auto const records = bytes.subspan(head_bytes, static_cast<std::size_t>(head.bytes));
  if (synod::detail::xxhash::xxh3(records.data(), records.size(),
                                  format::seed(secret, head.segment, offset)) != head.records) {
    return std::nullopt;
  }
  return records;
}

}  // namespace synod::inline SYNOD_ABI::wal
