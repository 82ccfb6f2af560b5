// SPDX-License-Identifier: BSL-1.0
// What the costs of instructions depend on, and Lua's API does not show.
#pragma once

#include <cstdint>
#include <string_view>

struct lua_State;

namespace synod_server::lua {

// Costs are in steps, for the instructions between two calls of the hook.

/// Of comparing it, or converting it to a number.
std::uint64_t string_weight(std::string_view text);

/// Of the operands of the instruction that the hook has interrupted, as a sample of all.
/// `longest_constant` bounds the length of a constant.
std::uint64_t instruction_cost(lua_State* state, std::uint64_t longest_constant);

/// Of searching the table in this slot, if its keys collide. `sample` differs in each call.
std::uint64_t collision_cost(lua_State* state, int slot, std::uint64_t sample);

/// The allocated size of a table; 0 for other values.
std::uint64_t table_bytes(lua_State* state, int slot);

}  // namespace synod_server::lua
