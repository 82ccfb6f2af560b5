// SPDX-License-Identifier: BSL-1.0
#include "tests/sim/node_protocols.hpp"

#include <memory>

#include "synod/paxos/core.hpp"
#include "synod/sim/detail/node_service_host.hpp"
#include "synod/zab/core.hpp"

namespace synod::test {
namespace {

using namespace detail::node_sim;

struct paxos_on_any_log : paxos::with<option::storage<any_log>> {};
struct zab_on_any_log : zab::with<option::storage<any_log>> {};

template <class Core>
std::unique_ptr<running_service> start(adapters::detail::cluster_node& host,
                                       service_setup const& setup) {
  return std::make_unique<simulated_service<Core>>(host, setup);
}

}  // namespace

std::array<node_protocol, 3> const node_protocols{{{"raft", start<raft::core<raft_on_any_log>>},
                                                   {"paxos", start<paxos::core<paxos_on_any_log>>},
                                                   {"zab", start<zab::core<zab_on_any_log>>}}};

}  // namespace synod::test
