// SPDX-License-Identifier: BSL-1.0
// Keeps names and addresses from forging log lines or controlling a terminal.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <string>
#include <string_view>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// The length of the control character or line separator that starts the UTF-8 text; 0: none does.
inline std::size_t control_length(std::string_view text) noexcept {
  auto const byte = [&](std::size_t at) { return static_cast<unsigned char>(text[at]); };
  if (byte(0) < 0x20 || byte(0) == 0x7f) return 1;
  if (byte(0) == 0xc2 && text.size() > 1 && byte(1) >= 0x80 && byte(1) < 0xa0) return 2;
  return text.starts_with("\xe2\x80\xa8") || text.starts_with("\xe2\x80\xa9") ? 3 : 0;
}

/// Writes the bytes of control characters in hexadecimal. Applying it twice changes nothing more.
inline std::string single_line(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string line;
  while (!text.empty()) {
    std::size_t const length = control_length(text);
    if (length == 0) line += text.front();
    for (char const c : text.substr(0, length)) {
      std::size_t const byte = static_cast<unsigned char>(c);
      line += {'\\', 'x', digits[byte / 16], digits[byte % 16]};
    }
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return line;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
