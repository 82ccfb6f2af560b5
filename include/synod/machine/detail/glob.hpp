// SPDX-License-Identifier: BSL-1.0
// Patterns for names, as Redis has them.
#pragma once

#include <cstddef>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::machine {

namespace detail {

// Matches one element of the pattern that is no star; `at` moves behind it. From `unclosed` on
// there is known to be no `]`.
constexpr bool matches_one(std::string_view pattern, std::size_t& at, std::size_t& unclosed,
                           char c) noexcept {
  if (pattern[at] == '?') return ++at, true;
  if (pattern[at] == '[' && at < unclosed) {
    std::size_t const end = pattern.find(']', at + 1);
    if (end != pattern.npos) {
      bool const inverted = pattern[at + 1] == '^';
      bool in = false;
      for (std::size_t i = at + (inverted ? 2 : 1); i < end; ++i) {
        if (i + 2 < end && pattern[i + 1] == '-') {
          in = in || (pattern[i] <= c && c <= pattern[i + 2]);
          i += 2;
        } else {
          in = in || pattern[i] == c;
        }
      }
      at = end + 1;
      return in != inverted;
    }
    unclosed = at;
  }
  if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
  return pattern[at++] == c;
}

}  // namespace detail

/// Whether all of a text is as the pattern says: `*` any characters, `?` one, `[abc]`, `[a-c]` and
/// `[^a]` one of these, or of the others, and `\` the next one itself. Takes at most the product of
/// the two lengths.
constexpr bool matches_glob(std::string_view pattern, std::string_view text) noexcept {
  std::size_t p = 0;
  std::size_t t = 0;
  std::size_t after_star = pattern.npos;  // where to go on when the last star takes one more
  std::size_t star_took_to = 0;
  std::size_t unclosed = pattern.npos;
  while (t < text.size()) {
    if (p < pattern.size() && pattern[p] == '*') {
      after_star = ++p;
      star_took_to = t;
      continue;
    }
    if (p < pattern.size() && detail::matches_one(pattern, p, unclosed, text[t])) {
      ++t;
      continue;
    }
    if (after_star == pattern.npos) return false;
    p = after_star;
    t = ++star_took_to;
  }
  while (p < pattern.size() && pattern[p] == '*') ++p;
  return p == pattern.size();
}

}  // namespace synod::inline SYNOD_ABI::machine
