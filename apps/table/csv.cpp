// SPDX-License-Identifier: BSL-1.0
#include "apps/table/csv.hpp"

#include <cstdint>
#include <utility>

#include "apps/text/escape.hpp"

namespace table {
namespace {

// A quoted field may hold empty lines and '#', so the rows are filtered here, not the lines.
constexpr text::read_options csv_lines{.max_bytes = std::uint64_t{1} << 30,
                                       .max_line_bytes = csv_reader::max_row_bytes,
                                       .trim = false,
                                       .skip_comments = false};

char declared_separator(std::string_view line) {
  if (line.starts_with('"')) line.remove_prefix(1);
  line = line.substr(0, text::find_trailing_comment(line, 5));
  bool const declares = line.size() > 4 && (line.starts_with("sep=") || line.starts_with("SEP=")) &&
                        line.find_first_of(",;\t|:") == 4 &&
                        text::with_plain_spaces(line).find_first_not_of("\",;\t ", 5) == line.npos;
  return declares ? line[4] : '\0';
}

// A tab is only padding at the end of the line and before another separator.
char first_separator(std::string_view line) {
  bool in_quotes = false;
  bool after_tab = false;
  for (char const c : line) {
    if (!in_quotes) {
      if (c == ',' || c == ';') return c;
      if (after_tab && c != '\t' && c != ' ') return '\t';
      after_tab = after_tab || c == '\t';
    }
    if (c == '"') in_quotes = !in_quotes;
  }
  return 0;
}

// A '#' between blanks. "rack #2" is a value.
std::size_t comment_in(std::string_view field) {
  for (auto at = field.find('#'); at != field.npos; at = field.find('#', at + 1)) {
    std::string_view const rest = field.substr(at + 1);
    bool const follows_blank =
        at == 0 || text::find_trailing_comment(field.substr(0, at + 1), at) == at;
    if (follows_blank && !rest.empty() && text::trimmed(rest).data() != rest.data()) return at;
  }
  return field.npos;
}

bool holds_no_row(std::string_view line) {
  line = text::trimmed(line);
  return line.starts_with('#') || line.find_first_not_of(",;\t ") == line.npos;
}

}  // namespace

csv_reader::csv_reader(text::source input, char separator)
    : lines_(std::move(input), csv_lines), separator_(separator) {
  text::line first;
  while (lines_.next(first)) {
    if (holds_no_row(first.text)) continue;
    if (char const declared = declared_separator(first.text)) {
      separator_ = declared;
    } else {
      ahead_.push_back(first);
    }
    break;
  }
}

bool csv_reader::next(csv_row& into) {
  into.fields.clear();
  while (into.fields.empty()) {
    row_bytes_ = 0;
    if (!next_line()) return false;
    if (holds_no_row(rest_)) continue;
    if (separator_ == 0) separator_ = first_separator(text::trimmed(rest_));
    into.line = line_.number;
    do into.fields.push_back(take_field());
    while (take(separator_));
    while (!into.fields.empty() && into.fields.back().text.empty()) into.fields.pop_back();
  }
  into.separator = separator_;
  return true;
}

std::vector<csv_row> csv_reader::preview(std::size_t count) {
  for (text::line line; ahead_.size() < count && lines_.next(line);) ahead_.push_back(line);
  std::vector<csv_row> rows;
  std::size_t bytes = 0;
  for (text::line const& line : ahead_) {
    bytes += line.text.size();
    if (bytes > max_row_bytes) break;
    csv_row row;
    try {
      if (!csv_reader{text::from_memory(line.text, name()), separator_}.next(row)) continue;
    } catch (text::read_error const&) {
      row.fields = {{line.text, false}};
    }
    row.line = line.number;
    rows.push_back(std::move(row));
  }
  return rows;
}

void csv_reader::skip_to(std::size_t line) {
  while (!ahead_.empty() && ahead_.front().number < line) ahead_.pop_front();
}

bool csv_reader::next_line() {
  if (!ahead_.empty()) {
    line_ = std::move(ahead_.front());
    ahead_.pop_front();
  } else if (!lines_.next(line_)) {
    return false;
  }
  rest_ = line_.text;
  row_bytes_ += rest_.size() + 1;
  return true;
}

bool csv_reader::take(char wanted) {
  if (!rest_.starts_with(wanted)) return false;
  rest_.remove_prefix(1);
  return true;
}

std::string_view csv_reader::up_to_separator() const {
  return rest_.substr(0, rest_.find(separator_));
}

csv_field csv_reader::take_field() {
  std::string_view const plain = up_to_separator();
  std::size_t const quote = plain.find('"');
  // In a first field, it would cut off the columns that follow.
  bool const may_be_comment = rest_.size() != line_.text.size() || plain.size() == rest_.size();
  if (std::size_t const comment = comment_in(plain); comment < quote && may_be_comment) {
    rest_ = rest_.substr(rest_.size());
    return {std::string{text::trimmed(plain.substr(0, comment))}, false};
  }
  if (quote == plain.npos) {
    rest_.remove_prefix(plain.size());
    return {std::string{text::trimmed(plain)}, false};
  }
  rest_.remove_prefix(quote);
  if (!text::trimmed(plain).starts_with('"'))
    fail(line_.number, column(), "quote inside an unquoted field");
  csv_field field{take_quoted(), true};
  if (separator_ == 0) separator_ = first_separator(rest_);
  std::string_view const padding = up_to_separator();
  bool const is_comment = text::trimmed(padding).starts_with('#');
  if (!is_comment && !text::trimmed(padding).empty())
    fail(line_.number, column(), "text after a closing quote");
  rest_.remove_prefix(is_comment ? rest_.size() : padding.size());
  return field;
}

std::string csv_reader::take_quoted() {
  std::size_t const first_line = line_.number;
  std::size_t const first_column = column();
  take('"');
  for (std::string content;;) {
    std::string_view const part = rest_.substr(0, rest_.find('"'));
    content += part;
    rest_.remove_prefix(part.size());
    if (take('"')) {
      if (!take('"')) return content;
      content += '"';
      continue;
    }
    if (!next_line()) fail(first_line, first_column, "unclosed quote");
    if (row_bytes_ > max_row_bytes)
      fail(first_line, first_column, "unclosed quote, or a row over the limit of 1 MiB");
    content += '\n';
  }
}

void csv_reader::fail(std::size_t line, std::size_t at, std::string const& cause) const {
  throw text::read_error{text::escaped(name()) + ":" + std::to_string(line) + ":" +
                         std::to_string(at) + ": " + cause};
}

}  // namespace table
