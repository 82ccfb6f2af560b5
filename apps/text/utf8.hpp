// SPDX-License-Identifier: BSL-1.0
// Text of unknown origin, character by character.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace text {

/// Stands for bytes that are no UTF-8.
inline constexpr std::string_view replacement = "\xef\xbf\xbd";  // U+FFFD

/// How many bytes the UTF-8 character at the front of a text has; 0: there is none (RFC 3629).
std::size_t character(std::string_view text);

/// Decodes `bytes`, which must be exactly one valid character.
char32_t code_point(std::string_view bytes);

/// Appends the encoding of a code point.
void append_utf8(std::string& out, char32_t code);

bool is_utf8(std::string_view text);

/// How many columns a text takes in a terminal, approximately: two for East Asian characters and
/// emoji, none for combining accents.
std::size_t width(std::string_view text);

}  // namespace text
