// SPDX-License-Identifier: BSL-1.0
// Key files: one key per line.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/tool/files.hpp"

namespace tool {

enum class key_syntax {
  text,     ///< an empty line is the empty key only between other keys; no outer blanks
  trimmed,  ///< the same, but outer blanks are removed
  exact,    ///< every line is a key, byte for byte, up to its LF or CRLF
};

class key_list {
 public:
  key_list() = default;
  /// Throws `bad_input` and `text::read_error`.
  key_list(text::source input, key_syntax syntax, warning_handler const& warn);
  key_list(key_list const&) = delete;
  key_list& operator=(key_list const&) = delete;

  std::vector<std::string_view> const& keys() const { return keys_; }

 private:
  std::string content_;                 // every key, followed by LF
  std::vector<std::string_view> keys_;  // into content_
};

}  // namespace tool
