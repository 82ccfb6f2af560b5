// SPDX-License-Identifier: BSL-1.0
// What any node can tell a client, even without a majority.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/cluster_health.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/service/detail/upgrade_status.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The first node that gets it responds, whichever group it is for.
inline constexpr std::array node_view_query{std::byte{0xfd}};

/// Begins a query that gives a `restore_notice` to the leader of the metadata group. Only for
/// administrators, from `one_history_version` on.
inline constexpr std::byte restore_query{0xfc};

/// For the leader of the metadata group. Only for administrators, from `evolution_version` on.
inline constexpr std::array finalize_query{std::byte{0xfb}};

/// The state machine that a service was created with.
struct original_machine {
  machine_versions versions{};
  bool is_left = false;  ///< the shards are to log another version
};

struct node_view {
  bool has_value = true;
  node_id node;
  std::vector<std::byte> map;
  cluster_health health;
  bool reaches_metadata_group = false;
  bool is_current = true;  ///< constant; clients of protocol 10 require it
  machine_versions versions;
  std::uint64_t cluster_id = 0;  ///< 0 until the bootstrap is complete
  std::uint64_t origin = 0;      ///< a hash of the initial nodes
  // Of forced recoveries:
  std::uint64_t era_floor = 0;
  std::vector<group_id> lost_shards{};
  std::vector<node_id> lost_nodes{};  ///< that are still in the map

  std::string shortage{};                                      ///< see `shortage_text`
  std::vector<std::pair<node_id, std::uint32_t>> protocols{};  ///< of the connected nodes
  // From `evolution_version` on:
  upgrade_status upgrade{};
  original_machine original{};

  /// For the header of a backup.
  std::uint64_t best_id() const noexcept { return cluster_id != 0 ? cluster_id : origin; }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
