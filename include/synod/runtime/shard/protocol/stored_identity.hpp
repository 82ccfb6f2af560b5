// SPDX-License-Identifier: BSL-1.0
// What a sharded node stores about itself.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/protocol/disk_ledger.hpp"
#include "synod/runtime/shard/protocol/mesh_frames.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct stored_identity {
  std::uint32_t format = 1;  ///< 2 has the same layout, and is only read
  cluster_settings settings;
  disk_ledger ledger;
  std::string fence;  ///< why this directory must not serve again

  bool is_valid_for(node_id self) const {
    return (format == 1 || format == 2) && ledger.is_valid_for(self);
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
