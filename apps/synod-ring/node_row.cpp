// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-ring/node_row.hpp"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <optional>

#include "apps/text/escape.hpp"

namespace synod_ring {
namespace {

bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }

// Ignores the letter case of `word`.
bool is_one_of(std::string_view word, std::initializer_list<std::string_view> choices) {
  auto const same = [](char a, char b) { return (is_upper(a) ? a - 'A' + 'a' : a) == b; };
  return std::any_of(choices.begin(), choices.end(), [&](std::string_view choice) {
    return std::equal(word.begin(), word.end(), choice.begin(), choice.end(), same);
  });
}

std::optional<double> number_in(std::string_view cell) {
  std::string digits{cell.substr(cell.starts_with('+') ? 1 : 0)};
  std::replace(digits.begin(), digits.end(), ',', '.');
  double number = 0;
  auto const [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc{} || end != digits.data() + digits.size()) return std::nullopt;
  return number;
}

bool has_number(table::csv_row const& row) {
  return std::any_of(row.fields.begin(), row.fields.end(),
                     [](auto const& field) { return number_in(field.text).has_value(); });
}

double weight_of(std::string_view cell, char separator) {
  auto const weight = number_in(cell);
  if (!weight || !synod::is_valid_weight(*weight)) {
    throw bad_row{"the weight " + text::excerpt(cell) + " is not a positive number"};
  }
  // Locales that separate fields with semicolons group thousands with a point.
  std::size_t const mark = cell.find_first_of(separator == ';' ? ",." : ",");
  if (mark != cell.npos && cell.size() - mark == 4 && *weight >= 1 && *weight < 1000) {
    throw bad_row{"the weight " + text::excerpt(cell) +
                  " is ambiguous; remove the thousands separator, or append 0 to the decimals"};
  }
  return *weight;
}

}  // namespace

column column_named(std::string_view title) {
  title = text::trimmed(title);
  if (is_one_of(title, {"name", "node", "nodes", "host", "hostname", "server"}))
    return column::name;
  if (is_one_of(title, {"weight"})) return column::weight;
  if (is_one_of(title, {"zone"})) return column::zone;
  bool const is_note = is_one_of(
      title, {"comment", "comments", "description", "note", "notes", "remark", "remarks"});
  return is_note ? column::ignored : column::unknown;
}

bool is_header(table::csv_row const& row) {
  // "host" alone may be a node, and so may "host,,zone".
  std::size_t known = 0;
  bool has_name = false;
  for (auto const& field : row.fields) {
    if (column_named(field.text) != column::unknown) ++known;
    has_name = has_name || is_one_of(text::trimmed(field.text), {"name"});
  }
  return (has_name || (known > 1 && !row.fields[1].text.empty())) && !has_number(row);
}

bool is_title(table::csv_row const& row) {
  std::string_view const first = row.fields[0].text;
  if (has_number(row)) return false;
  if (first.empty()) return row.fields.size() == 2 && row.fields[1].text.find(' ') != first.npos;
  bool const is_word =
      first.size() > 2 && is_upper(first[0]) && first.find_first_of("0123456789.-_") == first.npos;
  return (is_word && row.fields.size() == 1) || first.find(' ') != first.npos;
}

bool is_total_label(std::string_view name) {
  return is_one_of(name, {"total", "total:", "totals", "grand total", "sum"});
}

row_layout layout_of(table::csv_row const& header) {
  row_layout layout{{}, true};
  auto const has = [&layout](column kind) {
    return std::find(layout.columns.begin(), layout.columns.end(), kind) != layout.columns.end();
  };
  for (auto const& field : header.fields) {
    column const kind = column_named(field.text);
    if (kind < column::ignored && has(kind))
      throw bad_row{"duplicate column " + text::excerpt(field.text)};
    layout.columns.push_back(kind);
  }
  if (!has(column::name)) throw bad_row{"the header has no 'name' column"};
  // While a column is missing, an unknown title may be its misspelling.
  bool const complete = has(column::weight) && has(column::zone);
  for (std::size_t i = 0; i < header.fields.size(); ++i) {
    std::string const& title = header.fields[i].text;
    if (layout.columns[i] != column::unknown || title.empty()) continue;
    if (!complete)
      throw bad_row{"unknown column " + text::excerpt(title) + "; expected name, weight or zone"};
    layout.columns[i] = column::ignored;
  }
  return layout;
}

synod::ring_node_view node_of(table::csv_row const& row, row_layout const& layout) {
  synod::ring_node_view node;
  bool name_is_delimited = false;
  for (std::size_t i = 0; i < row.fields.size(); ++i) {
    auto const& field = row.fields[i];
    if (field.text.empty()) continue;
    switch (i < layout.columns.size() ? layout.columns[i] : column::unknown) {
      case column::name:
        node.name = field.text;
        name_is_delimited = name_is_delimited || field.quoted;
        break;
      case column::weight:
        node.weight = weight_of(text::trimmed(field.text), row.separator);
        name_is_delimited = name_is_delimited || layout.from_header;
        break;
      case column::zone: node.zone = field.text; break;
      case column::ignored: break;
      case column::unknown:
        throw bad_row{"unexpected value " + text::excerpt(field.text) + " in column " +
                      std::to_string(i + 1)};
    }
  }
  if (node.name.empty()) throw bad_row{"a node without a name"};
  auto const separates = [](char c) { return c == ' ' || c == '\t' || c == ',' || c == ';'; };
  std::string const plain = text::with_plain_spaces(node.name);
  if (!name_is_delimited && std::any_of(plain.begin(), plain.end(), separates)) {
    throw bad_row{text::excerpt(node.name) +
                  ": use one separator (comma, semicolon or tab) throughout; quote a name that "
                  "contains one or a space; start a comment with #"};
  }
  return node;
}

}  // namespace synod_ring
