// SPDX-License-Identifier: BSL-1.0
// `bit` and `cjson`. The usual C module for JSON allocates outside the Lua heap and cannot be
// interrupted, so this one is written in Lua, where the limits apply.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdio>
#include <functional>

#include "apps/server/lua_sandbox.hpp"

namespace synod_server::lua {

namespace {

std::uint32_t bits_at(lua_State* state, int index) {
  sandbox::of(state).charge(2 + length_at(state, index));
  double const low = std::fmod(std::nearbyint(luaL_checknumber(state, index)), 0x1p32);
  return std::isnan(low) ? 0 : static_cast<std::uint32_t>(static_cast<std::int64_t>(low));
}
int shift_count(lua_State* state) { return static_cast<int>(bits_at(state, 2) % 32); }
int return_bits(lua_State* state, auto bits) {
  lua_pushnumber(state, static_cast<std::int32_t>(bits));
  return 1;
}

template <class Combine>
int fold_bits(lua_State* state) {
  std::uint32_t bits = bits_at(state, 1);
  for (int i = lua_gettop(state); i > 1; --i) bits = Combine{}(bits, bits_at(state, i));
  return return_bits(state, bits);
}
template <auto Shift>
int shift_bits(lua_State* state) {
  std::uint32_t const bits = bits_at(state, 1);
  return return_bits(state, Shift(bits, shift_count(state)));
}
std::uint32_t shift_left(std::uint32_t bits, int by) { return bits << by; }
std::uint32_t shift_right(std::uint32_t bits, int by) { return bits >> by; }
std::int32_t shift_signed(std::uint32_t bits, int by) {
  return static_cast<std::int32_t>(bits) >> by;
}
std::uint32_t rotate_left(std::uint32_t bits, int by) { return std::rotl(bits, by); }
std::uint32_t rotate_right(std::uint32_t bits, int by) { return std::rotr(bits, by); }

int bits_as_hex(lua_State* state) {
  unsigned const bits = bits_at(state, 1);
  int const width =
      lua_isnone(state, 2) ? 8 : std::clamp(static_cast<int>(bits_at(state, 2)), -8, 8);
  std::array<char, 9> text{};
  std::snprintf(text.data(), text.size(), width < 0 ? "%08X" : "%08x", bits);
  lua_pushstring(state, text.data() + 8 - std::abs(width));
  return 1;
}

constexpr std::string_view json_source = R"lua(
local null = ...
local unescaped = {b = '\b', f = '\f', n = '\n', r = '\r', t = '\t', ['"'] = '"', ['/'] = '/', ['\\'] = '\\'}
local escaped = {}
for name, c in pairs(unescaped) do escaped[c] = '\\' .. name end
local function escape(c) return escaped[c] or ('\\u%04x'):format(c:byte()) end

-- 0 unless all keys are positive integers.
local function array_size(t)
  local size, count = 0, 0
  for key in pairs(t) do
    if type(key) ~= 'number' or key < 1 or key % 1 ~= 0 then return 0 end
    size, count = math.max(size, key), count + 1
  end
  if size > 10 and size > 2 * count then error('Cannot serialise table: excessively sparse array', 0) end
  return size
end

local function encode(value, depth)
  local kind = type(value)
  if value == nil or value == null then return 'null' end
  if kind == 'string' then return '"' .. value:gsub('[%c"/\\]', escape) .. '"' end
  if kind == 'number' and value - value ~= 0 then error('Cannot serialise number: must not be NaN or Inf', 0) end
  if kind == 'number' or kind == 'boolean' then return tostring(value) end
  if kind ~= 'table' then error('Cannot serialise ' .. kind .. ': type not supported', 0) end
  if depth > 1000 then error('Cannot serialise, excessive nesting (1001)', 0) end
  local parts = {}
  for i = 1, array_size(value) do parts[i] = encode(rawget(value, i), depth + 1) end
  if #parts > 0 then return '[' .. table.concat(parts, ',') .. ']' end
  for key, member in pairs(value) do
    if type(key) ~= 'string' and type(key) ~= 'number' then
      error('Cannot serialise ' .. type(key) .. ': table key must be a number or string', 0)
    end
    parts[#parts + 1] = encode(key .. '') .. ':' .. encode(member, depth + 1)
  end
  return '{' .. table.concat(parts, ',') .. '}'
end

local text, at
local function expect(found, what)
  return found or error('Expected ' .. what .. ' but found invalid token at character ' .. at, 0)
end
local function take(pattern)
  local _, last, capture = text:find(pattern, at)
  if last then at = last + 1 end
  return capture or last
end

local function read_code_point()
  local code = tonumber(expect(take('^(%x%x%x%x)'), 'unicode escape'), 16)
  if code >= 0xd800 and code < 0xe000 then
    local low = expect(code < 0xdc00 and take('^\\u([dD][c-fC-F]%x%x)'), 'surrogate pair')
    code = 0x10000 + (code - 0xd800) * 1024 + tonumber(low, 16) - 0xdc00
  end
  if code < 128 then return string.char(code) end
  local tail, room = '', 64
  while code >= room do
    tail, code, room = string.char(128 + code % 64) .. tail, math.floor(code / 64), room / 2
  end
  return string.char(256 - 2 * room + code) .. tail
end

local function read_string()
  local parts = {take('^([^"\\]*)')}
  while not take('^"') do
    local name = expect(take('^\\(["\\/bfnrtu])'), 'string end')
    parts[#parts + 1] = (unescaped[name] or read_code_point()) .. take('^([^"\\]*)')
  end
  return table.concat(parts)
end

local function read_value(depth)
  take('^%s*')
  local opener = take('^(["{[])')
  if opener == '"' then return read_string() end
  if not opener then
    local word = text:match('^[%w.+-]*', at)
    local value = word ~= 'false' and expect(word == 'true' or word == 'null' and null or tonumber(word), 'value')
    at = at + #word
    return value
  end
  if depth > 1000 then error('Found too many nested data structures (1001) at character ' .. at - 1, 0) end
  local result, closer = {}, opener == '{' and '^%s*}' or '^%s*]'
  if take(closer) then return result end
  repeat
    local key = #result + 1
    if opener == '{' then
      key = expect(take('^%s*"'), 'object key string') and read_string()
      expect(take('^%s*:'), 'colon')
    end
    result[key] = read_value(depth + 1)
  until not take('^%s*,')
  return expect(take(closer), opener == '{' and 'comma or object end' or 'comma or array end') and result
end

cjson = {null = null}
function cjson.encode(value) return encode(value, 1) end
function cjson.decode(json)
  if type(json) ~= 'string' and type(json) ~= 'number' then
    error("bad argument #1 to 'decode' (string expected, got " .. type(json) .. ')', 2)
  end
  text, at = json .. '', 1
  local value = read_value(1)
  return expect(take('^%s*$'), 'the end') and value
end
)lua";

}  // namespace

void open_modules(lua_State* state) {
  constexpr luaL_Reg bit[] = {
      {"tobit", [](lua_State* in) { return return_bits(in, bits_at(in, 1)); }},
      {"bnot", [](lua_State* in) { return return_bits(in, ~bits_at(in, 1)); }},
      {"bswap", [](lua_State* in) { return return_bits(in, __builtin_bswap32(bits_at(in, 1))); }},
      {"band", fold_bits<std::bit_and<>>},
      {"bor", fold_bits<std::bit_or<>>},
      {"bxor", fold_bits<std::bit_xor<>>},
      {"lshift", shift_bits<shift_left>},
      {"rshift", shift_bits<shift_right>},
      {"arshift", shift_bits<shift_signed>},
      {"rol", shift_bits<rotate_left>},
      {"ror", shift_bits<rotate_right>},
      {"tohex", bits_as_hex},
      {nullptr, nullptr}};
  luaL_register(state, "bit", bit);
  load_source(state, json_source, json_module_name);
  lua_pushlightuserdata(state, nullptr);
  lua_call(state, 1, 0);
}

}  // namespace synod_server::lua
