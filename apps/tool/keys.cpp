// SPDX-License-Identifier: BSL-1.0
#include "apps/tool/keys.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "synod/base/detail/utf8.hpp"

namespace tool {
namespace {

constexpr std::size_t max_key_lines = std::size_t{1} << 26;

}  // namespace

key_list::key_list(text::source input, key_syntax syntax, warning_handler const& warn) {
  bool const is_text = syntax != key_syntax::exact;
  text::line_reader lines{std::move(input),
                          {.max_bytes = std::uint64_t{4} << 30,
                           .max_line_bytes = std::size_t{1} << 20,
                           .trim = false,
                           .skip_comments = false,
                           .require_utf8 = false,
                           .exact = !is_text}};
  bool warned = false;
  std::size_t with_blanks = 0;  // a line; those after the last key do not count
  text::line line;
  auto const here = [&] { return position(lines.name(), line.number); };
  while (lines.next(line)) {
    if (line.number > max_key_lines) throw bad_input{here() + ": more than 2^26 keys"};
    std::string_view key = is_text ? text::trimmed(line.text) : std::string_view{line.text};
    if (key.ends_with('\r')) key.remove_suffix(1);
    if (is_text && !synod::detail::is_utf8(key) && !std::exchange(warned, true))
      warn(here() + ": not UTF-8 text; hashing the raw bytes");
    if (is_text && key.empty() && content_.empty()) continue;
    if (syntax == key_syntax::text && with_blanks == 0 && key.size() != line.text.size())
      with_blanks = line.number;
    if (with_blanks != 0 && !key.empty()) {
      throw bad_input{position(lines.name(), with_blanks) +
                      ": the key begins or ends with a blank, which changes its owner; pass "
                      "--exact-keys to keep blanks, or --trim-keys to remove them"};
    }
    content_.append(key).push_back('\n');
  }
  while (is_text && content_.ends_with("\n\n")) content_.pop_back();

  keys_.reserve(line.number);
  for (std::string_view rest = content_; !rest.empty();) {
    keys_.push_back(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(keys_.back().size() + 1);
  }
}

}  // namespace tool
