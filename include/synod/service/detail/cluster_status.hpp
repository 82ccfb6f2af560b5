// SPDX-License-Identifier: BSL-1.0
// The placement of a sharded service, and the progress of rebalancing.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

struct shard_node_status {
  std::uint64_t id = 0;
  std::string address;
  std::string zone;
  std::uint32_t weight = 1;
  bool is_draining = false;
  std::uint32_t replicas = 0;  ///< of data shards, without incoming ones
  std::uint32_t preferred_leaders = 0;
  bool is_connected = true;  ///< to the leader of the metadata group
  bool is_lost = false;      ///< a forced recovery has given it up; only `admin` sets it
};

struct shard_placement {
  std::vector<std::uint64_t> nodes;  ///< the preferred leader first
  std::uint64_t moving_from = 0;     ///< 0 unless a move is in progress
  std::uint64_t moving_to = 0;
  bool has_majority = true;  ///< of connected nodes; without one, the shard has no leader
  bool is_lost = false;      ///< a forced recovery found no replica; only `admin` sets it
};

struct cluster_status {
  std::uint64_t version = 0;     ///< rises with each change
  std::uint64_t moves_done = 0;  ///< since the service was created
  std::uint32_t moves_active = 0;
  std::uint32_t moves_pending = 0;
  bool is_balanced = false;  ///< no move is active or pending
  std::vector<shard_node_status> nodes;
  std::vector<shard_placement> shards;
  shard_placement metadata;
  std::string obstacle{};  ///< what keeps the moves from finishing; empty if nothing does
};

}  // namespace synod::inline SYNOD_ABI
