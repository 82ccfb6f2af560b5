// SPDX-License-Identifier: BSL-1.0
// Reads CSV (RFC 4180) as spreadsheets save it and people type it.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "apps/text/lines.hpp"

namespace table {

struct csv_field {
  std::string text;
  bool quoted = false;
};

struct csv_row {
  std::size_t line = 0;           ///< where the row begins, from 1
  std::vector<csv_field> fields;  ///< up to the last one that is not empty
  char separator = 0;             ///< 0 while the file has shown none
};

/// The separator is named by a `sep=` line, or is the first comma, semicolon or tab between fields.
/// Skips empty rows, lines that begin with '#', and blanks around fields.
/// Throws `text::read_error` with the line, and for misplaced quotes the column.
class csv_reader {
 public:
  static constexpr std::size_t max_row_bytes = std::size_t{1} << 20;

  explicit csv_reader(text::source input, char separator = 0);

  /// Returns false at the end of the input.
  bool next(csv_row& into);

  /// Up to `count` of the coming lines, each parsed as if it were the first row. Finds a header
  /// below a title, whose punctuation must not decide the separator. A malformed line is one field.
  std::vector<csv_row> preview(std::size_t count);
  /// Discards the previewed lines above this one.
  void skip_to(std::size_t line);

  std::string const& name() const { return lines_.name(); }

 private:
  bool next_line();
  bool take(char wanted);
  std::string_view up_to_separator() const;
  csv_field take_field();
  std::string take_quoted();
  std::size_t column() const { return line_.text.size() - rest_.size() + 1; }
  [[noreturn]] void fail(std::size_t line, std::size_t at, std::string const& cause) const;

  text::line_reader lines_;
  std::deque<text::line> ahead_;
  text::line line_;
  std::string_view rest_;  // of line_
  std::size_t row_bytes_ = 0;
  char separator_;
};

}  // namespace table
