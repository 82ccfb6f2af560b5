// SPDX-License-Identifier: BSL-1.0
// Text of unknown origin, character by character.
#pragma once

#include <boost/locale/utf.hpp>

#include <cstddef>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A UTF-8 character, or one byte that begins none.
struct utf8_character {
  std::string_view bytes;
  char32_t code = 0xfffd;
  bool is_valid = false;
};

/// Removes and returns the first character of `text`, which must not be empty.
inline utf8_character take_character(std::string_view& text) noexcept {
  namespace utf = boost::locale::utf;
  char const* end = text.data();
  utf::code_point const code = utf::utf_traits<char>::decode(end, end + text.size());
  utf8_character taken{text.substr(0, 1)};
  if (code != utf::illegal && code != utf::incomplete)
    taken = {text.substr(0, static_cast<std::size_t>(end - text.data())), code, true};
  text.remove_prefix(taken.bytes.size());
  return taken;
}

inline bool is_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    if (!take_character(text).is_valid) return false;
  }
  return true;
}

}  // namespace synod::inline SYNOD_ABI::detail
