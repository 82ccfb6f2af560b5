// SPDX-License-Identifier: BSL-1.0
// The names of groups and replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/quorum/membership.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

using byte_view = std::span<std::byte const>;

/// A shard's number, from 0 on, or `metadata_group`.
using group_id = std::uint32_t;
inline constexpr group_id metadata_group = UINT32_MAX;

/// The protocol that shards and nodes store. The later ones have changed only what is sent.
inline constexpr std::uint32_t stored_protocol = 9;

/// A replica's ID within its Raft group. A node that gets a group again has a higher generation.
/// Node IDs are below 2^32.
constexpr node_id replica_id(node_id node, std::uint32_t generation) noexcept {
  return {std::uint64_t{generation} << 32 | node.value};
}
constexpr node_id node_of(node_id replica) noexcept { return {replica.value & UINT32_MAX}; }
constexpr std::uint32_t generation_of(node_id replica) noexcept {
  return static_cast<std::uint32_t>(replica.value >> 32);
}

/// For any number that identifies a cluster, and is 0 while it is unknown.
constexpr bool are_other_clusters(std::uint64_t a, std::uint64_t b) noexcept {
  return a != 0 && b != 0 && a != b;
}

/// Whether the members for which `is_up(replica)` holds are a majority, of both halves if the
/// configuration is joint.
bool has_quorum(membership const& who, auto const& is_up) {
  voter_set reached;
  for (node_id const voter : who.voters()) {
    if (is_up(voter)) reached.insert(who.slot_of(voter));
  }
  return !who.members.empty() && who.quorum().is_quorum(reached);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
