// SPDX-License-Identifier: BSL-1.0
// Turns any bytes into text for a log, a terminal, a label or a page.
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/utf8.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Whether a code point is a control character, a line separator or a direction control.
constexpr bool is_control(char32_t code) noexcept {
  return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069) || code == 0x061c || code == 0x200e || code == 0x200f;
}

enum class escape_style : std::uint8_t {
  plain,     ///< escaping twice changes nothing more
  named,     ///< the same, with `\n`, `\r` and `\t`
  distinct,  ///< also escapes a backslash that reads as an escape, so different inputs stay so
};

/// Writes the bytes of controls and of invalid UTF-8 as `\xNN`.
inline std::string escape_controls(std::string_view raw, escape_style style) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  while (!raw.empty()) {
    bool const is_ambiguous = style == escape_style::distinct && raw.starts_with("\\x") &&
                              raw.size() >= 4 &&
                              raw.substr(2, 2).find_first_not_of(digits) == raw.npos;
    auto const [bytes, code, is_valid] = take_character(raw);
    if (is_valid && !is_control(code) && !is_ambiguous) {
      out += bytes;
    } else if (style == escape_style::named && (code == '\n' || code == '\r' || code == '\t')) {
      out += code == '\n' ? "\\n" : code == '\r' ? "\\r" : "\\t";
    } else {
      for (char const byte : bytes) {
        char escape[5];
        std::snprintf(escape, sizeof escape, "\\x%02x", static_cast<unsigned char>(byte));
        out += escape;
      }
    }
  }
  return out;
}

/// Escapes in the `distinct` style. Then `replace(c)` returns a byte's replacement, or null.
std::string escape_text(std::string_view raw, auto const& replace) {
  std::string out;
  for (char const c : escape_controls(raw, escape_style::distinct)) {
    char const* const other = replace(c);
    other != nullptr ? out += other : out += c;
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI::detail
