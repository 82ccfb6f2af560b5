// SPDX-License-Identifier: BSL-1.0
#include "apps/text/escape.hpp"

#include <algorithm>

#include "apps/text/utf8.hpp"

namespace text {
namespace {

std::string escaped_byte(char byte) {
  if (byte == '\n') return "\\n";
  if (byte == '\r') return "\\r";
  if (byte == '\t') return "\\t";
  constexpr std::string_view digits = "0123456789abcdef";
  std::size_t const value = static_cast<unsigned char>(byte);
  return {'\\', 'x', digits[value / 16], digits[value % 16]};
}

}  // namespace

bool is_control(char32_t code) {
  return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069) || code == 0x061c || code == 0x200e || code == 0x200f;
}

std::string escaped(std::string_view raw) {
  std::string result;
  result.reserve(raw.size());
  while (!raw.empty()) {
    std::size_t const length = character(raw);
    std::string_view const bytes = raw.substr(0, std::max<std::size_t>(length, 1));
    if (length != 0 && !is_control(code_point(bytes))) {
      result += bytes;
    } else {
      for (char const byte : bytes) result += escaped_byte(byte);
    }
    raw.remove_prefix(bytes.size());
  }
  return result;
}

std::string excerpt(std::string_view raw, std::size_t max_bytes) {
  std::size_t end = 0;
  while (end < std::min(raw.size(), max_bytes)) {
    end += std::max<std::size_t>(character(raw.substr(end)), 1);
  }
  return std::string{"'"}
      .append(escaped(raw.substr(0, end)))
      .append(end < raw.size() ? "...'" : "'");
}

}  // namespace text
