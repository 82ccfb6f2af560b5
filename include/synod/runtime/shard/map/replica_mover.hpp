// SPDX-License-Identifier: BSL-1.0
// On a group's leader: carries out the move that the map names.
#pragma once

#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/runtime/shard/map/control_task.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Each step follows from the group's committed members, so any leader can resume a move. Two rules
/// keep a stale map from reviving one that has ended:
/// - A new leader confirms the move with the metadata group before it acts.
/// - A leader reports a move as undone only after committing the learner's removal itself. Every
///   later leader is then elected after the cancellation, and learns of it by the first rule.
class replica_mover final : public control_task {
 public:
  using control_task::control_task;

  void on_map() {
    is_sweep_due_ = true;
    run_within(soon);
  }
  void on_change(shard_map const& map, group_id group) {
    if (!node_.groups.leads(group)) {
      attempts_.erase(group);
    } else if (map.move_of(group) != nullptr) {
      run_within(soon);
    } else if (stray_learner(map, group).node != node_id{}) {
      is_sweep_due_ = true;
      run_within(poll_interval);
    }
  }

 private:
  static constexpr duration poll_interval = milliseconds(50);
  static constexpr duration retry_interval = milliseconds(500);
  static constexpr instant never{UINT64_MAX};

  /// Lasts for one move and one term as leader.
  struct attempt {
    replica_move move;
    bool is_confirmed = false;
    bool has_removed_learner = false;
    instant resume_at{};
  };
  /// Lasts for one move: a successor that reaches no quorum ends the term, and this node may win
  /// the next.
  struct handover {
    node_id target;  ///< of the move
    std::size_t candidates_tried = 0;
    duration pause{};
    instant retry_at{};
  };

  void run(shard_map const& map) override {
    std::erase_if(attempts_, [&](auto const& each) {
      replica_move const* const moving = map.move_of(each.first);
      return moving == nullptr || moving->to != each.second->move.to ||
             !node_.groups.leads(each.first);
    });
    std::erase_if(handovers_, [&](auto const& each) {
      replica_move const* const moving = map.move_of(each.first);
      return moving == nullptr || moving->to != each.second.target;
    });
    if (std::exchange(is_sweep_due_, false)) sweep(map);
    for (auto const& [group, moving] : map.moves) {
      if (!node_.groups.leads(group)) continue;
      if (!attempts_.contains(group)) begin_attempt(group, moving);
      attempt& mine = *attempts_[group];
      if (moving.is_cancelled) mine.move.is_cancelled = true;
      if (mine.resume_at <= now()) step(map, group, mine);
      run_within(poll_interval);
    }
  }

  void begin_attempt(group_id group, replica_move const& moving) {
    attempts_[group] = std::make_shared<attempt>(attempt{moving});
    // The election may have taken the whole pause.
    if (auto const failed = handovers_.find(group); failed != handovers_.end())
      failed->second.retry_at = now() + failed->second.pause;
  }

  /// Node 0 if there is none. An earlier leader's report can end a cancelled move after `undo` has
  /// added the learner again. A forced recovery adds the survivors in the row as learners.
  membership_change stray_learner(shard_map const& map, group_id group) const {
    auto const members = node_.groups.committed_members(group);
    membership_change found{};
    if (!members) return found;
    for (group_member const& each : members->members) {
      if (each.votes() || generation_of(each.node) > map.generation) continue;
      if (map.replica_on(group, node_of(each.node)) != each.node)
        return {each.node, role_change::removed};
      if (map.move_of(group) == nullptr && !each.joining &&
          (found.node == node_id{} || is_ready(group, each.node)))
        found = {each.node, role_change::voter};
    }
    return found;
  }
  void sweep(shard_map const& map) {
    for (group_id const group : node_.groups.groups()) {
      auto const next = node_.groups.leads(group) ? stray_learner(map, group) : membership_change{};
      if (next.node == node_id{}) continue;
      if ((next.role == role_change::removed || is_ready(group, next.node)) &&
          change(group, {next}))
        continue;
      is_sweep_due_ = true;
      run_within(retry_interval);
    }
  }

  void step(shard_map const& map, group_id group, attempt& mine) {
    if (!mine.is_confirmed) return confirm(group);
    auto const members = node_.groups.committed_members(group);
    if (!members) return;
    group_member const* const target = members->find(mine.move.to);
    if (target == nullptr || !target->votes()) {
      return mine.move.is_cancelled ? undo(group, mine, target)
                                    : bring_in(group, mine.move, *members);
    }
    if (members->find(mine.move.from) == nullptr) return finish(group, false);
    // With a lost target, the group may have no majority without the source.
    if (mine.move.is_cancelled && !node_.reaches(mine.move.to)) return undo(group, mine, target);
    if (node_of(mine.move.from) == node_.self) return hand_over(map, group, mine.move);
    change(group, {{mine.move.from, role_change::removed}});
  }

  void bring_in(group_id group, replica_move const& moving, membership const& members) {
    group_member const* const learner = members.find(moving.to);
    if (learner == nullptr) {
      change(group, {{moving.to, role_change::learner}});
      return;
    }
    if (learner->joining) return;
    if (!is_ready(group, moving.to)) return;
    if (node_of(moving.from) == node_.self || members.find(moving.from) == nullptr) {
      change(group, {{moving.to, role_change::voter}});
    } else {  // in one joint change, so that a dead source never enlarges the quorum
      change(group, {{moving.to, role_change::voter}, {moving.from, role_change::removed}});
    }
  }

  void undo(group_id group, attempt& mine, group_member const* learner) {
    if (learner != nullptr) {
      mine.has_removed_learner = change(group, {{mine.move.to, role_change::removed}});
    } else if (mine.has_removed_learner) {
      finish(group, true);
    } else {  // to have a removal to commit
      change(group, {{mine.move.to, role_change::learner}});
    }
  }

  /// Tries the next preferred leader first, then the others in turn.
  void hand_over(shard_map const& map, group_id group, replica_move const& moving) {
    handover& mine = handovers_.try_emplace(group, handover{moving.to}).first->second;
    if (now() < mine.retry_at) return;
    node_id successor = map.row(group)[mine.candidates_tried++ % map.replicas];
    if (successor == moving.from) successor = moving.to;
    if (!is_ready(group, successor)) return;
    mine.pause = detail::backoff{seconds(2), seconds(8)}.after(mine.pause);
    mine.retry_at = now() + mine.pause;
    node_.groups.transfer_leadership(group, successor);
  }

  void confirm(group_id group) {
    auto const mine = attempts_[group];
    mine->resume_at = never;
    auto const request = metadata::query_bytes(metadata::check_move{group, mine->move.to});
    call_metadata(delivery::question, request, [this, mine](call_status status) {
      if (status == call_status::aborted) mine->move.is_cancelled = true;
      mine->is_confirmed = status == call_status::done || status == call_status::aborted;
      mine->resume_at = mine->is_confirmed ? now() : now() + retry_interval;
      run_within(soon);
    });
  }

  void finish(group_id group, bool was_undone) {
    auto const mine = attempts_[group];
    mine->resume_at = never;
    auto const request =
        metadata::command_bytes(metadata::finish_move{group, mine->move.to, was_undone});
    call_metadata(
        delivery::exactly_once, request, [this, mine, group, was_undone](call_status status) {
          if (status == call_status::done) {
            node_.report(group_label(group) + (was_undone ? ": cancelled the move" : ": moved") +
                         " from node " + std::to_string(node_of(mine->move.from).value) +
                         " to node " + std::to_string(node_of(mine->move.to).value));
          } else if (status != call_status::not_found) {
            mine->resume_at = now() + retry_interval;
          }
        });
  }

  bool is_ready(group_id group, node_id replica) const {
    return node_.reaches(replica) && node_.groups.has_caught_up(group, replica);
  }
  /// A rejected change is retried by the next poll.
  bool change(group_id group, std::initializer_list<membership_change> changes) {
    return !node_.groups.change_members(group, {changes.begin(), changes.size()});
  }

  std::map<group_id, std::shared_ptr<attempt>> attempts_;
  std::map<group_id, handover> handovers_;
  bool is_sweep_due_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
