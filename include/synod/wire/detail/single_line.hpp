// SPDX-License-Identifier: BSL-1.0
// Keeps names and addresses from forging log lines or controlling a terminal.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <string>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/detail/escape_text.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Writes the bytes of control characters in hexadecimal. Applying it twice changes nothing more.
inline std::string single_line(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string line;
  while (!text.empty()) {
    std::size_t const length = synod::detail::control_length(text);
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
