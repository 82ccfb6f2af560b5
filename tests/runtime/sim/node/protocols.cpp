// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/sim/node/protocols.hpp"

#include <memory>
#include <utility>

#include "synod/disk_machine.hpp"
#include "synod/paxos/core.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/zab/core.hpp"
#include "tests/runtime/sim/node/simulated_service.hpp"

namespace synod::test {
namespace {

using namespace detail::node_sim;

struct paxos_on_any_log : synod::paxos::with<option::storage<any_log>> {};
struct zab_on_any_log : zab::with<option::storage<any_log>> {};

using raft_core = raft::core<raft_on_any_log>;
using paxos_core = synod::paxos::core<paxos_on_any_log>;
using zab_core = zab::core<zab_on_any_log>;

constexpr int votes(node_id node) { return node.value == 1 ? 20 : 1; }
struct ruled_by_node_1 : raft::with<option::storage<any_log>, option::quorum<by_votes<votes>>> {};

std::unique_ptr<running_service> start_on_bytes(simulated_driver& host,
                                                service_setup const& setup) {
  plain_process::program program{
      detail::erase_type<chain_machine>(chain_machine{setup.arguments, *setup.on_apply})};
  if (setup.has_other_rule) program.core = runtime::kind_of<raft::core<ruled_by_node_1>>();
  return std::make_unique<simulated_service>(
      host, setup, std::move(program),
      [](runtime::any_machine const& machine) { return machine.value<chain_machine>().state(); });
}
template <class Core, typed_setup (*Make)(service_setup const&)>
std::unique_ptr<running_service> start(simulated_driver& host, service_setup const& setup) {
  typed_setup made = Make(setup);
  return std::make_unique<simulated_service>(
      host, setup,
      plain_process::program{std::move(made.machine), made.calls, runtime::kind_of<Core>()},
      made.state_of);
}

template <class Core>
constexpr char const* protocol = "feature: Raft";
template <>
constexpr char const* protocol<paxos_core> = "feature: Paxos";
template <>
constexpr char const* protocol<zab_core> = "feature: Zab";

constexpr service_kind on_bytes{protocol<raft_core>, "feature: machine on bytes",
                                machine_kind::bytes, start_on_bytes, chain_machine::encode};
template <class Core>
constexpr service_kind typed{protocol<Core>,          "feature: typed machine", machine_kind::typed,
                             start<Core, make_typed>, encode_typed_call,        typed_calls};
template <class Core>
constexpr service_kind on_disk{protocol<Core>,     "feature: disk machine",
                               machine_kind::disk, start<Core, make_on_disk>,
                               encode_typed_call,  typed_calls};
template <class Core>
constexpr service_kind coordinated{protocol<Core>,
                                   "feature: coordination",
                                   machine_kind::coordination,
                                   start<Core, make_coordinated>,
                                   encode_coordinated_call,
                                   coordinated_calls};

}  // namespace

std::array<service_kind, 10> const service_kinds{on_bytes,
                                                 typed<paxos_core>,
                                                 typed<zab_core>,
                                                 typed<raft_core>,
                                                 on_disk<raft_core>,
                                                 on_disk<paxos_core>,
                                                 on_disk<zab_core>,
                                                 coordinated<raft_core>,
                                                 coordinated<paxos_core>,
                                                 coordinated<zab_core>};

}  // namespace synod::test
