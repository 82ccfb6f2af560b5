// SPDX-License-Identifier: BSL-1.0
// The names of groups and replicas.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

using byte_view = std::span<std::byte const>;

/// A shard's number, from 0 on, or `metadata_group`.
using group_id = std::uint32_t;
inline constexpr group_id metadata_group = UINT32_MAX;

/// A replica's ID within its Raft group. A node that gets a group again has a higher generation.
/// Node IDs are below 2^32.
constexpr node_id replica_id(node_id node, std::uint32_t generation) noexcept {
  return {std::uint64_t{generation} << 32 | node.value};
}
constexpr node_id node_of(node_id replica) noexcept { return {replica.value & UINT32_MAX}; }
constexpr std::uint32_t generation_of(node_id replica) noexcept {
  return static_cast<std::uint32_t>(replica.value >> 32);
}

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
