// SPDX-License-Identifier: BSL-1.0
// Many hashes looked up at once: their lines are fetched ahead of their turn.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/ring/detail/line.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// So many look-ups ahead a line is fetched.
inline constexpr std::size_t lines_ahead = 24;

/// Writes the owner of each of `count` hashes, or `not_in_line`; of `ahead` hashes more behind them
/// the lines are fetched. True when every line knew.
template <class Line>
bool owners_in(Line const* lines, unsigned bits, std::uint64_t const* hashes, std::size_t count,
               std::size_t ahead, std::uint32_t* out) noexcept {
  bool all = true;
  // Fetching costs more than it saves while the lines fit into the second-level cache.
  std::size_t const fetched = bits > 12 ? count + ahead : 0;
  for (std::size_t i = 0; i < count; ++i) {
    if (i + lines_ahead < fetched) {
      SYNOD_PREFETCH(&lines[place_of(hashes[i + lines_ahead], bits).bucket]);
    }
    auto const [bucket, suffix] = place_of(hashes[i], bits);
    out[i] = owner_in(lines[bucket], suffix);
    if (out[i] == not_in_line) [[unlikely]]
      all = false;
  }
  return all;
}

}  // namespace synod::inline SYNOD_ABI::detail
