// SPDX-License-Identifier: BSL-1.0
#include "tests/sim/node/protocols.hpp"

#include <memory>

#include "synod/paxos/core.hpp"
#include "synod/zab/core.hpp"
#include "tests/sim/node/service_host.hpp"

namespace synod::test {
namespace {

using namespace detail::node_sim;

struct paxos_on_any_log : paxos::with<option::storage<any_log>> {};
struct zab_on_any_log : zab::with<option::storage<any_log>> {};

template <class Core>
std::unique_ptr<running_service> start(simulated_driver& host, service_setup const& setup) {
  return std::make_unique<simulated_service<chain_machine, Core>>(
      host, setup, chain_machine{setup.arguments, *setup.on_apply},
      [](chain_machine const& machine) { return machine.state(); });
}
template <class Core>
constexpr service_kind on_bytes(char const* name, char const* feature) {
  return {name, feature, machine_kind::bytes, start<Core>, chain_machine::encode};
}

}  // namespace

std::array<service_kind, 3> const node_protocols{
    on_bytes<raft::core<raft_on_any_log>>("raft", "feature: Raft"),
    on_bytes<paxos::core<paxos_on_any_log>>("paxos", "feature: Paxos"),
    on_bytes<zab::core<zab_on_any_log>>("zab", "feature: Zab")};

}  // namespace synod::test
