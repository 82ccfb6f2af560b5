// SPDX-License-Identifier: BSL-1.0
// Measures text for aligned output.
#pragma once

#include <cstddef>
#include <string_view>

namespace text {

/// How many columns UTF-8 text takes in a terminal: two for East Asian characters and emoji, none
/// for combining accents, and one for a character that the system does not know.
std::size_t width(std::string_view text);

}  // namespace text
