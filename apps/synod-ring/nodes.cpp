// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-ring/nodes.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "apps/synod-ring/node_row.hpp"
#include "apps/text/escape.hpp"

namespace synod_ring {
namespace {

constexpr std::size_t header_search_lines = 64;

class node_list_reader {
 public:
  node_list_reader(text::source input, tool::warning_handler const& warn)
      : rows_(std::move(input)), warn_(warn) {}

  std::vector<synod::ring_node> read() {
    skip_titles();
    for (table::csv_row row; rows_.next(row);) {
      try {
        add(row);
      } catch (bad_row const& wrong) {
        throw bad_input{at(row.line) + wrong.cause};
      }
    }
    if (packed_.empty()) throw bad_input{rows_.name() + ": no nodes"};
    auto nodes = unpack();
    reject_total_row(nodes);
    return nodes;
  }

 private:
  // Small, so that a list can reach the node limit before it exhausts memory. The file size limit
  // keeps the numbers within 32 bits.
  struct packed_node {
    double weight;
    std::uint32_t line;
    std::uint32_t name_size;
  };

  std::string at(std::size_t line) const { return tool::position(rows_.name(), line) + ": "; }

  void skip_titles() {
    auto const first_rows = rows_.preview(header_search_lines);
    auto header = std::find_if(first_rows.begin(), first_rows.end(), is_header);
    if (header == first_rows.end()) return;
    if (auto const other = std::find_if_not(first_rows.begin(), header, is_title);
        other != header) {
      if (header->fields.size() == 1 || header->fields[1].text.empty()) return;  // a valid node
      throw bad_input{at(other->line) + "this row is above the header in line " +
                      std::to_string(header->line) + "; move it down, or start it with #"};
    }
    for (auto title = first_rows.begin(); title != header; ++title) {
      warn_(at(title->line) + "skipped a title above the header");
    }
    rows_.skip_to(header->line);
  }

  // As in concatenated files.
  bool repeats_header(table::csv_row const& row) const {
    return header_.size() > 1 &&
           std::equal(header_.begin(), header_.end(), row.fields.begin(), row.fields.end(),
                      [](auto const& a, auto const& b) { return a.text == b.text; });
  }

  void add(table::csv_row const& row) {
    if (packed_.empty() && (header_.empty() || row.fields.size() > 1) && is_header(row)) {
      layout_ = layout_of(row);
      header_ = row.fields;
      return;
    }
    if (repeats_header(row)) return;
    if (packed_.size() == synod::max_ring_nodes) throw bad_row{"more than 2^24 nodes"};
    auto const node = node_of(row, layout_);
    if (row.line <= header_search_lines && row.fields.size() == 1 && !row.fields[0].quoted &&
        column_named(node.name.substr(0, node.name.find('|'))) == column::name) {
      warn_(at(row.line) + text::excerpt(node.name) + " looks like a header but is read as a node");
    }
    for (auto const& field : row.fields) {
      bool const is_used =
          field.text.data() == node.name.data() || field.text.data() == node.zone.data();
      if (is_used && !field.quoted &&
          text::find_trailing_comment(" " + field.text) != std::string::npos)
        warn_(at(row.line) + text::excerpt(field.text) +
              " is read as a value; quote it, or put a space after a comment's #");
    }
    packed_.push_back({node.weight, static_cast<std::uint32_t>(row.line),
                       static_cast<std::uint32_t>(node.name.size())});
    texts_.append(node.name).append(node.zone).push_back('\0');
  }

  std::vector<synod::ring_node> unpack() const {
    std::vector<synod::ring_node> nodes;
    nodes.reserve(packed_.size());
    std::unordered_map<std::string_view, std::uint32_t> lines(packed_.size());
    std::string_view rest = texts_;
    for (packed_node const& node : packed_) {
      std::string_view const both = rest.substr(0, rest.find('\0'));
      std::string_view const name = both.substr(0, node.name_size);
      rest.remove_prefix(both.size() + 1);
      if (auto const [first, is_new] = lines.emplace(name, node.line); !is_new) {
        throw bad_input{at(node.line) + "duplicate node " + text::excerpt(name) +
                        "; the first is in line " + std::to_string(first->second)};
      }
      nodes.push_back({name, node.weight, both.substr(node.name_size)});
    }
    return nodes;
  }

  void reject_total_row(std::vector<synod::ring_node> const& nodes) const {
    if (nodes.size() < 3 || !is_total_label(nodes.back().name)) return;
    double sum = 0;
    for (std::size_t i = 0; i + 1 < nodes.size(); ++i) sum += nodes[i].weight;
    if (std::abs(sum - nodes.back().weight) > sum / 100) return;
    throw bad_input{
        at(packed_.back().line) +
        "this row is the total of the others; remove it, or move it up if it is a node"};
  }

  table::csv_reader rows_;
  tool::warning_handler const& warn_;
  row_layout layout_;
  std::vector<table::csv_field> header_;
  std::deque<packed_node> packed_;
  std::string texts_;  // name, zone and NUL for each of packed_
};

}  // namespace

std::vector<synod::ring_node> read_nodes(text::source input, tool::warning_handler const& warn) {
  return node_list_reader{std::move(input), warn}.read();
}

}  // namespace synod_ring
