// SPDX-License-Identifier: BSL-1.0
// The nodes of a sharded service, and the replicas that each holds.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/runtime/shard/base/ids.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

// Limits of the format. Together they keep an encoded map below 1 MiB.
inline constexpr std::uint32_t max_shards = 16'384;
inline constexpr std::uint32_t max_replicas = 6;  // a group of seven has no room for a learner
inline constexpr std::size_t max_map_nodes = 1'000;
inline constexpr std::size_t max_node_ids = 4'096;  // including removed nodes
inline constexpr std::size_t max_map_moves = 1'024;
inline constexpr std::size_t max_address_bytes = 200;
inline constexpr std::size_t max_zone_bytes = 63;
inline constexpr std::uint32_t max_node_weight = 100;

struct map_node {
  node_id id{};
  std::string address{};
  std::string zone{};  ///< empty: the node is a zone of its own
  std::uint32_t weight = 1;
  bool is_draining = false;
  node_id ring_name{};  ///< inherited by a replacement, so that nothing else moves
  node_id replaces{};

  friend bool operator==(map_node const&, map_node const&) = default;
};

/// `from` and `to` are replica IDs.
struct replica_move {
  node_id from;
  node_id to;
  bool is_cancelled = false;  ///< to be undone, unless `to` already votes and is up

  friend bool operator==(replica_move const&, replica_move const&) = default;
};

struct shard_map {
  std::uint64_t version = 1;
  std::uint32_t replicas = 1;
  std::vector<map_node> nodes;   ///< sorted by ID
  std::vector<node_id> removed;  ///< sorted
  /// A row of replica IDs for each shard, then one for the metadata group.
  std::vector<node_id> table;
  std::map<group_id, replica_move> moves;
  /// Of the newest replica of any group.
  std::uint32_t generation = 0;
  std::uint64_t moves_done = 0;

  friend bool operator==(shard_map const&, shard_map const&) = default;

  std::uint32_t shards() const noexcept {
    return table.empty() ? 0 : static_cast<std::uint32_t>(table.size() / replicas - 1);
  }
  bool has_group(group_id group) const noexcept {
    return group == metadata_group || group < shards();
  }
  template <class Visit>
  void for_each_group(Visit visit) const {
    for (group_id shard = 0, end = shards(); shard < end; ++shard) visit(shard);
    visit(metadata_group);
  }

  /// The node's index in `nodes`, or where it would be inserted.
  std::size_t index_of(node_id node) const noexcept {
    auto const is_before = [node](map_node const& each) { return each.id < node; };
    return static_cast<std::size_t>(std::partition_point(nodes.begin(), nodes.end(), is_before) -
                                    nodes.begin());
  }
  map_node const* find(node_id node) const noexcept {
    std::size_t const at = index_of(node);
    return at < nodes.size() && nodes[at].id == node ? &nodes[at] : nullptr;
  }
  bool is_removed(node_id node) const noexcept {
    return std::binary_search(removed.begin(), removed.end(), node);
  }

  std::size_t row_offset(group_id group) const noexcept {
    return std::size_t{std::min(group, shards())} * replicas;
  }
  /// The group's replicas before any move in progress, the preferred leader first.
  std::span<node_id const> row(group_id group) const noexcept {
    return {table.data() + row_offset(group), replicas};
  }
  std::span<node_id> row(group_id group) noexcept {
    return {table.data() + row_offset(group), replicas};
  }
  replica_move const* move_of(group_id group) const noexcept {
    auto const found = moves.find(group);
    return found == moves.end() ? nullptr : &found->second;
  }
  /// 0 if the node has no replica of the group, and is not getting one.
  node_id replica_on(group_id group, node_id node) const noexcept {
    for (node_id const replica : row(group)) {
      if (node_of(replica) == node) return replica;
    }
    replica_move const* const moving = move_of(group);
    return moving != nullptr && node_of(moving->to) == node ? moving->to : node_id{};
  }
  /// The row, then the target of a move.
  std::vector<node_id> replicas_of(group_id group) const {
    auto const settled = row(group);
    std::vector<node_id> all(settled.begin(), settled.end());
    if (replica_move const* const moving = move_of(group)) all.push_back(moving->to);
    return all;
  }
  std::vector<node_id> nodes_of(group_id group) const {
    std::vector<node_id> all = replicas_of(group);
    for (node_id& each : all) each = node_of(each);
    return all;
  }
  std::vector<group_id> groups_on(node_id node) const {
    std::vector<group_id> all;
    for_each_group([&](group_id group) {
      if (replica_on(group, node) != node_id{}) all.push_back(group);
    });
    return all;
  }
};

inline std::string group_label(group_id group) {
  return group == metadata_group ? "metadata group" : "shard " + std::to_string(group);
}

namespace map_format {

inline constexpr std::uint8_t current = 1;

/// The table takes two bytes for a replica that has never moved, and six for others.
struct stored {
  std::uint8_t format = current;
  shard_map without_table;
  std::vector<std::uint16_t> slots;  ///< twice the node's index, plus 1 if it has a generation
  std::vector<std::uint32_t> generations;
};

template <class T>
std::vector<std::byte> encoded(T const& value) {
  std::vector<std::byte> bytes(synod::encoded_size(value));
  synod::encode(value, bytes).value();
  return bytes;
}

inline bool unpack_table(stored const& from, shard_map& map) {
  if (!map.table.empty()) return false;
  map.table.reserve(from.slots.size());
  auto generation = from.generations.begin();
  for (std::size_t const slot : from.slots) {
    bool const has_moved = slot % 2 != 0;
    if (slot / 2 >= map.nodes.size()) return false;
    if (has_moved && (generation == from.generations.end() || *generation == 0)) return false;
    map.table.push_back(replica_id(map.nodes[slot / 2].id, has_moved ? *generation++ : 0));
  }
  return generation == from.generations.end();
}

inline bool has_valid_nodes(shard_map const& map) {
  node_id last;
  for (node_id const each : map.removed) {
    if (each <= std::exchange(last, each)) return false;
  }
  last = {};
  for (map_node const& each : map.nodes) {
    if (each.id <= std::exchange(last, each.id) || each.id != node_of(each.id)) return false;
    if (each.weight == 0 || each.weight > max_node_weight || map.is_removed(each.id)) return false;
    if (each.address.size() > max_address_bytes || each.zone.size() > max_zone_bytes) return false;
  }
  return map.nodes.size() <= max_map_nodes && map.nodes.size() + map.removed.size() <= max_node_ids;
}

inline bool has_valid_table(shard_map const& map) {
  if (map.replicas == 0 || map.replicas > max_replicas) return false;
  if (map.table.size() % map.replicas != 0) return false;
  for (std::size_t i = 0; i < map.table.size(); ++i) {
    if (generation_of(map.table[i]) > map.generation) return false;
    for (std::size_t j = i - i % map.replicas; j < i; ++j) {
      if (node_of(map.table[j]) == node_of(map.table[i])) return false;
    }
  }
  return map.shards() != 0 && map.shards() <= max_shards;
}

inline bool has_valid_moves(shard_map const& map) {
  for (auto const& [group, each] : map.moves) {
    if (!map.has_group(group) || map.find(node_of(each.to)) == nullptr) return false;
    auto const row = map.row(group);
    if (std::find(row.begin(), row.end(), each.from) == row.end()) return false;
    for (node_id const replica : row) {
      if (node_of(replica) == node_of(each.to)) return false;
    }
    if (generation_of(each.to) > map.generation) return false;
  }
  return map.moves.size() <= max_map_moves;
}

}  // namespace map_format

inline std::vector<std::byte> encode_map(shard_map const& map) {
  map_format::stored packed{map_format::current, map, {}, {}};
  packed.without_table.table.clear();
  for (node_id const replica : map.table) {
    bool const has_moved = generation_of(replica) != 0;
    packed.slots.push_back(
        static_cast<std::uint16_t>(2 * map.index_of(node_of(replica)) + (has_moved ? 1 : 0)));
    if (has_moved) packed.generations.push_back(generation_of(replica));
  }
  return map_format::encoded(packed);
}

inline result<shard_map> decode_map(byte_view bytes) {
  if (!bytes.empty() && bytes[0] != std::byte{map_format::current}) {
    return error{errc::bad_input, "shard map: unknown format version"};
  }
  auto packed = synod::decode<map_format::stored>(bytes);
  if (!packed) return packed.error();
  shard_map map = std::exchange(packed->without_table, {});
  if (!map_format::has_valid_nodes(map)) return error{errc::bad_input, "shard map: invalid node"};
  if (!map_format::unpack_table(*packed, map) || !map_format::has_valid_table(map)) {
    return error{errc::bad_input, "shard map: invalid replica table"};
  }
  if (!map_format::has_valid_moves(map)) return error{errc::bad_input, "shard map: invalid move"};
  return map;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
