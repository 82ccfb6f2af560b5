// SPDX-License-Identifier: BSL-1.0
// The math functions of scripts, against wider arithmetic and against recorded results.
#include "apps/server/lua_math.hpp"

#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>

#include "synod/base/detail/random.hpp"
#include "tests/support/catch.hpp"

namespace {

namespace portable_math = synod_server::lua::portable;

struct math_function {
  char const* name;
  double (*ours)(double, double);
  long double (*wide)(long double, long double);
};

template <double (*Ours)(double), long double (*Wide)(long double)>
constexpr math_function of_one(char const* name) {
  return {name, [](double x, double) { return Ours(x); },
          [](long double x, long double) { return Wide(x); }};
}

constexpr math_function math_functions[] = {
    of_one<portable_math::exp, ::expl>("exp"),       of_one<portable_math::log, ::logl>("log"),
    of_one<portable_math::log10, ::log10l>("log10"), of_one<portable_math::sin, ::sinl>("sin"),
    of_one<portable_math::cos, ::cosl>("cos"),       of_one<portable_math::tan, ::tanl>("tan"),
    of_one<portable_math::asin, ::asinl>("asin"),    of_one<portable_math::acos, ::acosl>("acos"),
    of_one<portable_math::atan, ::atanl>("atan"),    of_one<portable_math::sinh, ::sinhl>("sinh"),
    of_one<portable_math::cosh, ::coshl>("cosh"),    of_one<portable_math::tanh, ::tanhl>("tanh"),
    {"atan2", portable_math::atan2, ::atan2l},       {"pow", portable_math::pow, ::powl}};

// Mostly near 1, and one in four of any magnitude.
double math_argument(synod::splitmix64& random) {
  std::uint64_t const bits = random();
  if (bits % 4 == 0) return std::bit_cast<double>(random());
  return std::ldexp(static_cast<double>(static_cast<std::int64_t>(random())),
                    static_cast<int>(bits / 4 % 16) - 70);
}

// Only close to a tie can the wider result round the other way.
void check_rounding(math_function const& function, double x, double y) {
  double const ours = function.ours(x, y);
  long double const wide = function.wide(x, y);
  auto const rounded = static_cast<double>(wide);
  if (std::bit_cast<std::uint64_t>(ours) == std::bit_cast<std::uint64_t>(rounded)) return;
  if (std::isnan(ours) && std::isnan(rounded)) return;
  INFO(function.name << "(" << std::hexfloat << x << ", " << y << ") = " << ours);
  REQUIRE(std::fabs(ours - wide) < 0.51L * std::fabs(static_cast<long double>(ours) - rounded));
}

TEST_CASE("lua math: results are correctly rounded", "[server]") {
  if (std::numeric_limits<long double>::digits < 64) {
    WARN("SKIPPED: long double is not wider than double");
    return;
  }
  using limits = std::numeric_limits<double>;
  double const edges[] = {0,
                          0.5,
                          1,
                          2,
                          3,
                          10,
                          1e22,
                          709.7,
                          710.4,
                          745,
                          limits::min(),
                          limits::denorm_min(),
                          limits::max(),
                          limits::infinity(),
                          limits::quiet_NaN()};
  synod::splitmix64 random{1};
  for (auto const& function : math_functions) {
    for (double const x : edges) {
      for (double const y : edges) {
        for (int signs = 0; signs < 4; ++signs)
          check_rounding(function, signs % 2 == 0 ? x : -x, signs < 2 ? y : -y);
      }
    }
    for (int i = 0; i < 2000; ++i) {
      double const x = math_argument(random);
      check_rounding(function, x, math_argument(random));
    }
  }
  CHECK(portable_math::pow(10, 22) == 1e22);
  CHECK(portable_math::log10(1000) == 3);
}

TEST_CASE("lua math: results never change, because logs depend on them", "[server]") {
  synod::splitmix64 random{2};
  std::uint64_t digest = 0;
  for (auto const& function : math_functions) {
    for (int i = 0; i < 500; ++i) {
      double const x = math_argument(random);
      double const result = function.ours(x, math_argument(random));
      digest =
          synod::mix64(digest + (std::isnan(result) ? 1 : std::bit_cast<std::uint64_t>(result)));
    }
  }
  CHECK(digest == 0xda2c397e9e7d9e10);
}

}  // namespace
