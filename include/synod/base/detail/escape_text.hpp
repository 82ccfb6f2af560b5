// SPDX-License-Identifier: BSL-1.0
// Turns any bytes into text for a label or a page.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Of the valid UTF-8 sequence at the front of `text`; 0 if there is none.
inline std::size_t utf8_length(std::string_view text) noexcept {
  auto const byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (byte(0) < 0x80) return 1;
  if (byte(0) < 0xc2 || byte(0) > 0xf4) return 0;
  std::size_t const length = 2U + (byte(0) >= 0xe0 ? 1U : 0U) + (byte(0) >= 0xf0 ? 1U : 0U);
  if (text.size() < length) return 0;
  std::uint32_t code = byte(0) & (0x7fU >> length);
  for (std::size_t at = 1; at < length; ++at) {
    if ((byte(at) & 0xc0U) != 0x80) return 0;
    code = code << 6 | (byte(at) & 0x3fU);
  }
  bool const is_overlong = (length == 3 && code < 0x800) || (length == 4 && code < 0x10000);
  return is_overlong || (code >= 0xd800 && code <= 0xdfff) || code > 0x10ffff ? 0 : length;
}

/// Of the control character, line separator or direction control at the front of the UTF-8 text; 0
/// if there is none.
inline std::size_t control_length(std::string_view text) noexcept {
  auto const byte = [&](std::size_t at) -> unsigned {
    return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
  };
  if (byte(0) < 0x20 || byte(0) == 0x7f) return 1;
  unsigned const two = byte(0) << 8U | byte(1);
  if ((two >= 0xc280 && two <= 0xc29f) || two == 0xd89c) return 2;  // U+0080 to U+009F, U+061C
  unsigned const three = two << 8U | byte(2);
  bool const is_control = three == 0xe2808e || three == 0xe2808f ||    // U+200E, U+200F
                          (three >= 0xe280a8 && three <= 0xe280ae) ||  // U+2028 to U+202E
                          (three >= 0xe281a6 && three <= 0xe281a9);    // U+2066 to U+2069
  return is_control ? 3 : 0;
}

/// The bytes of controls and of invalid UTF-8 become `\xNN`. So does a backslash that would read as
/// such an escape, so different inputs stay different. `replace(c)` returns a replacement or null.
std::string escape_text(std::string_view raw, auto const& replace) {
  std::string out;
  auto const put = [&](char c) {
    char const* const other = replace(c);
    other != nullptr ? out += other : out += c;
  };
  while (!raw.empty()) {
    constexpr std::string_view digits = "0123456789abcdef";
    auto const first = static_cast<unsigned char>(raw.front());
    bool const reads_as_escape = raw.size() >= 4 && raw.starts_with("\\x") &&
                                 digits.find(raw[2]) != digits.npos &&
                                 digits.find(raw[3]) != digits.npos;
    // The remaining bytes of a control are invalid on their own.
    std::size_t const length = reads_as_escape || control_length(raw) != 0 ? 0 : utf8_length(raw);
    if (length == 0) {
      for (char const c : {'\\', 'x', digits[first >> 4U], digits[first & 15U]}) put(c);
    }
    for (char const c : raw.substr(0, length)) put(c);
    raw.remove_prefix(length == 0 ? 1 : length);
  }
  return out;
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
