// SPDX-License-Identifier: BSL-1.0
// The version of everything that nodes say to each other, and keep in logs and snapshots.
#pragma once

#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Of this program. It rises with everything new in messages, logs and snapshots.
inline constexpr std::uint32_t protocol_version = 11;
/// The programs of that version and of later ones work together with this one, so that a cluster
/// can be upgraded node by node. Every member is known to support it, connected or not.
inline constexpr std::uint32_t oldest_protocol_version = 10;
/// Since which lists of nodes are amended (`session_amend_nodes`), and name learners and
/// priorities.
inline constexpr std::uint32_t amended_nodes_version = 6;
/// The first version with cluster IDs and the history checks of the handshake.
inline constexpr std::uint32_t cluster_id_version = 8;
/// The first version with limits in snapshots, `set_limit` and eras.
inline constexpr std::uint32_t history_version = 9;
/// The first version whose nodes confirm recoveries and rejections with each other, and seal logs.
inline constexpr std::uint32_t one_history_version = 11;
/// The first version with dates, names in schemas, and calls that carry their type.
inline constexpr std::uint32_t evolution_version = 11;

}  // namespace synod::inline SYNOD_ABI
