// SPDX-License-Identifier: BSL-1.0
// Conversions between Lua values and RESP, by the rules of Redis 7.0.
#pragma once

#include <string_view>

#include "apps/server/lua_sandbox.hpp"
#include "apps/server/resp_reply.hpp"

namespace synod_server::lua {

/// Pushes a table with one field, such as `{ok = text}`.
void push_tagged(lua_State* state, char const* tag, std::string_view text);
/// Pushes the first response of `rest`, which a `reply_writer` wrote, and skips it.
void push_response(lua_State* state, std::string_view& rest);
/// Pushes a field of the table on top and returns true, if it has this type. Ignores metatables.
bool push_field(lua_State* state, char const* name, int type);
/// Replaces a number with a string of 17 significant digits.
void format_number(lua_State* state, int index);

struct value_writer {
  lua_State* state;
  reply_writer& reply;
  int script_resp;  ///< as chosen by `redis.setresp`
  std::size_t max_bytes;

  /// Writes the value on top of the stack, and pops it.
  void write(int depth = 0);

 private:
  void write_table(int depth);
  bool write_verbatim();
  void write_entries(bool with_values, int depth);
};

}  // namespace synod_server::lua
