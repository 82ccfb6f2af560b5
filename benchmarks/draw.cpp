// SPDX-License-Identifier: BSL-1.0
// Draws a chart of measurements, for the pages of docs/: CSV of series, x and y in, SVG out.
#include <CLI/CLI.hpp>
#include <charconv>
#include <iostream>
#include <string>
#include <vector>

#include "apps/plot/plot.hpp"
#include "apps/table/csv.hpp"

namespace {

double number_of(std::string const& text, std::size_t line) {
  double value = 0;
  auto const [end, wrong] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (wrong != std::errc{} || end != text.data() + text.size()) {
    std::cerr << "draw: line " << line << ": '" << text << "' is no number\n";
    std::exit(1);
  }
  return value;
}

std::vector<table::csv_row> read_rows() {
  try {
    table::csv_reader reader{text::from_standard_input(), ','};
    std::vector<table::csv_row> rows;
    for (table::csv_row row; reader.next(row);) rows.push_back(row);
    if (!rows.empty()) return rows;
    std::cerr << "draw: no rows of series, x and y\n";
  } catch (text::read_error const& wrong) {
    std::cerr << "draw: " << wrong.what() << '\n';
  }
  std::exit(1);
}

std::vector<plot::series> read_series() {
  std::vector<plot::series> all;
  for (auto const& [line, fields, separator] : read_rows()) {
    if (fields.size() != 3) {
      std::cerr << "draw: line " << line << ": not a series, an x and a y\n";
      std::exit(1);
    }
    auto named = all.begin();
    while (named != all.end() && named->name != fields[0].text) ++named;
    if (named == all.end()) named = all.insert(all.end(), {fields[0].text, {}});
    named->points.push_back({number_of(fields[1].text, line), number_of(fields[2].text, line)});
  }
  return all;
}

}  // namespace

int main(int count, char** words) {
  plot::frame around;
  CLI::App tool{"Draws CSV rows of series, x and y from the standard input as SVG."};
  tool.add_option("--title", around.title, "above the chart");
  tool.add_option("--x", around.x.label, "what is on the x axis");
  tool.add_option("--y", around.y.label, "what is on the y axis");
  tool.add_flag("--log-x", around.x.logarithmic, "the x axis is logarithmic");
  tool.add_flag("--log-y", around.y.logarithmic, "the y axis is logarithmic");
  CLI11_PARSE(tool, count, words);
  std::cout << plot::line_chart(around, read_series());
}
