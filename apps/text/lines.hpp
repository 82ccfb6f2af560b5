// SPDX-License-Identifier: BSL-1.0
// The reader for every text file that a person writes. Accepts UTF-8, with or without a leading
// mark (U+FEFF), and lines that end in LF, CRLF or CR. Yields numbered lines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace text {

/// `what()` is "file: cause" or "file:line: cause". It never quotes the file's content.
struct read_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct read_options {
  std::uint64_t max_bytes = std::uint64_t{16} << 20;
  std::size_t max_line_bytes = std::size_t{64} << 10;
  bool trim = true;           ///< remove surrounding blanks and skip empty lines
  bool skip_comments = true;  ///< skip lines whose first non-blank character is '#'
  bool require_utf8 = true;   ///< reject invalid UTF-8
  bool exact = false;         ///< only LF ends a line, and NUL and a leading mark are data
};

struct line {
  std::size_t number = 0;  ///< from 1, counting skipped lines
  std::string text;        ///< without the line ending
};

/// A named stream of bytes. `next` returns a chunk that is valid until the next call, or an empty
/// one at the end.
struct source {
  std::string name;
  std::function<std::string_view()> next;
};

/// Opens the file close-on-exec. Throws `read_error`.
source from_file(std::string const& path);
source from_standard_input();
/// `bytes` must outlive the source.
source from_memory(std::string_view bytes, std::string name);

/// Reads one line at a time, in memory bounded by `max_line_bytes`. Throws `read_error`.
class line_reader {
 public:
  explicit line_reader(source input, read_options const& options = {});

  /// Returns false at the end of the input.
  bool next(line& into);
  std::string const& name() const { return input_.name; }

 private:
  bool has_input();
  void take_line(std::string& into);
  [[noreturn]] void fail(std::string const& cause) const;

  source input_;
  read_options options_;
  std::string_view chunk_;  // not yet consumed
  std::uint64_t bytes_read_ = 0;
  std::size_t number_ = 0;
  bool ended_ = false;
};

/// All lines, as in `read_lines(from_file(path))`. Throws `read_error`.
std::vector<line> read_lines(source input, read_options const& options = {});

/// Without surrounding blanks, which include tabs, no-break spaces and zero-width spaces.
std::string_view trimmed(std::string_view text);

/// With each of those blanks as one space, or as nothing if it has no width.
std::string with_plain_spaces(std::string_view text);

/// The position of the first '#' that follows a blank, from `from` on.
std::size_t find_trailing_comment(std::string_view text, std::size_t from = 0);

}  // namespace text
