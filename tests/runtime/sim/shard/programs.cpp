// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/sim/shard/programs.hpp"

#include <utility>

namespace synod::test::shard_sim {

using namespace runtime::sharding;

local_program describe(program which) {
  return which == program::plain ? program_of<plain_bank>() : program_of<coordinated_bank>();
}
state_factory state_factory_of(program which, ledger initial, transaction_limits const& limits) {
  return which != program::coordinated
             ? shard_factory(plain_bank{{std::move(initial)}}, limits)
             : shard_factory(coordinated_bank{{std::move(initial)}}, limits);
}
program program_in(shard_state const& state) {
  std::size_t const parts = state.contents().user().types().size() - 1;
  return parts == 1 ? program::plain : program::coordinated;
}
ledger const& ledger_in(shard_state const& state) {
  return program_in(state) == program::plain ? state.value<plain_bank>().accounts.state
                                             : state.value<coordinated_bank>().accounts.state;
}

}  // namespace synod::test::shard_sim
