// SPDX-License-Identifier: BSL-1.0
// Instantiates the templates that many tests and programs use with the same state machine.
// cmake/synod-shared-code.cmake compiles them once; nothing calls these functions.
#pragma once

#include "examples/machines/sharded_accounts.hpp"
#include "synod/client.hpp"
#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"
#include "synod/service.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_cluster.hpp"
#include "synod/sharded_service.hpp"

namespace synod::test {

inline void instantiate_coordination() {
  local_cluster<coordination::machine> const in_memory{3};
  service<coordination::machine> const node{service_options{}};
  synod::client<coordination::machine> remote{client_options{}};
  coordination::mutex const lock{remote, ""};
  coordination::queue const queue{remote};
  coordination::store const store{remote};
}

inline void instantiate_sharding() {
  sharded_cluster<banking::sharded_accounts> const in_memory{{.nodes = 3}};
  sharded_service<banking::sharded_accounts> const node{sharded_options{}};
  sharded_client<banking::sharded_accounts> const remote{client_options{}};
}

}  // namespace synod::test
