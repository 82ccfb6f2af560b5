// SPDX-License-Identifier: BSL-1.0
// The protocols and machines of synod-node-sim, compiled apart from its scenarios and oracles.
#pragma once

#include <array>

#include "tests/sim/node/service.hpp"

namespace synod::test {

/// Raft, Paxos and Zab, with a machine on bytes.
extern std::array<detail::node_sim::service_kind, 3> const node_protocols;
/// Raft, with a typed machine, one on disk, and one with leases and locks.
extern std::array<detail::node_sim::service_kind, 3> const typed_services;

}  // namespace synod::test
