// SPDX-License-Identifier: BSL-1.0
// The requests and responses of the metadata group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding::metadata {

/// Ignored if the group already has a map.
struct initialize {
  std::vector<std::byte> map;
};
struct add_node {
  std::string entry;
};
struct drain_node {
  node_id node;
};
struct replace_node {
  node_id node;
  std::string entry;
};
/// `from` and `to` are node IDs.
struct planned_move {
  group_id group = 0;
  node_id from;
  node_id to;
};
/// `conflict` unless the map still has the version that the moves were planned for.
struct start_moves {
  std::uint64_t version = 0;
  std::vector<planned_move> moves;
};
struct finish_move {
  group_id group = 0;
  node_id replica;
  bool was_undone = false;
};
struct set_address {
  node_id node;
  std::string address;
};
/// A joined node asks for its ID. `conflict`: another disk has it.
struct claim_id {
  node_id node;
  std::uint64_t disk = 0;
};
/// It holds until the nodes change.
struct prefer_leader {
  group_id group = 0;
  node_id node;
};
/// See `node_edit` for the entries.
struct update_nodes {
  std::string entries;
};
struct cancel_drain {
  node_id node;
};
/// Stored in the log: add alternatives at the end. Repeating a command changes nothing.
using command =
    std::variant<initialize, add_node, drain_node, replace_node, start_moves, finish_move,
                 set_address, claim_id, prefer_leader, update_nodes, cancel_drain>;

struct await_map {
  bool until_balanced = false;
};
struct read_map {};
/// `done` if the move to this replica is in progress, `aborted` if cancelled, else `not_found`.
struct check_move {
  group_id group = 0;
  node_id replica;
};
/// The leader's node responds, with true and its `cluster_health`.
struct read_health {};
/// The others block until the group has a map.
using query = std::variant<await_map, read_map, check_move, read_health>;

/// The response to `read_map`.
struct map_report {
  bool has_value = true;
  std::uint32_t moves_pending = 0;
  std::vector<std::byte> map;
};

inline std::vector<std::byte> command_bytes(command const& request) {
  return map_format::encoded(request);
}
inline std::vector<std::byte> query_bytes(query const& request) {
  return map_format::encoded(request);
}

/// A response without a value, in the format of `typed_machine`.
inline std::vector<std::byte> status_bytes(call_status status) {
  if (status == call_status::done) return {std::byte{1}};
  if (status == call_status::not_understood) return {std::byte{0}};
  return {std::byte{0}, std::byte{0}, static_cast<std::byte>(status)};
}
/// Of the arguments of a `shard_calls::response_handler`.
inline call_status outcome(call_status delivered, byte_view response) noexcept {
  return delivered == call_status::done ? detail::status_in(response) : delivered;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::metadata
