// SPDX-License-Identifier: BSL-1.0
// Whose log a directory holds.
// Its names are public; its path is not.
#pragma once

#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"

namespace synod::inline SYNOD_ABI {

/// Whose directory it is. Written at the first start and compared ever after.
struct log_identity {
  std::string cluster;  ///< a name or an id, at most 255 bytes, not empty
  node_id node;

  friend bool operator==(log_identity const&, log_identity const&) = default;
};

/// `node 1 of cluster 'blue'`
inline std::string to_text(log_identity const& who) {
  return "node " + std::to_string(who.node.value) + " of cluster '" + who.cluster + "'";
}

}  // namespace synod::inline SYNOD_ABI
