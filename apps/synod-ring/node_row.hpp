// SPDX-License-Identifier: BSL-1.0
// What one CSV row of a node list means: a title, the header or a node.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "apps/table/csv.hpp"
#include "synod/ring/node.hpp"

namespace synod_ring {

enum class column { name, weight, zone, ignored, unknown };

struct row_layout {
  std::vector<column> columns{column::name, column::weight, column::zone};
  bool from_header = false;
};

/// The cause alone; the caller knows the position.
struct bad_row {
  std::string cause;
};

/// The column that a header cell names, in any letter case.
column column_named(std::string_view title);

bool is_header(table::csv_row const& row);
/// Whether a row above the header reads as prose and has no weight.
bool is_title(table::csv_row const& row);
/// Whether spreadsheets label a row of sums with this word.
bool is_total_label(std::string_view name);

/// Throws `bad_row`.
row_layout layout_of(table::csv_row const& header);
/// The result points into `row`. Throws `bad_row`.
synod::ring_node_view node_of(table::csv_row const& row, row_layout const& layout);

}  // namespace synod_ring
