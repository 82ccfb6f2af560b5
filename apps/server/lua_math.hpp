// SPDX-License-Identifier: BSL-1.0
// Lua's `math` functions and its `^`, with the same results on every CPU and C library.
#pragma once

#include "apps/server/step_budget.hpp"

struct lua_State;

namespace synod_server::lua {

/// Correctly rounded, except in about one case in a billion. They use only the operations that IEEE
/// 754 defines exactly. Their results are in logs, so changing them needs a new protocol version.
namespace portable {
double exp(double x);
double log(double x);
double log10(double x);
double sin(double x);
double cos(double x);
double tan(double x);
double asin(double x);
double acos(double x);
double atan(double x);
double sinh(double x);
double cosh(double x);
double tanh(double x);
double atan2(double y, double x);
double pow(double x, double y);
}  // namespace portable

/// The C library's, even while a script runs.
double native_pow(double x, double y);

/// While it is set, `pow` in this thread is the portable one, and is charged to it.
extern thread_local step_budget* portable_pow_budget;

/// Replaces the functions of the table `math` without allocating. The addresses of all later
/// objects, on which the results of logged scripts depend, therefore stay the same.
void replace_math_functions(lua_State* state);

}  // namespace synod_server::lua
