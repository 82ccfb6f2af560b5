// SPDX-License-Identifier: BSL-1.0
#include "apps/server/lua_math.hpp"

#include <dlfcn.h>
#include <cmath>
#include <cstddef>
#include <cstring>

#include "apps/server/lua_sandbox.hpp"
#include "synod/base/detail/contract.hpp"

namespace synod_server::lua {

thread_local step_budget* portable_pow_budget = nullptr;

namespace {

constexpr std::uint64_t function_steps = 50;

template <double (*Portable)(double), double (*Native)(double)>
int unary(lua_State* state) {
  double const x = luaL_checknumber(state, 1);
  bool const is_portable = sandbox::of(state).budget().is_protocol_9();
  if (is_portable) sandbox::of(state).charge(function_steps);
  lua_pushnumber(state, is_portable ? Portable(x) : Native(x));
  return 1;
}

// Like Lua's own, as compiled for x86-64, it reports an invalid second argument first.
template <double (*Portable)(double, double), double (*Native)(double, double)>
int binary(lua_State* state) {
  double const second = luaL_checknumber(state, 2);
  double const first = luaL_checknumber(state, 1);
  bool const is_portable = sandbox::of(state).budget().is_protocol_9();
  if (is_portable) sandbox::of(state).charge(function_steps);
  lua_pushnumber(state, is_portable ? Portable(first, second) : Native(first, second));
  return 1;
}

// The API cannot change a closure. Its layout is the same in every 5.1 release.
void redirect(lua_State* state, char const* name, lua_CFunction replacement) {
  struct closure {
    void const* next;
    unsigned char type, marked, is_c, upvalues;
    void const* gray;
    void const* environment;
    lua_CFunction function;
  };
  lua_getfield(state, -1, name);
  void* const object = const_cast<void*>(lua_topointer(state, -1));
  closure fields{};
  std::memcpy(&fields, object, sizeof fields);
  SYNOD_EXPECTS(fields.function == lua_tocfunction(state, -1),
                "server: this Lua has an unknown layout");
  fields.function = replacement;
  std::memcpy(object, &fields, sizeof fields);
  lua_pop(state, 1);
}

}  // namespace

double native_pow(double x, double y) {
  static auto const next = reinterpret_cast<double (*)(double, double)>(::dlsym(RTLD_NEXT, "pow"));
  SYNOD_EXPECTS(next != nullptr, "server: the C library must be linked dynamically");
  return next(x, y);
}

void replace_math_functions(lua_State* state) {
  lua_getglobal(state, "math");
  redirect(state, "exp", unary<portable::exp, ::exp>);
  redirect(state, "log", unary<portable::log, ::log>);
  redirect(state, "log10", unary<portable::log10, ::log10>);
  redirect(state, "sin", unary<portable::sin, ::sin>);
  redirect(state, "cos", unary<portable::cos, ::cos>);
  redirect(state, "tan", unary<portable::tan, ::tan>);
  redirect(state, "asin", unary<portable::asin, ::asin>);
  redirect(state, "acos", unary<portable::acos, ::acos>);
  redirect(state, "atan", unary<portable::atan, ::atan>);
  redirect(state, "sinh", unary<portable::sinh, ::sinh>);
  redirect(state, "cosh", unary<portable::cosh, ::cosh>);
  redirect(state, "tanh", unary<portable::tanh, ::tanh>);
  redirect(state, "atan2", binary<portable::atan2, ::atan2>);
  redirect(state, "pow", binary<portable::pow, native_pow>);
  lua_pop(state, 1);
}

}  // namespace synod_server::lua

#if defined(__GLIBC__)
// The interpreter calls the C library for `^`, and this definition takes precedence.
extern "C" double pow(double x, double y) noexcept {
  namespace lua = synod_server::lua;
  if (lua::portable_pow_budget == nullptr) return lua::native_pow(x, y);
  lua::portable_pow_budget->charge(
      y == 2 || x == 2 ? 1 : lua::function_steps);  // the next hook enforces it
  return lua::portable::pow(x, y);
}
#endif
