// SPDX-License-Identifier: BSL-1.0
// The protocols of synod-node-sim, compiled apart from its scenarios and oracles.
#pragma once

#include <array>

#include "synod/sim/detail/node_service.hpp"

namespace synod::test {

struct node_protocol {
  char const* name;
  detail::node_sim::service_factory start;
};

extern std::array<node_protocol, 3> const node_protocols;

}  // namespace synod::test
