// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_values.hpp"

#include <array>
#include <cmath>
#include <cstdio>

#include "apps/server/arguments.hpp"

namespace synod_server::lua {

namespace {

// Status and error lines end at a null byte.
std::string_view line_on_top(lua_State* state) { return lua_tostring(state, -1); }

void push_aggregate(lua_State* state, bool is_map, std::int64_t size, std::string_view& rest) {
  lua_newtable(state);
  if (is_map) lua_newtable(state);
  for (int i = 1; i <= size; ++i) {
    is_map ? push_response(state, rest) : lua_pushinteger(state, i);
    push_response(state, rest);
    lua_rawset(state, -3);
  }
  if (is_map) lua_setfield(state, -2, "map");
}

}  // namespace

void push_tagged(lua_State* state, char const* tag, std::string_view text) {
  lua_newtable(state);
  push_string(state, text);
  lua_setfield(state, -2, tag);
}

void push_response(lua_State* state, std::string_view& rest) {
  luaL_checkstack(state, 4, "response");
  char const kind = rest.front();
  std::string_view const line = rest.substr(1, rest.find('\r') - 1);
  rest.remove_prefix(line.size() + 3);
  if (kind == '+' || kind == '-') return push_tagged(state, kind == '+' ? "ok" : "err", line);
  if (kind == '_') return lua_pushnil(state);
  std::int64_t const number = arguments::integer_in(line).value_or(-1);
  if (kind == ':') return lua_pushnumber(state, static_cast<double>(number));
  if (number < 0) return lua_pushboolean(state, 0);
  if (kind != '$') return push_aggregate(state, kind == '%', number, rest);
  push_string(state, rest.substr(0, static_cast<std::size_t>(number)));
  rest.remove_prefix(static_cast<std::size_t>(number) + 2);
}

bool push_field(lua_State* state, char const* name, int type) {
  lua_pushstring(state, name);
  lua_rawget(state, -2);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

void format_number(lua_State* state, int index) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.17g", lua_tonumber(state, index));
  lua_pushstring(state, text.data());
  lua_replace(state, index);
}

void value_writer::write(int depth) {
  sandbox& box = sandbox::of(state);
  if (depth > max_nesting || lua_checkstack(state, 8) == 0) box.abandon(nested_too_deeply);
  if (reply.size() + length_at(state, -1) > max_bytes) box.abandon(response_too_long);
  box.charge(4);
  int const top = lua_gettop(state);
  int const type = lua_type(state, top);
  if (type == LUA_TSTRING) {
    reply.bulk(string_at(state, top));
  } else if (type == LUA_TNUMBER) {
    double const number = lua_tonumber(state, top);
    reply.integer(std::abs(number) < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN);
  } else if (type == LUA_TTABLE) {
    write_table(depth + 1);
  } else if (type == LUA_TBOOLEAN && script_resp == 3) {
    reply.boolean(lua_toboolean(state, top) != 0);
  } else {
    type == LUA_TBOOLEAN&& lua_toboolean(state, top) != 0 ? reply.integer(1) : reply.null();
  }
  lua_settop(state, top - 1);
}

void value_writer::write_table(int depth) {
  if (push_field(state, "err", LUA_TSTRING)) return reply.error(line_on_top(state));
  if (push_field(state, "ok", LUA_TSTRING)) return reply.simple(line_on_top(state));
  if (push_field(state, "double", LUA_TNUMBER)) {
    format_number(state, lua_gettop(state));
    return reply.numeral(',', line_on_top(state));
  }
  if (push_field(state, "big_number", LUA_TSTRING)) return reply.numeral('(', line_on_top(state));
  if (write_verbatim()) return;
  if (push_field(state, "map", LUA_TTABLE)) return write_entries(true, depth);
  if (push_field(state, "set", LUA_TTABLE)) return write_entries(false, depth);
  int size = 0;
  for (; lua_rawgeti(state, -1, size + 1), !lua_isnil(state, -1); lua_pop(state, 1)) ++size;
  lua_pop(state, 1);
  sandbox::of(state).charge(static_cast<std::uint64_t>(size));
  reply.array(static_cast<std::size_t>(size));
  for (int i = 1; i <= size; ++i) {
    lua_rawgeti(state, -1, i);
    write(depth);
  }
}

bool value_writer::write_verbatim() {
  int const top = lua_gettop(state);
  if (push_field(state, "verbatim_string", LUA_TTABLE) &&
      push_field(state, "format", LUA_TSTRING)) {
    lua_insert(state, -2);
    if (push_field(state, "string", LUA_TSTRING)) {
      reply.verbatim(string_at(state, -1), string_at(state, -3));
      return true;
    }
  }
  lua_settop(state, top);
  return false;
}

void value_writer::write_entries(bool with_values, int depth) {
  std::size_t size = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; lua_pop(state, 1)) ++size;
  sandbox& box = sandbox::of(state);
  box.charge(size + box.memory().largest_block() / 2048);
  with_values ? reply.map(size) : reply.set(size);
  for (lua_pushnil(state); lua_next(state, -2) != 0;) {
    lua_pushvalue(state, -2);
    write(depth);
    with_values ? write(depth) : lua_pop(state, 1);
  }
}

}  // namespace synod_server::lua
