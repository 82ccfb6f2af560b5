// SPDX-License-Identifier: BSL-1.0
// On the metadata group's leader: starts moves and publishes the map.
#pragma once

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/cluster_health.hpp"
#include "synod/runtime/shard/map/control_task.hpp"
#include "synod/runtime/shard/map/metadata_state.hpp"
#include "synod/runtime/shard/map/replay/unplanned_recovery.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class rebalancer final : public control_task {
 public:
  rebalancer(control_environment const& node, std::uint32_t max_moves)
      : control_task(node), max_moves_(max_moves) {}

  /// The delay lets one published map cover many changes.
  void wake() {
    if (node_.groups.leads(metadata_group)) run_within(milliseconds(50));
  }

 private:
  std::optional<map_editor> const& editor() const {
    return static_cast<metadata_state const&>(node_.groups.state(metadata_group)).editor();
  }

  void run(shard_map const& known) override {
    if (!node_.groups.leads(metadata_group) || is_proposing_) return;
    if (!editor()) return initialize(known);
    if (!editor()->is_balanced()) run_within(seconds(1));  // a node that fails frees its slots
    auto moves = plan(*editor());
    if (moves.empty()) return publish();
    propose(metadata::start_moves{editor()->map().version, std::move(moves)});
  }

  void initialize(shard_map const& known) {
    if (replay::has_unplanned_recovery(node_, known)) {
      if (auto const map = replay::recovered_map(node_, known))
        propose(metadata::initialize{encode_map(*map)});
    } else if (known.version == 1 || known.version == node_.recovered_version()) {
      propose(metadata::initialize{encode_map(known)});
    }
  }

  void propose(metadata::command const& request) {
    is_proposing_ = true;
    call_metadata(delivery::exactly_once, metadata::command_bytes(request), [this](call_status) {
      is_proposing_ = false;
      publish();
      wake();
    });
  }

  void publish() const {
    if (!node_.groups.leads(metadata_group) || !editor()) return;
    if (editor()->map().version > node_.map()->version) node_.offer_map(editor()->map());
  }

  /// Moves that wait for a failed node do not count, so they cannot block the others.
  std::vector<metadata::planned_move> plan(map_editor const& state) const {
    shard_map const& map = state.map();
    std::size_t active = 0;
    std::size_t doubtful = 0;  // without a majority in the map, but possibly recovered by force
    for (auto const& [group, each] : map.moves) {
      if (node_.reaches(each.to)) ++(has_quorum(map, group) ? active : doubtful);
    }
    std::vector<metadata::planned_move> moves;
    // In reverse, so that the metadata group is repaired first.
    for (auto group = state.misplaced().rbegin(); group != state.misplaced().rend(); ++group) {
      if (active >= max_moves_ || map.moves.size() + moves.size() >= max_map_moves) break;
      if (map.move_of(*group) != nullptr) continue;
      bool const is_sure = has_quorum(map, *group);
      if (!is_sure && doubtful >= max_moves_) continue;
      auto const chosen = next_move(state, *group);
      if (!chosen || (!is_sure && !replaces_dead_replica(map, *chosen))) continue;
      moves.push_back(*chosen);
      ++(is_sure ? active : doubtful);
    }
    return moves;
  }

  bool replaces_dead_replica(shard_map const& map, metadata::planned_move const& planned) const {
    return map.find(planned.from)->is_draining && !node_.reaches(planned.from) &&
           std::ranges::any_of(map.row(planned.group),
                               [this](node_id replica) { return node_.reaches(replica); });
  }

  bool has_quorum(shard_map const& map, group_id group) const {
    return has_majority(
        map, group, [this](node_id node) { return node_.reaches(node); }, node_.is_lost);
  }

  /// Prefers to replace a replica on a failed node.
  std::optional<metadata::planned_move> next_move(map_editor const& state, group_id group) const {
    std::optional<metadata::planned_move> chosen;
    for (node_id const to : state.target(group)) {
      if (state.map().replica_on(group, to) != node_id{} || !node_.reaches(to)) continue;
      chosen = {group, source_for(state, group, to), to};
      if (!node_.reaches(chosen->from)) break;
    }
    return chosen;
  }

  /// A replica in the target's zone goes first, which keeps the zones distinct after each move.
  node_id source_for(map_editor const& state, group_id group, node_id to) const {
    shard_map const& map = state.map();
    auto const rank = [&](node_id replica) {
      map_node const& node = *map.find(node_of(replica));
      return std::tuple{!state.belongs_on(group, node.id),
                        !node.zone.empty() && node.zone == map.find(to)->zone,
                        !node_.reaches(node.id), node.is_draining};
    };
    auto const row = map.row(group);
    return node_of(*std::max_element(row.begin(), row.end(),
                                     [&](node_id a, node_id b) { return rank(a) < rank(b); }));
  }

  std::uint32_t max_moves_;
  bool is_proposing_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
