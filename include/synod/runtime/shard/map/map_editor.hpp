// SPDX-License-Identifier: BSL-1.0
// The rules by which the map changes.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_edit.hpp"
#include "synod/runtime/shard/base/node_list.hpp"
#include "synod/runtime/shard/base/placement.hpp"
#include "synod/runtime/shard/map/metadata_calls.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A map and the placement it is moving toward. A rejected command changes nothing.
class map_editor {
 public:
  static result<map_editor> load(byte_view encoded_map) {
    auto map = decode_map(encoded_map);
    if (!map) return map.error();
    auto target = ring_placement(map->nodes, map->shards(), map->replicas);
    if (!target) return error{errc::bad_input, "shard map: its nodes cannot hold the replicas"};
    map_editor editor;
    editor.map_ = *std::move(map);
    editor.set_target(*std::move(target));
    return editor;
  }

  shard_map const& map() const noexcept { return map_; }
  /// The groups that are not where the ring wants them.
  std::set<group_id> const& misplaced() const noexcept { return misplaced_; }
  bool is_balanced() const noexcept { return misplaced_.empty() && map_.moves.empty(); }
  std::span<node_id const> target(group_id group) const noexcept {
    return {target_.data() + map_.row_offset(group), map_.replicas};
  }
  bool belongs_on(group_id group, node_id node) const noexcept {
    auto const nodes = target(group);
    return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
  }
  std::uint32_t moves_pending() const noexcept {
    std::uint32_t count = 0;
    for (group_id const group : misplaced_) {
      for (node_id const node : target(group)) {
        if (map_.replica_on(group, node) == node_id{}) ++count;
      }
    }
    return count;
  }

  call_status apply(metadata::initialize const&) { return call_status::done; }
  call_status apply(metadata::add_node const& request) { return admit(request.entry, {}); }
  call_status apply(metadata::replace_node const& request) {
    if (map_.find(request.node) == nullptr && !map_.is_removed(request.node))
      return call_status::not_found;
    return admit(request.entry, request.node);
  }
  call_status apply(metadata::drain_node const& request) {
    map_node const* const node = map_.find(request.node);
    if (node == nullptr)
      return map_.is_removed(request.node) ? call_status::done : call_status::not_found;
    if (node->is_draining) return call_status::done;
    std::vector<map_node> nodes = map_.nodes;
    nodes[map_.index_of(request.node)].is_draining = true;
    return set_nodes(std::move(nodes));
  }
  call_status apply(metadata::set_address const& request) {
    if (map_.find(request.node) == nullptr) return call_status::not_found;
    map_node moved;
    if (request.address.find('/') != std::string::npos ||
        parse_node(std::to_string(request.node.value) + "=" + request.address, moved))
      return call_status::invalid_argument;
    for (map_node const& other : map_.nodes) {
      if (other.id != moved.id && !other.is_draining && other.address == moved.address)
        return call_status::already_exists;
    }
    std::string& address = map_.nodes[map_.index_of(moved.id)].address;
    if (std::exchange(address, moved.address) != moved.address) ++map_.version;
    return call_status::done;
  }
  call_status apply(metadata::update_nodes const& request) {
    std::vector<runtime::node_edit> edits;
    if (parse_node_edits(request.entries, edits)) return call_status::invalid_argument;
    std::vector<map_node> nodes = map_.nodes;
    for (auto const& edit : edits) {
      if (edit.needs_one_group()) return call_status::not_supported;
      if (map_.find(edit.node) == nullptr) return call_status::not_found;
      map_node& node = nodes[map_.index_of(edit.node)];
      if (edit.address) node.address = adapters::to_text(*edit.address);
      if (node.address.size() > max_address_bytes) return call_status::invalid_argument;
      node.zone = edit.zone.value_or(node.zone);
      node.weight = edit.weight.value_or(node.weight);
    }
    return edit_nodes(std::move(nodes));
  }
  /// A replacement, which has taken the node's place on the ring, is drained instead.
  call_status apply(metadata::cancel_drain const& request) {
    map_node const* const kept = map_.find(request.node);
    if (kept == nullptr) return call_status::not_found;
    std::vector<map_node> nodes = map_.nodes;
    for (map_node& each : nodes) {
      if (each.ring_name == kept->ring_name) each.is_draining = each.id != kept->id;
    }
    return edit_nodes(std::move(nodes));
  }
  /// A forced recovery may have taken the last replica off a draining node.
  void remove_drained() {
    auto const is_drained = [this](map_node const& each) {
      return each.is_draining && held_[each.id] == 0;
    };
    if (std::ranges::any_of(map_.nodes, is_drained)) conclude();
  }
  call_status apply(metadata::prefer_leader const& request) {
    if (request.group >= map_.shards()) return call_status::not_found;
    auto const row = map_.row(request.group);
    auto const found =
        std::find(row.begin(), row.end(), map_.replica_on(request.group, request.node));
    if (found == row.end()) return call_status::not_found;
    if (found != row.begin()) ++map_.version;
    std::iter_swap(row.begin(), found);
    return call_status::done;
  }

  call_status apply(metadata::start_moves const& request) {
    if (request.version != map_.version) return call_status::conflict;
    if (map_.moves.size() + request.moves.size() > max_map_moves)
      return call_status::too_many_operations;
    std::set<group_id> seen;
    for (metadata::planned_move const& each : request.moves) {
      if (!can_start(each) || !seen.insert(each.group).second) return call_status::invalid_argument;
    }
    map_.generation += 1U;
    for (metadata::planned_move const& each : request.moves) {
      map_.moves.emplace(each.group, replica_move{map_.replica_on(each.group, each.from),
                                                  replica_id(each.to, map_.generation)});
      ++held_[each.to];
    }
    ++map_.version;
    return call_status::done;
  }
  call_status apply(metadata::finish_move const& request) {
    replica_move const* const moving = map_.move_of(request.group);
    if (moving == nullptr || moving->to != request.replica) return call_status::not_found;
    if (!request.was_undone) {
      auto const row = map_.row(request.group);
      std::replace(row.begin(), row.end(), moving->from, moving->to);
      ++map_.moves_done;
    }
    --held_[node_of(request.was_undone ? moving->to : moving->from)];
    map_.moves.erase(request.group);
    classify(request.group);
    return conclude();
  }

 private:
  map_editor() = default;

  bool can_start(metadata::planned_move const& planned) const {
    auto const [group, from, to] = planned;
    return misplaced_.contains(group) && map_.move_of(group) == nullptr &&
           map_.replica_on(group, from) != node_id{} && !belongs_on(group, from) &&
           map_.replica_on(group, to) == node_id{} && belongs_on(group, to);
  }

  static bool is_repeated(std::string_view entry, node_id replaces, map_node const& existing) {
    map_node again = replaces == node_id{} ? map_node{} : existing;
    return !parse_node(entry, again) && !existing.is_draining && existing.replaces == replaces &&
           again.address == existing.address && again.zone == existing.zone &&
           again.weight == existing.weight;
  }

  call_status admit(std::string_view entry, node_id replaces) {
    map_node const* const old = map_.find(replaces);
    map_node node = old != nullptr
                        ? map_node{.zone = old->zone, .weight = old->weight, .replaces = replaces}
                        : map_node{};
    if (parse_node(entry, node)) return call_status::invalid_argument;
    if (map_.is_removed(node.id)) return call_status::already_exists;
    if (map_node const* const existing = map_.find(node.id)) {
      return is_repeated(entry, replaces, *existing) ? call_status::done
                                                     : call_status::already_exists;
    }
    if (map_.is_removed(replaces)) return call_status::not_found;
    if (map_.nodes.size() >= max_map_nodes ||
        map_.nodes.size() + map_.removed.size() >= max_node_ids) {
      return call_status::invalid_argument;
    }
    std::vector<map_node> nodes = map_.nodes;
    if (old != nullptr) {
      node.ring_name = old->ring_name;
      nodes[map_.index_of(replaces)].is_draining = true;
    }
    for (map_node const& other : nodes) {
      if (!other.is_draining && other.address == node.address) return call_status::already_exists;
    }
    nodes.insert(nodes.begin() + static_cast<std::ptrdiff_t>(map_.index_of(node.id)), node);
    return set_nodes(std::move(nodes));
  }

  call_status edit_nodes(std::vector<map_node> nodes) {
    if (nodes == map_.nodes) return call_status::done;
    std::set<std::string> addresses;
    for (map_node const& each : nodes) {
      if (!each.is_draining && !addresses.insert(each.address).second)
        return call_status::already_exists;
    }
    return set_nodes(std::move(nodes));
  }
  call_status set_nodes(std::vector<map_node> nodes) {
    auto placed = ring_placement(nodes, map_.shards(), map_.replicas);
    if (!placed) return placed.status();
    map_.nodes = std::move(nodes);
    set_target(*std::move(placed));
    for (auto& [group, each] : map_.moves) {
      if (!belongs_on(group, node_of(each.to)) || belongs_on(group, node_of(each.from)))
        each.is_cancelled = true;
    }
    return conclude();
  }

  void set_target(std::vector<node_id> placed) {
    target_ = std::move(placed);
    map_.for_each_group([this](group_id group) { classify(group); });
    held_.clear();
    for (node_id const replica : map_.table) ++held_[node_of(replica)];
    for (auto const& each : map_.moves) ++held_[node_of(each.second.to)];
  }

  void classify(group_id group) {
    misplaced_.erase(group);
    for (node_id const replica : map_.row(group)) {
      if (!belongs_on(group, node_of(replica))) misplaced_.insert(group);
    }
  }

  call_status conclude() {
    auto& removed = map_.removed;
    std::erase_if(map_.nodes, [&](map_node const& node) {
      if (!node.is_draining || held_[node.id] != 0) return false;
      removed.insert(std::lower_bound(removed.begin(), removed.end(), node.id), node.id);
      return true;
    });
    if (is_balanced()) spread_leaders(map_);
    ++map_.version;
    return call_status::done;
  }

  shard_map map_;
  // Derived from the map:
  std::vector<node_id> target_;
  std::set<group_id> misplaced_;
  std::map<node_id, std::uint32_t> held_;  // replicas on each node, including incoming ones
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
