// SPDX-License-Identifier: BSL-1.0
// Double arithmetic with the same result on every platform, for values that decide a placement.
//
// The x87 unit of 32-bit x86 rounds to 64 bits first and to 53 when it stores, which changes the
// last bit of about one result in 4,000. std::fma rounds once, so it is used there.
#pragma once

#if defined(__FLT_EVAL_METHOD__) && __FLT_EVAL_METHOD__ == 2
#include <cmath>
#include <type_traits>
#endif

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A product, sum or quotient rounded to its type on its own: the compiler may neither fuse it with
/// the next operation (-ffp-contract) nor reorder it. Other systems' layouts depend on each
/// rounding.
template <class Float>
inline Float rounded(Float x) noexcept {
  Float const volatile stored = x;
  return stored;
}

#if defined(__FLT_EVAL_METHOD__) && __FLT_EVAL_METHOD__ == 2

constexpr double ieee_sum(double a, double b) noexcept {
  return std::is_constant_evaluated() ? a + b : rounded(std::fma(a, rounded(1.0), b));
}
constexpr double ieee_product(double a, double b) noexcept {
  return std::is_constant_evaluated() ? a * b : rounded(std::fma(a, b, rounded(0.0)));
}
constexpr double ieee_quotient(double a, double b) noexcept {
  if (std::is_constant_evaluated()) return a / b;
  long double const extended = static_cast<long double>(a) / b;
  double const nearest = rounded(static_cast<double>(extended));
  // The second rounding can only be wrong if the first ended halfway between two doubles.
  long double const mirrored = 2 * extended - nearest;
  double const other = rounded(static_cast<double>(mirrored));
  if (other != mirrored) return nearest;
  return std::abs(std::fma(other, b, -a)) < std::abs(std::fma(nearest, b, -a)) ? other : nearest;
}

#else

constexpr double ieee_sum(double a, double b) noexcept { return a + b; }
constexpr double ieee_product(double a, double b) noexcept { return a * b; }
constexpr double ieee_quotient(double a, double b) noexcept { return a / b; }

#endif

}  // namespace synod::inline SYNOD_ABI::detail
