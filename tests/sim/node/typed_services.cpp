// SPDX-License-Identifier: BSL-1.0
#include <memory>
#include <utility>

#include "synod/disk_machine.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "tests/sim/node/protocols.hpp"
#include "tests/sim/node/service_host.hpp"
#include "tests/sim/node/typed_machines.hpp"

namespace synod::test {
namespace {

using namespace detail::node_sim;
using detail::any_typed_machine;
using typed_service = simulated_service<any_typed_machine, raft::core<raft_on_any_log>>;

chain_state state_of(typed_chain const& machine) { return machine.state(); }
chain_state state_of(coordinated_chain const& machine) { return machine.chain.state.state(); }

/// A typed machine cannot refer to its observer.
template <class Machine>
class observed final : public any_typed_machine::holder<Machine> {
  using holder = any_typed_machine::holder<Machine>;

 public:
  observed(typed_machine<Machine> initial, chain_machine::observer const& on_apply)
      : holder(std::move(initial)), on_apply_(on_apply) {}

  any_typed_machine::base* copy() const override { return new observed(*this); }
  std::size_t apply(context const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept override {
    std::uint64_t const before = state_of(this->value.value()).length;
    std::size_t const size = holder::apply(in, command, out);
    if (chain_state const after = state_of(this->value.value()); after.length != before)
      on_apply_(after);
    return size;
  }
  result<any_typed_machine> restored(std::span<std::byte const> bytes) const override {
    auto made = this->value.restored(bytes);
    if (!made) return made.error();
    return any_typed_machine{std::make_unique<observed>(std::move(made).value(), on_apply_)};
  }

 private:
  chain_machine::observer const& on_apply_;
};

template <class Machine>
std::unique_ptr<running_service> start(simulated_driver& host, service_setup const& setup,
                                       Machine initial) {
  return std::make_unique<typed_service>(
      host, setup,
      any_typed_machine{std::make_unique<observed<Machine>>(
          typed_machine<Machine>{std::move(initial)}, *setup.on_apply)},
      [](any_typed_machine const& machine) { return state_of(machine.value<Machine>()); },
      detail::call_table<Machine>());
}
std::unique_ptr<running_service> start_typed(simulated_driver& host, service_setup const& setup) {
  return start(host, setup, typed_chain::from(setup.arguments));
}
std::unique_ptr<running_service> start_coordinated(simulated_driver& host,
                                                   service_setup const& setup) {
  return start(host, setup, coordinated_chain{.chain = {typed_chain::from(setup.arguments)}});
}
std::unique_ptr<running_service> start_on_disk(simulated_driver& host, service_setup const& setup) {
  return std::make_unique<typed_service>(
      host, setup, detail::erase_type<disk_chain>(disk_chain{*setup.database, *setup.on_apply}),
      [](any_typed_machine const& machine) {
        auto& database = detail::disk_host::of(machine).database;
        return database.is_loading ? chain_state{}
                                   : static_cast<disk_chain&>(database.machine()).state();
      },
      detail::call_table<disk_chain>());
}

template <class Machine>
std::vector<std::byte> encode_chain_call(chain_call what, std::uint64_t token) {
  if (what == chain_call::query) return bytes_of_call<Machine>(read_state{});
  return what == chain_call::command ? bytes_of_call<Machine>(append_token{token})
                                     : bytes_of_call<Machine>(append_token_when_full{token});
}

}  // namespace

std::array<service_kind, 3> const typed_services{
    {{"typed", "feature: typed machine", machine_kind::typed, start_typed,
      encode_chain_call<typed_chain>},
     {"disk", "feature: disk machine", machine_kind::disk, start_on_disk,
      encode_chain_call<typed_chain>},
     {"coordination", "feature: coordination", machine_kind::coordination, start_coordinated,
      encode_chain_call<coordinated_chain>}}};

}  // namespace synod::test
