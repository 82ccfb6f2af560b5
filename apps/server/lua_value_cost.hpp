// SPDX-License-Identifier: BSL-1.0
// The extra cost of instructions on a number that is slow to format, or a table with colliding
// keys.
#pragma once

#include <cstdint>

struct lua_State;

namespace synod_server::lua {

/// In steps, for the instructions between two calls of the hook. `sample` differs in each call.
std::uint64_t value_cost(lua_State* state, int slot, std::uint64_t sample);

}  // namespace synod_server::lua
