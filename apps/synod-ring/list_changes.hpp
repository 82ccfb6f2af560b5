// SPDX-License-Identifier: BSL-1.0
// Applies --remove, --reweight and --add to a node list.
#pragma once

#include <string>
#include <vector>

#include "synod/ring/node.hpp"

namespace synod_ring {

/// As given on the command line.
struct list_changes {
  std::vector<std::string> added;       ///< name[,weight[,zone]]
  std::vector<std::string> removed;     ///< names
  std::vector<std::string> reweighted;  ///< name,weight
};

/// Throws `tool::bad_input` and `text::read_error`.
std::vector<synod::ring_node> changed(std::vector<synod::ring_node> nodes,
                                      list_changes const& changes);

}  // namespace synod_ring
