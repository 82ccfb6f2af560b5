// SPDX-License-Identifier: BSL-1.0
// Splits PEM text into blocks. OpenSSL's reader silently skips a block whose first line is
// indented or damaged, which would drop an authority from a bundle.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

struct pem_block {
  std::string_view label;  ///< such as "CERTIFICATE"
  std::size_t line = 0;
  std::string_view body;  ///< between the markers: base64 and blanks, unless it is encrypted

  bool is_encrypted() const noexcept {
    return label.starts_with("ENCRYPTED") || body.find("Proc-Type:") != body.npos;
  }
};

inline std::string at_line(std::size_t line, std::string_view what) {
  return "line " + std::to_string(line) + ": " + std::string(what);
}

/// Reduces text to ASCII with LF line endings, in place. PEM needs no other characters, and editors
/// add invisible ones, such as U+FEFF and no-break spaces.
inline void reduce_to_ascii(std::string& text) {
  std::size_t size = 0;
  char previous = 0;
  for (char const c : text) {
    if (static_cast<unsigned char>(c) > 0x7f) continue;
    if (c != '\n' || previous != '\r') text[size++] = c == '\r' ? '\n' : c;
    previous = c;
  }
  std::fill(text.begin() + static_cast<std::ptrdiff_t>(size), text.end(), '\0');  // may be a key
  text.resize(size);
}

/// Returns the error, if any. The blocks point into `text`. Other text and `#` lines are skipped.
inline std::string split_pem(std::string_view text, std::vector<pem_block>& blocks) {
  constexpr std::string_view begin = "-----BEGIN ";
  constexpr std::string_view dashes = "-----";
  std::size_t number = 1;
  auto const take = [&](std::size_t count) {
    std::string_view const taken = text.substr(0, count);
    number += static_cast<std::size_t>(std::count(taken.begin(), taken.end(), '\n'));
    text.remove_prefix(taken.size());
    return taken;
  };
  for (;;) {
    take(text.find_first_not_of(" \t\n"));
    if (text.empty()) return {};
    if (begin.starts_with(text)) return at_line(number, "truncated PEM block");
    if (!text.starts_with(begin)) {
      std::string_view const line = take(text.find('\n'));
      bool const has_marker =
          line.find("--BEGIN ") != line.npos || line.find("--END ") != line.npos;
      if (has_marker && line.front() != '#') return at_line(number, "misplaced PEM marker");
      continue;
    }
    pem_block& block = blocks.emplace_back();
    block.line = number;
    take(begin.size());
    block.label = take(text.find(dashes));
    take(dashes.size());
    block.body = take(text.find(dashes));
    std::string const end = "-----END " + std::string(block.label) + "-----";
    if (take(end.size()) != end) return at_line(block.line, "truncated PEM block: no END line");
  }
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
