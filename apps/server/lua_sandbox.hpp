// SPDX-License-Identifier: BSL-1.0
// A deterministic Lua 5.1 interpreter with bounded steps and memory, and no access to the host.
#pragma once

#include <csetjmp>
#include <cstdint>
#include <string_view>

#include "apps/server/lua_heap.hpp"
#include "apps/server/step_budget.hpp"

extern "C" {
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
}

namespace synod_server::lua {

/// Every run starts from the same image of the heap. At a limit the interpreter is abandoned with
/// `longjmp`, which neither `pcall` nor a coroutine can catch. Lua's errors use `longjmp` too, so
/// no local variable with a destructor may be alive during a call into Lua, or to `charge`.
class sandbox {
 public:
  /// `prepare` defines the globals.
  explicit sandbox(void (*prepare)(lua_State*));

  static sandbox& of(lua_State* state);

  /// Calls `body` in protected mode. `budget` has the error if it did not complete.
  void run(lua_CFunction body, void* context, step_budget& budget, std::size_t memory_bytes);

  // During a run.
  /// Does not return if any limit was hit.
  void charge(std::uint64_t steps);
  [[noreturn]] void abandon(char const* error);
  void require_memory(std::uint64_t bytes) {
    if (bytes > memory_bytes_) abandon(out_of_script_memory);
  }
  step_budget& budget() noexcept { return *budget_; }
  heap const& memory() const noexcept { return heap_; }
  void* context() const noexcept { return context_; }
  std::uint64_t random_state = 0;
  std::size_t longest_source = 0;
  std::uint64_t samples = 0;  ///< that the hook has taken

 private:
  static void* allocate(void* self, void* block, std::size_t old_size, std::size_t size);

  heap heap_;
  step_budget setup_budget_{UINT64_MAX};
  step_budget* budget_ = &setup_budget_;
  std::size_t memory_bytes_ = 1 << 20;
  void* context_ = nullptr;
  std::jmp_buf exit_{};
  lua_State* state_;
};

/// Opens the safe part of the standard library, with a charge for the work of each function.
void open_standard_library(lua_State* state);
inline constexpr char const* json_module_name = "@cjson";
/// Opens `bit` and `cjson`.
void open_modules(lua_State* state);
/// Like `luaL_loadbuffer`, but rejects bytecode. Returns true on success.
bool load_source(lua_State* state, std::string_view source, char const* name);

/// Converts a number in place. Empty for other types.
inline std::string_view string_at(lua_State* state, int index) {
  std::size_t size = 0;
  char const* const text = lua_tolstring(state, index, &size);
  return text == nullptr ? "" : std::string_view{text, size};
}
/// 0 unless the value is a string.
inline std::size_t length_at(lua_State* state, int index) {
  return lua_type(state, index) == LUA_TSTRING ? lua_objlen(state, index) : 0;
}
inline void push_string(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.empty() ? "" : text.data(), text.size());
}

}  // namespace synod_server::lua
