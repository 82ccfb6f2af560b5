// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_script.hpp"

#include <openssl/sha.h>
#include <boost/algorithm/hex.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <mutex>

#include "apps/server/commands.hpp"
#include "apps/server/lua_sandbox.hpp"
#include "apps/server/lua_values.hpp"

namespace synod_server::lua {

namespace {

// Owns everything that has a destructor: see `sandbox`.
struct invocation {
  script const& what;
  std::string_view body = what.source;
  bool read_only = what.read_only;
  bool is_compiled = false;
  int resp = 2;
  std::vector<std::string_view> words = {};
  std::string text = {};
  std::string error_location = {};

  static invocation& of(lua_State* state) {
    return *static_cast<invocation*>(sandbox::of(state).context());
  }
};

int return_error(lua_State* state, std::string_view text) {
  push_tagged(state, "err", text);
  return 1;
}
int raise_error(lua_State* state, std::string_view text) {
  return_error(state, text);
  return lua_error(state);
}

int redis_pcall(lua_State* state) {
  invocation& self = invocation::of(state);
  if (lua_gettop(state) == 0) {
    return return_error(state, "ERR Please specify at least one argument for this redis lib call");
  }
  self.words.clear();
  std::uint64_t size = 0;
  for (int i = 1; i <= lua_gettop(state); ++i) {
    sandbox::of(state).charge(4);
    if (lua_type(state, i) == LUA_TNUMBER) format_number(state, i);
    if (lua_type(state, i) != LUA_TSTRING) {
      return return_error(state, "ERR Lua redis lib command arguments must be strings or integers");
    }
    self.words.push_back(string_at(state, i));
    size += self.words.back().size();
  }
  sandbox::of(state).require_memory(size);
  self.text.clear();
  reply_writer reply{self.text, self.resp};
  self.what.execute(self.words, self.read_only, reply);
  sandbox::of(state).charge(self.text.size() / step_budget::bytes_per_step);
  std::string_view response = self.text;
  lua_settop(state, 0);
  push_response(state, response);
  return 1;
}

int redis_call(lua_State* state) {
  redis_pcall(state);
  if (!lua_istable(state, -1) || !push_field(state, "err", LUA_TSTRING)) return 1;
  lua_pop(state, 1);
  return lua_error(state);
}

template <bool IsError>
int redis_reply(lua_State* state) {
  if (lua_gettop(state) != 1 || lua_type(state, 1) != LUA_TSTRING) {
    return return_error(state, "ERR wrong number or type of arguments");
  }
  std::string_view given = string_at(state, 1);
  sandbox::of(state).charge(given.size() / 8);
  if (IsError && given.starts_with('-')) given.remove_prefix(1);
  std::string& text = invocation::of(state).text;
  text.clear();
  text.append(IsError && given.find(' ') == given.npos ? "ERR " : "").append(given);
  push_tagged(state, IsError ? "err" : "ok", text);
  return 1;
}

int redis_sha1hex(lua_State* state) {
  if (lua_gettop(state) != 1) return raise_error(state, "ERR wrong number of arguments");
  std::string_view const given = string_at(state, 1);
  sandbox::of(state).charge(100 + given.size() / 4);
  invocation::of(state).text = sha1_hex(given);
  push_string(state, invocation::of(state).text);
  return 1;
}

int redis_setresp(lua_State* state) {
  if (lua_gettop(state) != 1)
    return raise_error(state, "ERR redis.setresp() requires one argument.");
  double const wanted = lua_tonumber(state, 1);
  if (wanted != 2 && wanted != 3) return raise_error(state, "ERR RESP version must be 2 or 3.");
  invocation::of(state).resp = static_cast<int>(wanted);
  return 0;
}

// Every user may run every command.
int redis_acl_check_cmd(lua_State* state) {
  if (find_command(string_at(state, 1)) == nullptr) {
    return raise_error(state, "ERR Invalid command passed to redis.acl_check_cmd()");
  }
  lua_pushboolean(state, 1);
  return 1;
}

// Log messages are dropped: every replica would write them again on each replay.
constexpr std::string_view prelude = R"(
redis.LOG_DEBUG, redis.LOG_VERBOSE, redis.LOG_NOTICE, redis.LOG_WARNING = 0, 1, 2, 3
redis.REPL_NONE, redis.REPL_AOF, redis.REPL_SLAVE, redis.REPL_REPLICA, redis.REPL_ALL = 0, 1, 2, 2, 3
redis.REDIS_VERSION, redis.REDIS_VERSION_NUM = '7.0.0', 0x070000
function redis.log() end
function redis.replicate_commands() return true end
function redis.set_repl(mode)
  if mode ~= 3 then error('every write is replicated: only REPL_ALL is supported', 2) end
end
KEYS, ARGV = {}, {}
)";

int reject_read(lua_State* state) {
  return luaL_error(state, "Script attempted to access nonexistent global variable '%s'",
                    luaL_checkstring(state, 2));
}
int reject_write(lua_State* state) {
  return luaL_error(state, "Attempt to modify a readonly table");
}

// Pushes an empty table that reads from the one at `index`, and rejects assignments.
void push_read_only_view(lua_State* state, int index) {
  lua_newtable(state);
  lua_newtable(state);
  lua_pushvalue(state, index);
  lua_setfield(state, -2, "__index");
  lua_pushcfunction(state, reject_write);
  lua_setfield(state, -2, "__newindex");
  lua_pushboolean(state, 0);
  lua_setfield(state, -2, "__metatable");
  lua_setmetatable(state, -2);
}

void protect_globals(lua_State* state) {
  for (char const* const name :
       {"redis", "string", "table", "math", "coroutine", "bit", "cjson", "_G"}) {
    lua_settop(state, 0);
    lua_getglobal(state, name);
    push_read_only_view(state, 1);
    lua_setglobal(state, name);
  }
  lua_newtable(state);
  lua_pushcfunction(state, reject_read);
  lua_setfield(state, -2, "__index");
  lua_setmetatable(state, LUA_GLOBALSINDEX);
  lua_getglobal(state, "_G");
  lua_replace(state, LUA_GLOBALSINDEX);
}

void define_globals(lua_State* state) {
  constexpr luaL_Reg functions[] = {{"call", redis_call},
                                    {"pcall", redis_pcall},
                                    {"error_reply", redis_reply<true>},
                                    {"status_reply", redis_reply<false>},
                                    {"sha1hex", redis_sha1hex},
                                    {"setresp", redis_setresp},
                                    {"acl_check_cmd", redis_acl_check_cmd},
                                    {nullptr, nullptr}};
  open_standard_library(state);
  open_modules(state);
  luaL_register(state, "redis", functions);
  load_source(state, prelude, "@redis");
  lua_call(state, 0, 0);
  protect_globals(state);
}

void fill_array(lua_State* state, char const* name, argument_list values) {
  lua_getglobal(state, name);
  int index = 0;
  for (std::string_view const each : values) {
    push_string(state, each);
    lua_rawseti(state, -2, ++index);
  }
  lua_pop(state, 1);
}

// The message handler. It finds the line, and turns the error into the text of a response.
int describe_error(lua_State* state) {
  lua_Debug frame{};
  for (int level = 1; level <= 2 && lua_getstack(state, level, &frame) != 0; ++level) {
    lua_getinfo(state, "Sl", &frame);
    invocation::of(state).error_location =
        std::string{frame.source} + ":" + std::to_string(frame.currentline);
    if (frame.what[0] != 'C') break;
  }
  if (lua_istable(state, 1)) {
    if (!push_field(state, "err", LUA_TSTRING)) push_string(state, "ERR unknown error");
    return 1;
  }
  push_string(state, "ERR ");
  lua_getglobal(state, "tostring");
  lua_pushvalue(state, 1);
  lua_call(state, 1, 1);
  lua_concat(state, 2);
  return 1;
}

int compile_and_call(lua_State* state) {
  invocation& self = invocation::of(state);
  script const& what = self.what;
  lua_pushcfunction(state, describe_error);
  self.is_compiled = load_source(state, self.body, "@user_script");
  if (!self.is_compiled) {
    self.text = string_at(state, -1);
    what.reply.error("ERR Error compiling script (new function): " + self.text);
  }
  if (!self.is_compiled || !what.execute) return 0;
  fill_array(state, "KEYS", what.keys);
  fill_array(state, "ARGV", what.values);
  if (lua_pcall(state, 0, 1, -2) == 0) {
    lua_gc(state, LUA_GCSTOP, 0);  // a weak table must not shrink after it was counted
    value_writer{state, what.reply, self.resp, what.max_response_bytes}.write();
  } else {
    self.text = string_at(state, -1);
    self.text.append(" script: ").append(what.sha).append(", on ").append(self.error_location);
    what.reply.error(self.text + ".");
  }
  return 0;
}

std::string_view take_until(std::string_view& rest, char const* separators) {
  std::string_view const first = rest.substr(0, rest.find_first_of(separators));
  rest.remove_prefix(std::min(rest.find_first_not_of(separators, first.size()), rest.size()));
  return first;
}

// Consumes a first line such as `#!lua flags=no-writes`. Returns the error, if any.
std::string read_shebang(invocation& self) {
  if (!self.body.starts_with("#!")) return {};
  std::string_view line = self.body.substr(0, self.body.find('\n'));
  self.body.remove_prefix(line.size());
  if (self.body.empty()) return "ERR Invalid script shebang";
  std::string const engine{take_until(line, " \t\r")};
  if (engine != "#!lua") return "ERR Unexpected engine in script shebang: " + engine;
  self.read_only = false;
  while (!line.empty()) {
    std::string const option{take_until(line, " \t\r")};
    if (!option.starts_with("flags=")) return "ERR Unknown lua shebang option: " + option;
    for (auto flags = std::string_view{option}.substr(6); !flags.empty();) {
      std::string const flag{take_until(flags, ",")};
      if (flag == "no-writes") {
        self.read_only = true;
      } else if (flag != "allow-oom" && flag != "allow-stale" && flag != "no-cluster" &&
                 flag != "allow-cross-slot-keys") {
        return "ERR Unexpected flag in script shebang: " + flag;
      }
    }
  }
  if (self.read_only || !self.what.read_only) return {};
  return "ERR Can not execute a script with write flag using *_ro command.";
}

sandbox& interpreter() {
  static sandbox only{define_globals};
  return only;
}

}  // namespace

void initialize() { interpreter(); }

bool run(script const& what) {
  invocation self{what};
  if (std::string const wrong = read_shebang(self); !wrong.empty()) {
    what.reply.error(wrong);
    return false;
  }
  what.budget.charge(what.source.size() - self.body.size());
  static std::mutex in_use;
  std::scoped_lock const lock{in_use};
  interpreter().random_state = what.seed * 0x9e37'79b9'7f4a'7c15 >> 16;
  interpreter().run(compile_and_call, &self, what.budget, what.memory_bytes);
  return self.is_compiled;
}

std::string sha1_hex(std::string_view text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<unsigned char const*>(text.data()), text.size(), digest.data());
  std::string hex;
  boost::algorithm::hex_lower(digest, std::back_inserter(hex));
  return hex;
}

}  // namespace synod_server::lua
