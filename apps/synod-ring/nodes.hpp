// SPDX-License-Identifier: BSL-1.0
// Reads node lists. docs/tools.md describes the format.
#pragma once

#include <vector>

#include "apps/tool/files.hpp"
#include "synod/ring/node.hpp"

namespace synod_ring {

using tool::bad_input;
using tool::write_file;

/// At least one node, with distinct names. Throws `bad_input` and `text::read_error`.
std::vector<synod::ring_node> read_nodes(text::source input, tool::warning_handler const& warn);

}  // namespace synod_ring
