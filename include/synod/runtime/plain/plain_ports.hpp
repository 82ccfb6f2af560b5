// SPDX-License-Identifier: BSL-1.0
// What the parts of a plain node need from each other, and from the driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"
#include "synod/runtime/node/space_rules.hpp"
#include "synod/runtime/node/state_hasher.hpp"
#include "synod/runtime/plain/any_core.hpp"
#include "synod/runtime/wire/link_lanes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

using plain_state = machine::sessions<any_machine>;

/// The only way from a part to its node.
class turn_trigger {
 public:
  /// After an event. Inside a turn, it only adds a round to that turn.
  virtual void turn() noexcept = 0;
  /// Polls the replica and runs a turn after the current event.
  virtual void poll_soon() noexcept = 0;

 protected:
  ~turn_trigger() = default;
};

/// What the group needs from the peers. Without connections, nothing is sent and nobody campaigns.
class group_links {
 public:
  /// From the start of the listener to the stop.
  virtual bool is_open() const noexcept = 0;
  virtual bool send(node_id to, plain_message const&, payload entries) noexcept = 0;
  virtual bool send(node_id to, forwarded_request const&, std::span<std::byte const>) noexcept = 0;
  /// Null unless the peer is connected.
  virtual link_lanes const* lanes_to(node_id peer) const noexcept = 0;
  /// Of this node and the connected ones.
  virtual std::uint32_t oldest_protocol() const = 0;
  virtual std::vector<node_id> connected_peers() const = 0;
  virtual std::size_t connected() const noexcept = 0;
  virtual bool may_campaign(any_core const&) const noexcept = 0;
  virtual void on_applied(std::span<std::byte const> command) noexcept = 0;
  virtual void publish(space_report const& own) = 0;

 protected:
  ~group_links() = default;
};

/// What a driver runs beside the node's thread.
struct plain_workers {
  /// A larger state is saved and restored by `snapshots`.
  std::uint64_t in_place_bytes = ~std::uint64_t{0};
  /// Empty: states are hashed in the node's thread.
  std::function<std::unique_ptr<state_hasher<any_machine>>()> hasher{};
  /// The second argument has the limits of the replica's state.
  std::function<std::unique_ptr<snapshot_worker>(snapshot_target<plain_state>&, plain_state)>
      snapshots{};
  /// Starts the database's thread, whose progress must reach `node::on_storage_progress`.
  std::function<void(disk_state&)> open_database{};
};

}  // namespace synod::inline SYNOD_ABI::runtime
