// SPDX-License-Identifier: BSL-1.0
// Names, numbers and bytes as other systems store them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Nothing unless the whole text is a number in range.
template <class Integer>
std::optional<Integer> to_number(std::string_view text, int base = 10) {
  Integer value = 0;
  auto const parsed = std::from_chars(text.data(), text.data() + text.size(), value, base);
  if (parsed.ec != std::errc{} || parsed.ptr != text.data() + text.size()) return std::nullopt;
  return value;
}

/// Keeps empty parts, so the result is never empty.
inline std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> parts(1);
  for (char const c : text) c == separator ? (void)parts.emplace_back() : parts.back().push_back(c);
  return parts;
}

inline bool mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}
inline bool has_control_character(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](unsigned char c) { return c < 0x20 || c == 0x7f; });
}

/// Segments between single slashes. Those that end in `.synod` hold the handles' own data.
inline bool is_path(std::string_view name) {
  auto const segments = split(name, '/');
  return !has_control_character(name) &&
         std::none_of(segments.begin(), segments.end(), [](std::string const& each) {
           return each.empty() || each == "." || each == ".." || each.ends_with(".synod");
         });
}

inline std::string random_uuid() {
  std::string text = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";
  std::uint64_t bits = 0;
  int used = 0;
  for (char& c : text) {
    if (c == '-') continue;
    bits = used++ % 16 == 0 ? random_bits() : bits >> 4;
    c = "0123456789abcdef"[bits & 15];
  }
  return text;
}

/// Folds `text` into a hash of a sequence.
inline std::uint64_t hash_with(std::uint64_t hash, std::string_view text) {
  for (char const c : text) hash = mix64(hash) + static_cast<unsigned char>(c);
  return mix64(hash + text.size() + 1);
}

/// RFC 3986. Slashes stay.
inline std::string percent_encoded(std::string_view bytes) {
  std::string text;
  for (char const c : bytes) {
    bool const is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (is_letter || (c >= '-' && c <= '9') || c == '_' || c == '~') {
      text += c;
    } else {
      auto const byte = static_cast<unsigned char>(c);
      text += {'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]};
    }
  }
  return text;
}
/// A `%` that begins no escape stays.
inline std::string percent_decoded(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    bool const may_be_escape = text[i] == '%' && i + 2 < text.size();
    int const byte = may_be_escape ? to_number<int>(text.substr(i + 1, 2), 16).value_or(-1) : -1;
    bytes += byte < 0 ? text[i] : static_cast<char>(byte);
    if (byte >= 0) i += 2;
  }
  return bytes;
}

inline constexpr std::string_view base64_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

inline std::string to_base64(std::string_view bytes) {
  std::string text;
  std::uint32_t bits = 0;
  int count = 0;
  for (char const c : bytes) {
    bits = (bits << 8) | static_cast<unsigned char>(c);
    for (count += 8; count >= 6; count -= 6) text += base64_digits[(bits >> (count - 6)) & 63];
  }
  if (count != 0) text += base64_digits[(bits << (6 - count)) & 63];
  return text.append((4 - text.size() % 4) % 4, '=');
}
/// Stops at the padding, or at any other character that is no digit.
inline std::string from_base64(std::string_view text) {
  std::string bytes;
  std::size_t bits = 0;
  int count = 0;
  for (char const c : text.substr(0, text.find_first_not_of(base64_digits))) {
    bits = (bits << 6) | base64_digits.find(c);
    for (count += 6; count >= 8; count -= 8) bytes += static_cast<char>(bits >> (count - 8));
  }
  return bytes;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote

#include "synod/base/detail/restore_macros.inc"
