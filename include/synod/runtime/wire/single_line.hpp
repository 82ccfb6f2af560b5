// SPDX-License-Identifier: BSL-1.0
// Keeps names and addresses from forging log lines or controlling a terminal.
#pragma once

#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/escape_text.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Writes controls and invalid UTF-8 in hexadecimal. Applying it twice changes nothing more.
inline std::string single_line(std::string_view text) {
  return synod::detail::escape_controls(text, synod::detail::escape_style::plain);
}

}  // namespace synod::inline SYNOD_ABI::runtime
