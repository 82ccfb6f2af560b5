// SPDX-License-Identifier: BSL-1.0
// What the replicas of a sharded node need from the rest of the node.
#pragma once

#include <memory>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/node/cluster_clock.hpp"
#include "synod/runtime/node/space_rules.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/node_views.hpp"
#include "synod/runtime/shard/machine/group_machine.hpp"
#include "synod/runtime/wire/link_lanes.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// The node around a `shard_host`.
class host_port : public group_observer {
 public:
  virtual std::unique_ptr<group_state> initial_state(group_id) = 0;
  virtual bool is_up(node_id) const = 0;
  /// Until it does, the node creates no replica.
  virtual bool owns_its_id() const { return true; }
  virtual version_goal const& wanted_version() const = 0;
  virtual cluster_clock const& clock() const {
    static cluster_clock const unknown;
    return unknown;
  }
  virtual bool send(node_id, runtime::lane, byte_view batch) = 0;
  /// Null unless the node is connected.
  virtual runtime::link_lanes const* link_to(node_id) const { return nullptr; }
  /// Must not call the host, except for `cancel_query`.
  virtual void on_answer(ticket, answer const&) = 0;
  /// For all peers. Until the first call, they assume the default.
  virtual void publish(runtime::space_report const&) = 0;
  virtual void on_elected(group_id) = 0;
  /// Called once in each era, for each data shard that has caught up.
  virtual void check_initial_state(group_id, group_sessions const& current) = 0;
  virtual void report(std::string const& event) = 0;
  /// The host has stopped.
  virtual void on_failure(failure_kind, std::string const& why) = 0;

 protected:
  ~host_port() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
