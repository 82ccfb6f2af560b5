// SPDX-License-Identifier: BSL-1.0
// The standard library as scripts see it. The instruction hook does not run inside C functions, so
// each one that loops is charged for its work before it starts.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

#include "apps/server/lua_math.hpp"
#include "apps/server/lua_pattern_cost.hpp"
#include "apps/server/lua_sandbox.hpp"
#include "apps/server/lua_value_cost.hpp"

namespace synod_server::lua {

namespace {

// Lua's conversion of larger numbers depends on the CPU, and its index arithmetic overflows.
std::int64_t clamp_argument(lua_State* state, int index, std::int64_t fallback) {
  constexpr double bound = INT32_MAX - 1;
  if (lua_isnumber(state, index) == 0) return fallback;
  double const given = lua_tonumber(state, index);
  double const whole = std::isnan(given) ? 0 : std::trunc(std::clamp(given, -bound, bound));
  lua_pushnumber(state, whole);
  lua_replace(state, index);
  return static_cast<std::int64_t>(whole);
}
std::int64_t array_length(lua_State* state) {
  return lua_istable(state, 1) ? static_cast<std::int64_t>(lua_objlen(state, 1)) : 0;
}
std::uint64_t distance(std::int64_t from, std::int64_t to) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(to - from, 0));
}

std::uint64_t text_cost(lua_State* state) {
  std::uint64_t cost = 0;
  for (int i = lua_gettop(state); i > 0; --i) cost += 8 + length_at(state, i) / 4;
  return cost;
}
std::uint64_t slice_cost(lua_State* state) {
  clamp_argument(state, 2, 0);
  clamp_argument(state, 3, 0);
  return 0;  // the results are charged
}
std::uint64_t rep_cost(lua_State* state) {
  std::uint64_t const count = distance(0, clamp_argument(state, 2, 0));
  std::uint64_t const size = count * string_at(state, 1).size();
  sandbox::of(state).require_memory(size);
  return (count + size) / 8;
}
std::uint64_t unpack_cost(lua_State* state) {
  std::int64_t const first = clamp_argument(state, 2, 1);
  if (distance(first, clamp_argument(state, 3, array_length(state))) >= LUAI_MAXCSTACK) {
    luaL_error(state, "too many results to unpack");
  }
  return 0;
}
std::uint64_t shift_cost(lua_State* state) {
  return distance(clamp_argument(state, 2, INT32_MAX), array_length(state));
}
std::uint64_t insert_cost(lua_State* state) {
  return lua_gettop(state) == 3 ? shift_cost(state) : 0;
}
std::uint64_t concat_cost(lua_State* state) {
  if (!lua_istable(state, 1)) return 0;
  std::int64_t const last = clamp_argument(state, 4, array_length(state));
  bool is_text = true;
  for (std::int64_t i = clamp_argument(state, 3, 1); i <= last && is_text; ++i) {
    std::size_t const separator = length_at(state, 2);
    lua_rawgeti(state, 1, static_cast<int>(i));
    is_text = lua_isstring(state, -1) != 0;
    sandbox::of(state).charge(8 + (length_at(state, -1) + separator) / 8);
    lua_pop(state, 1);
  }
  return 0;
}
// Of the first argument. Older entries know only an upper bound.
std::uint64_t table_size(lua_State* state) {
  sandbox& box = sandbox::of(state);
  return box.budget().is_protocol_9() ? table_bytes(state, 1) : box.memory().largest_block();
}

std::uint64_t traversal_cost(lua_State* state) {
  return table_size(state) / 16 + distance(0, array_length(state));
}
// Finding the first key skips the empty slots of a table that was once large.
std::uint64_t first_key_cost(lua_State* state) {
  return lua_isnoneornil(state, 2) ? table_size(state) / 2048 : 0;
}
// A new coroutine restarts the count of instructions.
std::uint64_t coroutine_cost(lua_State* state) { return distance(0, lua_gethookcount(state)); }

int compare_for_sort(lua_State* state) {
  sandbox::of(state).charge(3 + length_at(state, 1) / step_budget::bytes_per_step);
  if (lua_isnil(state, lua_upvalueindex(1))) {
    lua_pushboolean(state, lua_lessthan(state, 1, 2));
  } else {
    lua_pushvalue(state, lua_upvalueindex(1));
    lua_insert(state, 1);
    lua_call(state, 2, 1);
  }
  return 1;
}
std::uint64_t sort_cost(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_settop(state, 2);
  if (lua_isnil(state, 2) || lua_iscfunction(state, 2) != 0) {
    lua_pushcclosure(state, compare_for_sort, 1);
  }
  return 0;
}

pattern_search search_from(lua_State* state, std::int64_t start) {
  pattern_search search{string_at(state, 1), string_at(state, 2)};
  std::int64_t const size = std::ssize(search.subject);
  search.start = static_cast<std::size_t>(
      std::clamp<std::int64_t>(start < 0 ? size + start : start - 1, 0, size));
  sandbox::of(state).charge(search.pattern.size() / 4);
  return search;
}
std::uint64_t match_cost(lua_State* state) {
  return charge_search(search_from(state, clamp_argument(state, 3, 1)),
                       sandbox::of(state).budget());
}
std::uint64_t find_cost(lua_State* state) {
  pattern_search const search = search_from(state, clamp_argument(state, 3, 1));
  bool const is_special = search.pattern.find_first_of("^$*+?.([%-") < search.pattern.find('\0');
  if (is_special && lua_toboolean(state, 4) == 0) return match_cost(state);
  charge_plain_search(search, sandbox::of(state).budget());
  return 0;
}
std::uint64_t gsub_cost(lua_State* state) {
  pattern_search search = search_from(state, 1);
  search.max_matches = clamp_argument(state, 4, INT32_MAX);
  return charge_search(search, sandbox::of(state).budget()) * (2 + length_at(state, 3) / 4) +
         search.subject.size() / 8;
}

// The upvalues are those of Lua's iterator (subject, pattern, offset), and then that iterator.
int next_match(lua_State* state) {
  sandbox& box = sandbox::of(state);
  pattern_search const search{
      string_at(state, lua_upvalueindex(1)), string_at(state, lua_upvalueindex(2)),
      static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(3))), 1, false};
  box.charge(charge_search(search, box.budget()) + search.pattern.size() / 4);
  return lua_tocfunction(state, lua_upvalueindex(4))(state);
}

// A wrapper has the first upvalue of the function that it replaces, and then that function. It runs
// in the wrapper's frame, which keeps its name in error messages.
int call_original(lua_State* state) { return lua_tocfunction(state, lua_upvalueindex(2))(state); }

template <std::uint64_t (*Cost)(lua_State*)>
int metered(lua_State* state) {
  sandbox& box = sandbox::of(state);
  box.charge(4 + Cost(state));
  int const results = call_original(state);
  for (int i = 1; i <= results; ++i)
    box.charge(1 + length_at(state, -i) / step_budget::bytes_per_step);
  return results;
}

int metered_format(lua_State* state) {
  metered<text_cost>(state);
  sandbox::of(state).charge(length_at(state, -1));
  return 1;
}

int metered_gmatch(lua_State* state) {
  call_original(state);
  int const iterator = lua_gettop(state);
  for (int i = 1; i <= 3; ++i) lua_getupvalue(state, iterator, i);
  lua_pushvalue(state, iterator);
  lua_pushcclosure(state, next_match, 4);
  return 1;
}

// Tuning could make the collector run a full cycle for each allocation.
int metered_collect(lua_State* state) {
  std::string_view const option = string_at(state, 1);
  if (option.starts_with("set")) return luaL_error(state, "the collector cannot be tuned");
  if (option != "count") sandbox::of(state).charge(sandbox::of(state).memory().used() / 16);
  return call_original(state);
}

// Only the low bits of an address are the same on all replicas.
int portable_tostring(lua_State* state) {
  sandbox::of(state).charge(20);
  auto const address = reinterpret_cast<std::uintptr_t>(lua_topointer(state, 1));
  if (address == 0) return call_original(state);
  if (luaL_callmeta(state, 1, "__tostring") != 0) return 1;
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%s: 0x%08x", luaL_typename(state, 1),
                static_cast<unsigned>(address));
  lua_pushstring(state, text.data());
  return 1;
}

int load_text_only(lua_State* state) {
  char const* const name = luaL_optstring(state, 2, luaL_checkstring(state, 1));
  luaL_argcheck(state, std::string_view{name} != json_module_name, 2, "reserved name");
  if (load_source(state, string_at(state, 1), name)) return 1;
  lua_pushnil(state);
  lua_insert(state, -2);
  return 2;
}

// As in Redis, `pcall` gives the message of an error response, not its table.
int pcall_with_message(lua_State* state) {
  sandbox::of(state).charge(20);
  int const results = call_original(state);
  if (lua_toboolean(state, 1) != 0 || !lua_istable(state, 2)) return results;
  lua_getfield(state, 2, "err");
  lua_remove(state, lua_isstring(state, 3) != 0 ? 2 : 3);
  return 2;
}

// The generator of POSIX lrand48, so that a seed gives the numbers that it gives in Redis.
int seed_random(lua_State* state) {
  double const given = luaL_checknumber(state, 1);
  // Redis keeps the low 32 bits of a 64-bit integer.
  std::int64_t seed = std::fabs(given) < 0x1p63 ? static_cast<std::int64_t>(given) : 0;
  if (!sandbox::of(state).budget().is_protocol_9()) seed = clamp_argument(state, 1, 0);
  sandbox::of(state).random_state = static_cast<std::uint64_t>(seed) << 16 | 0x330e;
  return 0;
}
int draw_random(lua_State* state) {
  std::uint64_t& bits = sandbox::of(state).random_state;
  bits = bits * 0x5'deec'e66d + 11;
  double drawn = static_cast<double>((bits >> 17 & INT32_MAX) % INT32_MAX) / INT32_MAX;
  int const count = lua_gettop(state);
  if (count > 2) return luaL_error(state, "wrong number of arguments");
  if (count != 0) {
    double const low = count == 2 ? std::trunc(luaL_checknumber(state, 1)) : 1;
    double const high = std::trunc(luaL_checknumber(state, count));
    luaL_argcheck(state, low <= high, count, "interval is empty");
    drawn = std::floor(drawn * (high - low + 1)) + low;
  }
  lua_pushnumber(state, drawn);
  return 1;
}

// A null function removes the name.
void replace_functions(lua_State* state, char const* library, std::initializer_list<luaL_Reg> all) {
  for (auto const& [name, wrapper] : all) {
    lua_settop(state, 0);
    lua_getglobal(state, library);
    lua_getfield(state, 1, name);
    if (wrapper == nullptr || lua_getupvalue(state, 2, 1) == nullptr) lua_pushnil(state);
    if (wrapper != nullptr) {
      lua_insert(state, 2);
      lua_pushcclosure(state, wrapper, 2);
    }
    lua_setfield(state, 1, name);
  }
}

}  // namespace

void open_standard_library(lua_State* state) {
  for (lua_CFunction const open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math}) {
    lua_cpcall(state, open, nullptr);
  }
  // Finalizers, which `newproxy` allows, run without the instruction hook.
  replace_functions(state, "_G",
                    {{"dofile", nullptr},
                     {"loadfile", nullptr},
                     {"load", nullptr},
                     {"print", nullptr},
                     {"newproxy", nullptr},
                     {"getfenv", nullptr},
                     {"setfenv", nullptr},
                     {"loadstring", load_text_only},
                     {"tostring", portable_tostring},
                     {"pcall", pcall_with_message},
                     {"collectgarbage", metered_collect},
                     {"tonumber", metered<text_cost>},
                     {"error", metered<text_cost>},
                     {"unpack", metered<unpack_cost>},
                     {"next", metered<first_key_cost>},
                     {"pairs", metered<first_key_cost>}});
  replace_functions(state, "string",
                    {{"dump", nullptr},
                     {"gfind", nullptr},
                     {"byte", metered<slice_cost>},
                     {"sub", metered<slice_cost>},
                     {"rep", metered<rep_cost>},
                     {"format", metered_format},
                     {"lower", metered<text_cost>},
                     {"upper", metered<text_cost>},
                     {"reverse", metered<text_cost>},
                     {"find", metered<find_cost>},
                     {"match", metered<match_cost>},
                     {"gsub", metered<gsub_cost>},
                     {"gmatch", metered_gmatch}});
  replace_functions(state, "table",
                    {{"concat", metered<concat_cost>},
                     {"insert", metered<insert_cost>},
                     {"remove", metered<shift_cost>},
                     {"sort", metered<sort_cost>},
                     {"maxn", metered<traversal_cost>},
                     {"foreach", metered<traversal_cost>},
                     {"foreachi", metered<traversal_cost>}});
  replace_functions(state, "coroutine",
                    {{"create", metered<coroutine_cost>}, {"wrap", metered<coroutine_cost>}});
  replace_functions(state, "math", {{"random", draw_random}, {"randomseed", seed_random}});
  replace_math_functions(state);
}

}  // namespace synod_server::lua
