// SPDX-License-Identifier: BSL-1.0
#include <memory>
#include <utility>

#include "synod/disk_machine.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "tests/runtime/sim/node/protocols.hpp"
#include "tests/runtime/sim/node/typed_machines.hpp"

namespace synod::test {
namespace {

using namespace detail::node_sim;
using runtime::any_machine;

chain_state state_of(typed_chain const& machine) { return machine.state(); }
chain_state state_of(auto const& machine) { return machine.chain.state.state(); }

/// A typed machine cannot refer to its observer.
template <class Machine>
class observed final : public any_machine::holder<Machine> {
  using holder = any_machine::holder<Machine>;

 public:
  observed(typed_machine<Machine> initial, chain_machine::observer const& on_apply,
           apply_fault& fault)
      : holder(std::move(initial)), on_apply_(on_apply), fault_(fault) {}

  any_machine::base* copy() const override { return new observed(*this); }
  std::size_t apply(context const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept override {
    std::uint64_t const before = state_of(this->value.value()).length;
    current_fault = &fault_;
    std::size_t const size = holder::apply(in, command, out);
    current_fault = nullptr;
    if (chain_state const after = state_of(this->value.value()); after.length != before)
      on_apply_(after);
    return size;
  }
  result<any_machine> restored(std::span<std::byte const> bytes) const override {
    auto made = this->value.restored(bytes);
    if (!made) return made.error();
    return any_machine{std::make_unique<observed>(std::move(made).value(), on_apply_, fault_)};
  }

 private:
  chain_machine::observer const& on_apply_;
  apply_fault& fault_;
};

template <class Machine>
typed_setup in_memory(service_setup const& setup, Machine initial) {
  return {any_machine{std::make_unique<observed<Machine>>(
              typed_machine<Machine>{std::move(initial)}, *setup.on_apply, setup.database->fault)},
          [](any_machine const& machine) { return state_of(machine.value<Machine>()); },
          detail::call_table<Machine>()};
}

template <class Machine>
std::vector<std::byte> encode_chain_call(chain_call what, std::uint64_t token) {
  if (what == chain_call::query) return bytes_of_call<Machine>(read_state{});
  return what == chain_call::command
             ? bytes_of_call<Machine>(append_token{token, false}, token % 4 == 0)
             : bytes_of_call<Machine>(append_token_when_full{token});
}

}  // namespace

typed_setup make_typed(service_setup const& setup) {
  return in_memory(setup, typed_chain::from(setup.arguments));
}
typed_setup make_coordinated(service_setup const& setup) {
  if (setup.has_older_machine)
    return in_memory(setup, uncoordinated_chain{{typed_chain::from(setup.arguments)}});
  return in_memory(setup, coordinated_chain{{grown_chain::from(setup.arguments)}});
}
typed_setup make_on_disk(service_setup const& setup) {
  std::uint64_t const limit = setup.arguments.limit;
  return {setup.has_older_machine
              ? adopt_database<disk_chain>(setup.database, setup.on_apply, limit).erase()
              : adopt_database<migrated_chain>(setup.database, setup.on_apply, limit).erase(),
          [](any_machine const& machine) {
            auto& database = runtime::disk_host::of(machine).database;
            return database.is_loading ? chain_state{}
                                       : static_cast<disk_chain&>(database.machine()).state();
          },
          detail::call_table<disk_chain>()};
}

detail::program_types typed_calls() { return detail::described_calls<typed_chain>(); }
detail::program_types coordinated_calls() { return detail::described_calls<uncoordinated_chain>(); }

std::vector<std::byte> encode_typed_call(chain_call what, std::uint64_t token) {
  return encode_chain_call<typed_chain>(what, token);
}
std::vector<std::byte> encode_coordinated_call(chain_call what, std::uint64_t token) {
  return encode_chain_call<uncoordinated_chain>(what, token);
}

}  // namespace synod::test
