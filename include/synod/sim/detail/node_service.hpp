// SPDX-License-Identifier: BSL-1.0
// What the simulation sees of a running `replica_group`, whatever its protocol.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/detail/cluster_node.hpp"
#include "synod/node/node_list.hpp"
#include "synod/replica/answer.hpp"
#include "synod/service/outstanding_call.hpp"
#include "synod/service/service_options.hpp"
#include "synod/sim/detail/node_machine.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct service_view {
  leadership role;
  synod::detail::wide_membership members;
  log_index applied;
  std::uint64_t cluster_id = 0;
  std::uint64_t snapshots_installed = 0;
  chain_state state;
};

/// Destroying it without `stop` is a crash.
class running_service {
 public:
  virtual ~running_service() = default;

  virtual void add(outstanding_call const& call, std::span<std::byte const> bytes) = 0;
  virtual void amend_nodes(adapters::node_list const& added, node_id removed) = 0;
  /// False if the previous backup is still waiting for the leader.
  virtual bool begin_backup(duration timeout) = 0;
  /// The file; empty until this node has applied all that was acknowledged at `begin_backup`.
  virtual std::vector<std::byte> read_backup(std::uint64_t unix_microseconds) const = 0;
  virtual void turn() = 0;
  virtual void stop() = 0;

  virtual service_view view() const = 0;
  virtual adapters::node_list const& nodes() const = 0;
  virtual std::string unready() const = 0;
};

struct service_setup {
  service_options options;
  chain_machine initial;
  std::uint64_t keep_entries = 0;
  std::function<void(std::string const&, failure_kind)> on_failure;
  std::string clients = {};                        ///< the address of its client port
  std::uint32_t protocol = protocol_version;       ///< the newest that the node's program knows
  std::function<void(log_index)> on_session = {};  ///< that a remote client has opened
};

/// Throws `service_error`.
using service_factory = std::unique_ptr<running_service> (*)(adapters::detail::cluster_node&,
                                                             service_setup const&);

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
