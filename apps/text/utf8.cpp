// SPDX-License-Identifier: BSL-1.0
#include "apps/text/utf8.hpp"

#include <algorithm>
#include <array>

namespace text {
namespace {

std::size_t columns_of(char32_t code) {
  if (code < 0x300) return 1;
  auto const in = [code](char32_t first, char32_t last) { return code >= first && code <= last; };
  if (in(0x300, 0x36f) || in(0x200b, 0x200f) || in(0x3099, 0x309a) || in(0xfe00, 0xfe0f)) return 0;
  bool const wide = in(0x1100, 0x115f) || in(0x2e80, 0xa4cf) || in(0xac00, 0xd7a3) ||
                    in(0xf900, 0xfaff) || in(0xff01, 0xff60) || in(0x1f300, 0x1faff) ||
                    in(0x20000, 0x3fffd);
  return wide ? 2 : 1;
}

}  // namespace

std::size_t character(std::string_view text) {
  auto const byte = [text](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0u;
  };
  unsigned const lead = byte(0);
  if (lead < 0x80) return text.empty() ? 0 : 1;
  if (lead < 0xc2 || lead > 0xf4) return 0;
  std::size_t const length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  unsigned code = lead & (0xffu >> (length + 1));
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
    code = code << 6 | (byte(i) & 0x3f);
  }
  constexpr std::array<unsigned, 5> least{0, 0, 0x80, 0x800, 0x10000};
  bool const surrogate = code >= 0xd800 && code <= 0xdfff;
  return code >= least[length] && code <= 0x10ffff && !surrogate ? length : 0;
}

char32_t code_point(std::string_view bytes) {
  char32_t code = static_cast<unsigned char>(bytes[0]);
  if (bytes.size() > 1) code &= 0xffu >> (bytes.size() + 1);
  for (char const byte : bytes.substr(1))
    code = code << 6 | (static_cast<unsigned char>(byte) & 0x3fu);
  return code;
}

void append_utf8(std::string& out, char32_t code) {
  constexpr std::array<unsigned, 4> leads{0, 0xc0, 0xe0, 0xf0};
  unsigned tail = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>(leads[tail] | code >> (6 * tail));
  while (tail-- > 0) out += static_cast<char>(0x80 | (code >> (6 * tail) & 0x3f));
}

bool is_utf8(std::string_view text) {
  while (std::size_t const length = character(text)) text.remove_prefix(length);
  return text.empty();
}

std::size_t width(std::string_view text) {
  std::size_t columns = 0;
  while (!text.empty()) {
    std::size_t const length = character(text);
    columns += length > 1 ? columns_of(code_point(text.substr(0, length))) : 1;
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return columns;
}

}  // namespace text
