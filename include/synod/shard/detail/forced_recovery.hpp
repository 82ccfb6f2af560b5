// SPDX-License-Identifier: BSL-1.0
// Forced recovery of the groups of a stopped node that have lost a majority of their disks.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/raft/core.hpp"
#include "synod/service/detail/forced_entries.hpp"
#include "synod/service/era_options.hpp"
#include "synod/shard/detail/node/cluster_health.hpp"
#include "synod/shard/detail/node/group_core.hpp"
#include "synod/shard/detail/node/node_identity.hpp"
#include "synod/shard/detail/node/node_records.hpp"
#include "synod/shard/log/group_log.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

struct recovery_request {
  node_id self;
  std::string address;
  /// Empty: all other nodes.
  std::vector<node_id> lost{};
  era_options next_era{};
};

struct recovery_report {
  std::vector<node_id> lost;
  std::vector<group_id> forced;     ///< now served by this node alone
  std::vector<group_id> elsewhere;  ///< without a majority; another survivor has a replica
  std::vector<group_id> gone;       ///< without any replica
};

/// Repeating it is safe, also after an interruption.
class forced_recovery {
 public:
  forced_recovery(group_storage& storage, recovery_request request)
      : storage_(storage), request_(std::move(request)), report_{request_.lost, {}, {}, {}} {}

  /// Returns the error, if any. Only a failure of the disk leaves the directory changed.
  std::optional<std::string> run() {
    if (auto const wrong = load()) return wrong->what();
    if (auto const wrong = choose_lost()) return wrong->what();
    if (auto const wrong = plan()) return wrong->what();
    auto const floor = choose_era_floor(request_.next_era, highest_number_);
    if (!floor) return era_error_text(floor.error());
    write(*floor);
    if (storage_.sync().code != errc::ok) return storage_.failure_text();
    return std::nullopt;
  }

  recovery_report const& report() const noexcept { return report_; }

 private:
  bool is_lost(node_id replica) const {
    return std::ranges::count(report_.lost, node_of(replica)) != 0 ||
           map_.is_removed(node_of(replica));
  }

  maybe_error load() {
    if (!request_.next_era.is_enabled)
      return service_error{"a sharded service always begins an era"};
    auto identity = decode<stored_identity>(storage_.record("identity"));
    auto map = decode_map(storage_.record("map"));
    if (!identity || !map) return service_error{"the node has never been part of a cluster"};
    identity_ = *std::move(identity);
    map_ = *std::move(map);
    map_node const* const own = map_.find(request_.self);
    if (own == nullptr)
      return service_error{node_text(request_.self) + " was removed from the cluster"};
    if (own->address == request_.address) return std::nullopt;
    return service_error{"the cluster knows this node as " + own->address +
                         "; pass that address, and change it afterwards with set_address"};
  }

  maybe_error choose_lost() {
    std::vector<node_id>& lost = report_.lost;
    for (node_id const each : lost) {
      if (each == request_.self)
        return service_error{node_text(each) + " is this node, so it cannot be lost"};
      if (map_.find(each) == nullptr && !map_.is_removed(each))
        return service_error{"the cluster has no " + node_text(each)};
    }
    for (map_node const& each : map_.nodes) {
      if (request_.lost.empty() && each.id != request_.self) lost.push_back(each.id);
    }
    for (node_id const each : lost_nodes(storage_)) lost.push_back(each);
    std::ranges::sort(lost);
    lost.erase(std::unique(lost.begin(), lost.end()), lost.end());
    return std::nullopt;
  }

  /// Empty unless this node has a replica that the map lists, and that has received entries.
  std::optional<membership> logged_members(group_id group, bool is_stored) {
    node_id const replica = map_.replica_on(group, request_.self);
    if (!is_stored || replica != storage_.replica_of(group)) return std::nullopt;
    group_log const& log = storage_.open(group, replica);
    highest_number_ = std::max(highest_number_, log.last().value);
    auto const last = log.configuration_before({max_index});
    if (!last || last->who.find(replica) == nullptr) return std::nullopt;
    return last->who;
  }

  maybe_error plan() {
    std::vector<group_id> const stored = storage_.groups();
    maybe_error wrong;
    map_.for_each_group([&](group_id group) {
      if (!wrong)
        wrong = plan(group, logged_members(group, std::ranges::binary_search(stored, group)));
    });
    if (wrong || !request_.lost.empty() || report_.gone.empty()) return wrong;
    return service_error{"this node has no replica of " + group_label(report_.gone.front()) +
                         "; name the lost nodes, and recover each of the other survivors too"};
  }

  maybe_error plan(group_id group, std::optional<membership> const& logged) {
    auto const survives = [this](node_id replica) { return !is_lost(replica); };
    std::vector<node_id> members;
    if (logged && !is_outdated(group, *logged)) {
      if (has_quorum(*logged, survives))
        return logged->members.size() == 1 ? std::nullopt : check_fence(group);
      for (group_member const& each : logged->members) members.push_back(each.node);
    } else {
      if (has_majority(map_, group, survives)) return check_fence(group);
      members = map_.replicas_of(group);
    }
    auto const other = std::ranges::find_if(members, [this](node_id replica) {
      return !is_lost(replica) && node_of(replica) != request_.self;
    });
    // The metadata group needs no log: it is rebuilt from the survivors' maps.
    bool const is_here =
        logged || (group == metadata_group && map_.replica_on(group, request_.self) != node_id{});
    if (is_here && other != members.end()) {
      return service_error{group_label(group) + " also has a replica on " +
                           node_text(node_of(*other)) +
                           ", but only one can continue; name that node as lost too"};
    }
    (is_here                  ? report_.forced
     : other != members.end() ? report_.elsewhere
                              : report_.gone)
        .push_back(group);
    return std::nullopt;
  }

  /// Whether the log has missed a finished move. Other survivors would come to another plan.
  bool is_outdated(group_id group, membership const& logged) const {
    return std::ranges::any_of(logged.members, [&](group_member const& each) {
      return each.votes() && generation_of(each.node) <= map_.generation &&
             map_.replica_on(group, node_of(each.node)) != each.node;
    });
  }
  /// A recovery lifts the fence, but a group that keeps its majority begins no era.
  maybe_error check_fence(group_id group) const {
    if (identity_.fence.empty() || map_.replica_on(group, request_.self) == node_id{})
      return std::nullopt;
    return service_error{
        "this node is fenced, and would rejoin " + group_label(group) +
        ", which keeps its majority; recover the other survivors, with this node as lost"};
  }

  void write(std::uint64_t floor) {
    // First, so that no lost node is admitted to a group that has been forced.
    storage_.put_record(lost_record, mesh_bytes(report_.lost));
    storage_.put_record("protocol", mesh_bytes(history_version));
    for (group_id const group : report_.forced) force(group, floor);
    if (!report_.forced.empty()) record_era(storage_, floor);
    identity_.fence.clear();
    storage_.put_record("identity", mesh_bytes(identity_));
  }

  void force(group_id group, std::uint64_t floor) {
    node_id const replica = map_.replica_on(group, request_.self);
    membership alone;
    alone.add_voter(replica);
    // Its log may be behind the map that the nodes already follow.
    if (group == metadata_group) storage_.erase(group);
    group_log& log = storage_.open(group, replica);
    if (group == metadata_group && !log.bootstrap(alone)) return;
    auto const held = log.recover();
    if (!held) return;  // the final sync reports it
    forced_entries entries{log, *held, group_core::next_ballot(held->hard)};
    if (SYNOD_MUTANT(shard_recovery_begins_no_era, true, false)) entries.begin_era(floor);
    entries.set_members(alone);
    if (!storage_.record(divergence_record(group)).empty())
      storage_.put_record(divergence_record(group), {});
  }

  group_storage& storage_;
  recovery_request request_;
  recovery_report report_;
  stored_identity identity_;
  shard_map map_;
  std::uint64_t highest_number_ = recorded_era(storage_);
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding

#include "synod/base/detail/restore_macros.inc"
