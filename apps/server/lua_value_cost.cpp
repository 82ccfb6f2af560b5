// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_value_cost.hpp"

#include <cmath>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "apps/server/lua_sandbox.hpp"
#include "synod/base/random.hpp"

namespace synod_server::lua {

namespace {

// The API does not show a table's hash chains. These layouts are the same in every 5.1 release.
struct table_header {
  void const* next;
  unsigned char type, marked, flags, log2_nodes;
  void const* metatable;
  void const* array;
  std::byte const* nodes;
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

// The C library formats a large or small number with arithmetic on hundreds of digits.
std::uint64_t formatting_cost(double number) {
  int exponent = 0;
  if (std::isfinite(number)) std::frexp(number, &exponent);
  return std::abs(exponent) > 128 ? static_cast<std::uint64_t>(std::abs(exponent)) * 2 : 0;
}

// Follows the chains from two nodes. A chain is likely to be met if it is a large part of the
// table.
std::uint64_t collision_cost(void const* table, std::uint64_t sample) {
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

}  // namespace

std::uint64_t value_cost(lua_State* state, int slot, std::uint64_t sample) {
  switch (lua_type(state, slot)) {
    case LUA_TNUMBER: return formatting_cost(lua_tonumber(state, slot));
    case LUA_TTABLE: return collision_cost(lua_topointer(state, slot), synod::mix64(sample));
    default: return 0;
  }
}

}  // namespace synod_server::lua
