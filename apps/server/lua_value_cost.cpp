// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_value_cost.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "apps/server/lua_sandbox.hpp"
#include "synod/base/detail/random.hpp"

namespace synod_server::lua {

namespace {

// The API does not show a table's hash chains. These layouts are the same in every 5.1 release.
struct table_header {
  void const* next;
  unsigned char type, marked, flags, log2_nodes;
  void const* metatable;
  void const* array;
  std::byte const* nodes;
  void const* last_free;
  void const* gray;
  int array_size;
};
struct table_node {
  struct {
    double value;
    int type;
  } item;
  double key;
  int key_type;
  void const* next;
};

struct thread_header {
  void const* next;
  unsigned char type, marked, status;
  void const* top;
  void const* base;
  void const* shared;
  void const* call;
  std::uint32_t const* next_instruction;
};

namespace opcode {
constexpr unsigned add = 12, negate = 18, concat = 21, less = 24, less_or_equal = 25, call = 28,
                   tail_call = 29, begin_loop = 32;
}

// The C library formats a large or small number with arithmetic on hundreds of digits.
std::uint64_t formatting_cost(double number) {
  int exponent = 0;
  if (std::isfinite(number)) std::frexp(number, &exponent);
  return std::abs(exponent) > 128 ? static_cast<std::uint64_t>(std::abs(exponent)) * 2 : 0;
}

// Follows the chains from two nodes. A chain is likely to be met if it is a large part of the
// table.
std::uint64_t chain_cost(void const* table, std::uint64_t sample) {
  constexpr std::uint64_t usual_chain = 16;
  table_header header{};
  std::memcpy(&header, table, sizeof header);
  if (header.type != LUA_TTABLE || header.log2_nodes < 5) return 0;
  std::uint64_t cost = 0;
  for (std::uint64_t const bits : {sample, sample >> 32}) {
    std::uint64_t const first = bits % (std::uint64_t{1} << header.log2_nodes);
    table_node node{};
    node.next = header.nodes + first * sizeof node;
    std::uint64_t length = 0;
    for (; node.next != nullptr; ++length) std::memcpy(&node, node.next, sizeof node);
    if (length > usual_chain) cost += 32 * length;
  }
  return cost;
}

// Short strings are covered by the step of their instruction.
std::string_view long_string_at(lua_State* state, int slot) {
  return slot <= lua_gettop(state) && length_at(state, slot) > 1024 ? string_at(state, slot) : "";
}

// Conversion to a number reads one digit at a time.
std::uint64_t conversion_cost(std::string_view text) {
  return 2 * std::min(text.find_first_not_of("0123456789.+- \t\r\n"), text.size());
}

std::uint64_t formatting_cost_at(lua_State* state, int slot) {
  return lua_type(state, slot) == LUA_TNUMBER ? formatting_cost(lua_tonumber(state, slot)) : 0;
}

// A metered function, which has the original as an upvalue, pays for its first argument itself.
std::uint64_t call_cost(lua_State* state, int function, int last) {
  if (lua_iscfunction(state, function) == 0) return 0;
  bool const is_metered = lua_getupvalue(state, function, 2) != nullptr;
  if (is_metered) lua_pop(state, 1);
  std::uint64_t cost = 0;
  for (int slot = function + 1; slot <= std::min(last, function + 256); ++slot) {
    cost += 4 * formatting_cost_at(state, slot);
    if (!is_metered || slot != function + 1) cost += conversion_cost(long_string_at(state, slot));
  }
  return cost;
}

}  // namespace

// Comparison restarts at each null byte.
std::uint64_t string_weight(std::string_view text) {
  std::uint64_t extra = conversion_cost(text);
  for (auto at = text.find('\0'); at != text.npos; at = text.find('\0', at + 1)) extra += 8;
  return text.size() / 12 + extra;
}

// The factor 4 makes a loop of four instructions pay the weight of its operands at each hook.
std::uint64_t instruction_cost(lua_State* state, std::uint64_t longest_constant) {
  thread_header thread{};
  std::memcpy(&thread, static_cast<void const*>(state), sizeof thread);
  std::uint32_t const bits = thread.next_instruction[-1];
  unsigned const what = bits & 63;
  // As stack slots. Beyond 256, an operand is a constant.
  int const a = static_cast<int>(bits >> 6 & 255) + 1;
  int const c = static_cast<int>(bits >> 14 & 511) + 1;
  int const b = static_cast<int>(bits >> 23) + 1;
  auto const text = [&](int slot) { return slot <= 256 ? long_string_at(state, slot) : ""; };
  auto const constant_cost = [&](int slot, int other) {
    return slot > 256 && (other > 256 || lua_type(state, other) != LUA_TNUMBER)
               ? longest_constant / 64
               : 0;
  };
  std::uint64_t cost = 0;
  if (what == opcode::less || what == opcode::less_or_equal) {
    cost = 4 * std::min(b > 256 ? UINT32_MAX : string_weight(text(b)),
                        c > 256 ? UINT32_MAX : string_weight(text(c)));
    if (b > 256 || c > 256) cost = std::min(cost, constant_cost(b, c) + constant_cost(c, b));
  } else if (what >= opcode::add && what <= opcode::negate) {
    cost = 4 * (conversion_cost(text(b)) + (what == opcode::negate ? 0 : conversion_cost(text(c))));
    if (b > 256 || c > 256) cost += longest_constant / 64;
  } else if (what == opcode::concat) {
    for (int slot = b; slot <= c; ++slot)
      cost += text(slot).size() / 3 + 4 * formatting_cost_at(state, slot);
  } else if (what == opcode::call || what == opcode::tail_call) {
    cost = call_cost(state, a, b == 1 ? lua_gettop(state) : a + b - 2);
  } else if (what == opcode::begin_loop) {
    for (int slot = a; slot < a + 3; ++slot) cost += 4 * conversion_cost(text(slot));
  }
  return cost;
}

std::uint64_t collision_cost(lua_State* state, int slot, std::uint64_t sample) {
  return lua_istable(state, slot) ? chain_cost(lua_topointer(state, slot), synod::mix64(sample))
                                  : 0;
}

std::uint64_t table_bytes(lua_State* state, int slot) {
  if (!lua_istable(state, slot)) return 0;
  table_header header{};
  std::memcpy(&header, lua_topointer(state, slot), sizeof header);
  return (std::uint64_t{40} << header.log2_nodes) +
         16 * static_cast<std::uint64_t>(header.array_size);
}

}  // namespace synod_server::lua
