// SPDX-License-Identifier: BSL-1.0
// The node behind the clients.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "apps/daemon/log_figures.hpp"
#include "apps/server/redis_machine.hpp"
#include "synod/runtime/plain/service_node.hpp"

namespace synod_server {

using synod_daemon::log_figures;

/// The service, by `->`, and what INFO and SYNOD STATUS tell beside it.
struct node {
  std::uint64_t id = 0;
  std::string cluster;
  std::string protocol;    ///< raft, paxos or zab
  std::string clients_at;  ///< where it listens for them
  std::function<log_figures()> figures = {};
  synod::adapters::service_node* service = nullptr;
  std::string backup_dir = {};  ///< empty: SYNOD BACKUP is disabled
  std::function<void()> stop = {};

  auto* operator->() const noexcept { return service; }
  /// Valid until the node's next turn.
  redis_machine const& keys() const noexcept {
    return service->state().inner().value<redis_machine>();
  }
};

}  // namespace synod_server
