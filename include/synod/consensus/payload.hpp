// SPDX-License-Identifier: BSL-1.0
// The bytes of entries as they travel and rest: each entry a 32-bit little-endian length and its
// content, one after another. Cores never see them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// So many framed entries. Refers to its bytes: of an event, they live while its step runs; of a
/// storage, until it is written to.
struct payload {
  std::span<std::byte const> bytes;
  std::uint32_t entries = 0;
};

inline constexpr std::size_t entry_header_bytes = 4;

/// Bytes that an entry of `content` bytes takes in a payload.
constexpr std::size_t framed_bytes(std::size_t content) noexcept {
  return entry_header_bytes + content;
}

/// Writes one entry to `out`, which holds at least framed_bytes(content.size()); returns its size.
inline std::size_t frame_entry(std::span<std::byte const> content, std::byte* out) noexcept {
  auto const length = static_cast<std::uint32_t>(content.size());
  out[0] = static_cast<std::byte>(length);
  out[1] = static_cast<std::byte>(length >> 8);
  out[2] = static_cast<std::byte>(length >> 16);
  out[3] = static_cast<std::byte>(length >> 24);
  if (length != 0) std::memcpy(out + entry_header_bytes, content.data(), length);
  return framed_bytes(length);
}

/// The length field of the entry at `at`.
inline std::uint32_t framed_length(std::byte const* at) noexcept {
  return std::to_integer<std::uint32_t>(at[0]) | std::to_integer<std::uint32_t>(at[1]) << 8 |
         std::to_integer<std::uint32_t>(at[2]) << 16 | std::to_integer<std::uint32_t>(at[3]) << 24;
}

/// Walks the entries of a well-formed payload.
class payload_reader {
 public:
  explicit payload_reader(payload const& p) noexcept : at_(p.bytes.data()), left_(p.entries) {}

  bool done() const noexcept { return left_ == 0; }
  /// The content of the next entry.
  std::span<std::byte const> next() noexcept {
    std::uint32_t const length = framed_length(at_);
    std::span<std::byte const> const content{at_ + entry_header_bytes, length};
    at_ += framed_bytes(length);
    --left_;
    return content;
  }

 private:
  std::byte const* at_;
  std::uint32_t left_;
};

namespace detail {
inline constexpr char const* unframed_payload =
    "payload: the bytes are not that many framed entries; write each command with frame_entry";

/// The bytes that the entries take, or more than there are. Reads only the payload.
/// `on_end` gets the offset behind each entry.
SYNOD_ALWAYS_INLINE inline std::uint64_t framed_size(payload const& given, auto on_end) noexcept {
  auto const last_header =
      static_cast<std::int64_t>(given.bytes.size()) - std::int64_t{entry_header_bytes};
  std::int64_t end = 0;
  for (std::uint32_t left = given.entries; left != 0; --left) {
    if (end > last_header) [[unlikely]]
      return ~std::uint64_t{0};
    end += std::int64_t{entry_header_bytes} + framed_length(given.bytes.data() + end);
    on_end(end);
  }
  return static_cast<std::uint64_t>(end);
}
/// The framed size of each entry, if there are many, all have that size and they fill the bytes;
/// otherwise 0. Faster than `framed_size`, which must wait for each length field in turn.
SYNOD_NOINLINE inline std::size_t uniform_size_of_many(std::span<std::byte const> bytes,
                                                       std::uint32_t entries) noexcept {
  payload const given{bytes, entries};
  std::size_t const total = given.bytes.size();
  if (total < entry_header_bytes || total > UINT32_MAX) return 0;
  std::uint32_t const length = framed_length(given.bytes.data());
  std::size_t const size = framed_bytes(length);
  if (length > total || std::uint64_t{size} * given.entries != total) return 0;
  auto const differs = [&](std::byte const* at) { return framed_length(at) != length; };
  std::byte const* at = given.bytes.data();
  for (std::uint32_t left = given.entries / 4; left != 0; --left, at += 4 * size) {
    if (differs(at) || differs(at + size) || differs(at + (2 * size)) || differs(at + (3 * size)))
      return 0;
  }
  for (std::uint32_t left = given.entries % 4; left != 0; --left, at += size) {
    if (differs(at)) return 0;
  }
  return size;
}
SYNOD_ALWAYS_INLINE inline std::size_t uniform_size(payload const& given) noexcept {
  return given.entries < 8 ? 0 : uniform_size_of_many(given.bytes, given.entries);
}
SYNOD_ALWAYS_INLINE inline std::uint64_t framed_size(payload const& given) noexcept {
  if (given.entries == 0) return 0;
  if (given.entries == 1 && given.bytes.size() >= entry_header_bytes) [[likely]]
    return std::uint64_t{entry_header_bytes} + framed_length(given.bytes.data());
  return uniform_size(given) != 0 ? given.bytes.size() : framed_size(given, [](std::int64_t) {});
}
}  // namespace detail

/// The payload in bytes from outside: empty unless they are exactly whole entries.
inline std::optional<payload> parse_payload(std::span<std::byte const> bytes) noexcept {
  std::uint32_t entries = 0;
  std::size_t at = 0;
  while (at != bytes.size()) {
    if (bytes.size() - at < entry_header_bytes) return std::nullopt;
    std::size_t const length = framed_length(bytes.data() + at);
    if (bytes.size() - at - entry_header_bytes < length) return std::nullopt;
    at += framed_bytes(length);
    ++entries;
  }
  return payload{bytes, entries};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
