// SPDX-License-Identifier: BSL-1.0
// Pages through the keys of a `kv` in an order that depends only on the keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "synod/machine/detail/glob.hpp"
#include "synod/machine/detail/kv_snapshot.hpp"
#include "synod/machine/detail/kv_table.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// Cursors are exact in clients that keep numbers as doubles.
inline constexpr int scan_cursor_bits = 53;
inline constexpr int scan_tie_bits = scan_cursor_bits - segment_hash_bits;

constexpr std::uint64_t reversed_segment_hash(std::uint64_t bits) noexcept {
  std::uint64_t reversed = 0;
  for (int i = 0; i < segment_hash_bits; ++i) reversed = reversed << 1 | (bits >> i & 1);
  return reversed;
}

/// Segments split by the low bits of the hash. With those bits reversed, each segment is one
/// interval of positions, however often the table has grown.
inline std::uint64_t scan_position(std::span<std::byte const> key) noexcept {
  return reversed_segment_hash(segment_hash(key)) << scan_tie_bits |
         hash_key<xxh3>(key) >> (64 - scan_tie_bits);
}

/// Whether a key has not expired and matches a glob pattern.
inline bool is_listed(kv_head const& record, instant now,
                      std::span<std::byte const> pattern) noexcept {
  if (has_passed(record.deadline, now)) return false;
  return matches_glob({reinterpret_cast<char const*>(pattern.data()), pattern.size()},
                      {reinterpret_cast<char const*>(record.bytes()), record.key_size});
}

struct scan_page {
  record_order records;
  std::uint64_t next = 0;  ///< the position of the first record after the page; 0: there is none
};

/// The records from position `cursor` on: at most `max_keys`, whose list in a response takes at
/// most `max_bytes`. A page has at least one record and never separates equal positions.
inline scan_page scan(kv_records const& records, std::uint64_t cursor, std::size_t max_keys,
                      std::size_t max_bytes) {
  constexpr std::uint64_t end = std::uint64_t{1} << scan_cursor_bits;
  constexpr std::size_t length_bytes = sizeof(synod::detail::length_field);
  scan_page page;
  record_order ahead;
  std::size_t bytes = length_bytes;
  while (cursor < end && records.size() != 0) {
    std::uint64_t const hash = reversed_segment_hash(cursor >> scan_tie_bits);
    ahead.clear();
    if (auto const& segment = records.segment_for(hash); segment.size() != 0) {
      segment.for_each([&](kv_record const& each) {
        std::uint64_t const position = scan_position(each.key());
        if (position >= cursor) ahead.push_back({position, each.head()});
      });
    }
    sort(ahead);
    for (auto const& [position, record] : ahead) {
      bytes += 1 + length_bytes + record->key_size;
      bool const is_full = page.records.size() >= max_keys || bytes > max_bytes;
      if (is_full && !page.records.empty() && page.records.back().hash != position) {
        page.next = position;
        return page;
      }
      page.records.push_back({position, record});
    }
    cursor = (cursor | (end / records.modulus_for(hash) - 1)) + 1;
  }
  return page;
}

}  // namespace synod::inline SYNOD_ABI::machine::detail
