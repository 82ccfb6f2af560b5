// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_sandbox.hpp"
#include "apps/server/lua_value_cost.hpp"

#include <algorithm>
#include <cstring>

#include "apps/server/lua_math.hpp"
#include "synod/base/detail/random.hpp"

static_assert(LUA_VERSION_NUM == 501, "Redis scripts are Lua 5.1");

namespace synod_server::lua {

namespace {

constexpr int hook_interval = 127;  // instructions; a prime, so that samples cover a loop evenly

// Lua hashes only some bytes of a long string, so similar strings can form one long chain. The API
// does not show that; the header of a string, which is the same in every 5.1 release, does.
std::uint64_t collisions_of(std::string_view text) {
  struct {
    void const* next;
    unsigned char type, marked, reserved;
    unsigned hash;
    std::size_t length;
  } header{};
  std::memcpy(&header, text.data() - sizeof header, sizeof header);
  if (header.type != LUA_TSTRING || header.length != text.size()) return 0;
  std::uint64_t count = 0;
  for (; header.next != nullptr; ++count) std::memcpy(&header, header.next, sizeof header);
  return count;
}

// That module only passes long strings to functions that charge for them.
bool is_in_json_module(lua_State* state, lua_Debug* frame) {
  lua_getinfo(state, "S", frame);
  return std::strcmp(frame->source, json_module_name) == 0;
}

// One instruction can compare long strings, search a hash chain or copy many arguments. The values
// in the current frame show whether the recent instructions may have done so.
void on_instructions(lua_State* state, lua_Debug* frame) {
  sandbox& box = sandbox::of(state);
  bool const samples_instructions = box.budget().is_protocol_9();
  int const slots = lua_gettop(state);
  std::uint64_t extra = slots > 256 ? 32 * static_cast<std::uint64_t>(slots) : 0;
  std::string_view longest;
  std::uint64_t slowest = 0;
  for (int slot = 1; slot <= std::min(slots, 256); ++slot) {
    if (samples_instructions)
      slowest = std::max(slowest, collision_cost(state, slot, ++box.samples));
    if (length_at(state, slot) < 32) continue;
    std::string_view const text = string_at(state, slot);
    if (text.size() > longest.size()) longest = text;
    if (auto const chain = collisions_of(text); chain > 8) extra += chain * (8 + text.size() / 16);
  }
  if (!samples_instructions) {
    if (longest.size() > 1024 && !is_in_json_module(state, frame)) extra += string_weight(longest);
    return box.charge(hook_interval + extra +
                      box.longest_source / 256);  // constants are not in the frame
  }
  auto const executed = static_cast<std::uint64_t>(lua_gethookcount(state));
  // An irregular interval, so that no loop can keep an instruction out of the samples.
  lua_sethook(state, on_instructions, LUA_MASKCOUNT,
              hook_interval - 31 + static_cast<int>(synod::mix64(++box.samples) % 63));
  box.charge(executed + extra + slowest + instruction_cost(state, box.longest_source));
}

// The compiler is quadratic in the length of a chain of jumps.
std::uint64_t compile_cost(std::string_view source) {
  std::uint64_t jumps = 0;
  for (std::string_view const word : {"and", "or", "elseif", "break"}) {
    for (auto at = source.find(word); at != source.npos; at = source.find(word, at + 1)) ++jumps;
  }
  return 2 * source.size() + jumps * jumps / 16;
}

}  // namespace

sandbox::sandbox(void (*prepare)(lua_State*)) : state_(lua_newstate(allocate, this)) {
  prepare(state_);
  lua_settop(state_, 0);
  lua_gc(state_, LUA_GCCOLLECT, 0);
  lua_sethook(state_, on_instructions, LUA_MASKCOUNT, hook_interval);
  heap_.checkpoint();
}

sandbox& sandbox::of(lua_State* state) {
  void* self = nullptr;
  lua_getallocf(state, &self);
  return *static_cast<sandbox*>(self);
}

void sandbox::run(lua_CFunction body, void* context, step_budget& budget,
                  std::size_t memory_bytes) {
  longest_source = 0;
  samples = 0;
  context_ = context;
  budget_ = &budget;
  memory_bytes_ = memory_bytes;
  portable_pow_budget = budget.is_protocol_9() ? &budget : nullptr;
  if (setjmp(exit_) == 0) {
    charge(200);
    if (lua_cpcall(state_, body, nullptr) != 0) budget_->fail(out_of_script_memory);
  }
  portable_pow_budget = nullptr;
  heap_.restore();
}

void sandbox::charge(std::uint64_t steps) {
  if (!budget_->charge(steps)) abandon(out_of_steps);
}

void sandbox::abandon(char const* error) {
  budget_->fail(error);
  std::longjmp(exit_, 1);
}

void* sandbox::allocate(void* self, void* block, std::size_t old_size, std::size_t size) {
  sandbox& box = *static_cast<sandbox*>(self);
  void* const moved = box.heap_.reallocate(block, old_size, size, box.memory_bytes_);
  if (size == 0) return nullptr;
  if (moved == nullptr) box.abandon(out_of_script_memory);
  box.charge(12 + size / (2 * step_budget::bytes_per_step));
  return moved;
}

bool load_source(lua_State* state, std::string_view source, char const* name) {
  if (source.starts_with(LUA_SIGNATURE[0])) {
    push_string(state, "bytecode is not allowed");
    return false;
  }
  sandbox& box = sandbox::of(state);
  box.charge(compile_cost(source));
  box.longest_source = std::max(box.longest_source, source.size());
  lua_pushstring(state, name);  // the parser does not protect the name from the collector
  bool const is_loaded = luaL_loadbuffer(state, source.data(), source.size(), name) == 0;
  lua_remove(state, -2);
  return is_loaded;
}

}  // namespace synod_server::lua
