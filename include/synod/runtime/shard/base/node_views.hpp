// SPDX-License-Identifier: BSL-1.0
// What the background tasks of a node see of its replicas.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/runtime/shard/base/group_state.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Members are named by `replica_id`.
class local_groups {
 public:
  virtual std::vector<group_id> groups() const = 0;
  /// 0 if this node has no replica. The functions below, except `leads`, need one.
  virtual node_id replica_of(group_id) const = 0;
  virtual bool leads(group_id) const = 0;
  virtual group_state const& state(group_id) const = 0;
  /// Empty while a change is uncommitted or joint.
  virtual std::optional<membership> committed_members(group_id) const = 0;
  /// On the leader.
  virtual bool has_caught_up(group_id, node_id replica) const = 0;
  virtual std::optional<refusal> change_members(group_id, std::span<membership_change const>) = 0;
  virtual void transfer_leadership(group_id, node_id replica) = 0;
  /// Deletes the replica and leaves a tombstone.
  virtual void remove(group_id) = 0;

 protected:
  ~local_groups() = default;
};

/// Adds what monitoring needs. The node must have a replica of the group.
class hosted_groups : public local_groups {
 public:
  virtual bool is_asleep(group_id) const = 0;
  virtual log_index applied(group_id) const = 0;
  /// The leader's node.
  virtual std::optional<node_id> leader_of(group_id) const = 0;

 protected:
  ~hosted_groups() = default;
};

/// Called after a turn of the node, so it may use `local_groups` and `shard_calls`.
class group_observer {
 public:
  /// The replica was started, has applied entries, or has gained or lost leadership.
  virtual void on_change(group_id) = 0;

 protected:
  ~group_observer() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
