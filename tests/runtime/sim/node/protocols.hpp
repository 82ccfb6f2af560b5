// SPDX-License-Identifier: BSL-1.0
// The protocols and machines of synod-node-sim, compiled apart from its scenarios and oracles.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/runtime/calls/any_machine.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "tests/runtime/sim/node/service.hpp"

namespace synod::test {

/// The scripts run each protocol: 0 to 2, 1 to 3 for a typed machine, or 4 to 6 for one on disk.
extern std::array<detail::node_sim::service_kind, 10> const service_kinds;

struct typed_setup {
  runtime::any_machine machine;
  detail::node_sim::chain_state (*state_of)(runtime::any_machine const&);
  std::span<detail::call_type const> calls;
};

typed_setup make_typed(detail::node_sim::service_setup const& setup);
typed_setup make_on_disk(detail::node_sim::service_setup const& setup);
typed_setup make_coordinated(detail::node_sim::service_setup const& setup);

detail::program_types typed_calls();
detail::program_types coordinated_calls();

/// A quarter of the commands lack their last member, as from a caller that does not know it.
std::vector<std::byte> encode_typed_call(detail::node_sim::chain_call what, std::uint64_t token);
std::vector<std::byte> encode_coordinated_call(detail::node_sim::chain_call what,
                                               std::uint64_t token);

}  // namespace synod::test
