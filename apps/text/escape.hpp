// SPDX-License-Identifier: BSL-1.0
// Makes untrusted text safe for one line of a log or a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace text {

/// Writes control characters and invalid UTF-8 as `\n`, `\r`, `\t` or `\xNN`. Backslashes are kept,
/// so escaping twice changes nothing. The result is for display and cannot be decoded.
std::string escaped(std::string_view raw);

/// A value for an error message: escaped, in single quotes, and cut with "..." after `max_bytes`.
std::string excerpt(std::string_view raw, std::size_t max_bytes = 80);

}  // namespace text
