// SPDX-License-Identifier: BSL-1.0
// Elementary functions in double-double arithmetic, rounded once at the end.
#include <array>
#include <cmath>
#include <cstddef>

#include "apps/server/lua_math.hpp"

namespace synod_server::lua::portable {

namespace {

/// The unevaluated sum of two doubles.
struct wide {
  double high = 0;
  double low = 0;
};

constexpr wide ln2{0x1.62e42fefa39efp-1, 0x1.abc9e3b39803fp-56};
constexpr wide half_pi{0x1.921fb54442d18p+0, 0x1.1a62633145c07p-54};
constexpr double half_pi_rest = -0x1.f1976b7ed8fbcp-110;
constexpr double negligible = 0x1p-30;  // its square does not affect a sum with 1

// The compiler must not fuse it with an addition, which it would do only for some CPUs.
double product(double a, double b) {
  double const volatile rounded = a * b;
  return rounded;
}
wide exact_sum(double a, double b) {
  double const sum = a + b;
  double const part = sum - a;
  return {sum, (a - (sum - part)) + (b - part)};
}
wide exact_product(double a, double b) {
  double const rounded = product(a, b);
  return {rounded, std::fma(a, b, -rounded)};
}
wide operator-(wide a) { return {-a.high, -a.low}; }
wide operator+(wide a, wide b) {
  wide const highs = exact_sum(a.high, b.high);
  return exact_sum(highs.high, highs.low + (a.low + b.low));
}
wide operator-(wide a, wide b) { return a + -b; }
wide operator*(wide a, wide b) {
  wide const highs = exact_product(a.high, b.high);
  return exact_sum(highs.high, highs.low + (product(a.high, b.low) + product(a.low, b.high)));
}
wide operator/(wide a, wide b) {
  double const first = a.high / b.high;
  return exact_sum(first, (a - b * wide{first}).high / b.high);
}
wide square_root(wide a) {
  double const first = std::sqrt(a.high);
  if (first == 0) return {};
  return exact_sum(first, (a - exact_product(first, first)).high / product(2, first));
}
wide scaled(wide a, int exponent) {
  return {std::ldexp(a.high, exponent), std::ldexp(a.low, exponent)};
}

struct coefficients {
  std::array<wide, 40> reciprocals;
  std::array<wide, 40> inverse_factorials;
};
coefficients const& series() {
  static coefficients const all = [] {
    coefficients made{{}, {wide{1}}};
    for (std::size_t n = 1; n < made.reciprocals.size(); ++n) {
      made.reciprocals[n] = wide{1} / wide{static_cast<double>(n)};
      made.inverse_factorials[n] = made.inverse_factorials[n - 1] * made.reciprocals[n];
    }
    return made;
  }();
  return all;
}
/// The sum of `terms[first + i * stride] * x^i`.
wide polynomial(std::array<wide, 40> const& terms, std::size_t first, std::size_t stride,
                std::size_t count, wide x) {
  wide sum;
  while (count-- != 0) sum = sum * x + terms[first + count * stride];
  return sum;
}

/// e^x is (1 + fraction) * 2^exponent.
struct exponential {
  wide fraction;
  int exponent;

  explicit exponential(wide x) : exponent(static_cast<int>(std::round(x.high / ln2.high))) {
    wide const rest = x - ln2 * wide{static_cast<double>(exponent)};
    fraction = rest * polynomial(series().inverse_factorials, 1, 1, 19, rest);
  }
  double times_power_of_two(int more) const {
    return std::ldexp((wide{1} + fraction).high, exponent + more);
  }
  wide minus_one() const {
    return exponent == 0 ? fraction : scaled(wide{1} + fraction, exponent) - wide{1};
  }
};

double exp_of(wide x) {
  if (!(std::fabs(x.high) < 800)) return x.high > 0 ? HUGE_VAL : 0;
  return exponential{x}.times_power_of_two(0);
}

wide log_of(double x) {
  int exponent = 0;
  double mantissa = std::frexp(x, &exponent);
  if (mantissa < 0.7071) {
    mantissa += mantissa;
    --exponent;
  }
  wide const ratio = wide{mantissa - 1} / exact_sum(mantissa, 1);
  wide const half = ratio * polynomial(series().reciprocals, 1, 2, 18, ratio * ratio);
  return ln2 * wide{static_cast<double>(exponent)} + half + half;
}

/// x * 2 / pi, modulo 4. Only the digits of 2 / pi near the binary point of the product matter.
wide quarter_turns(double x) {
  static constexpr std::array digits{
      // in base 2^24
      0xa2f983, 0x6e4e44, 0x1529fc, 0x2757d1, 0xf534dd, 0xc0db62, 0x95993c, 0x439041, 0xfe5163,
      0xabdebb, 0xc561b7, 0x246e3a, 0x424dd2, 0xe00649, 0x2eea09, 0xd1921c, 0xfe1deb, 0x1cb129,
      0xa73ee8, 0x8235f5, 0x2ebb44, 0x84e99c, 0x7026b4, 0x5f7e41, 0x3991d6, 0x398353, 0x39f49c,
      0x845f8b, 0xbdf928, 0x3b1ff8, 0x97ffde, 0x05980f, 0xef2f11, 0x8b5a0a, 0x6d1f6d, 0x367ecf,
      0x27cb09, 0xb74f46, 0x3f669e, 0x5fea2d, 0x7527ba, 0xc7ebe5, 0xf17b3d, 0x0739f7, 0x8a5292,
      0xea6bfb, 0x5fb11f, 0x8d5d08, 0x560330, 0x46fc7b, 0x6babf0, 0xcfbc20};
  int const lowest_bit = std::ilogb(x) - 52;
  double mantissa = std::ldexp(x, -lowest_bit);
  wide sum;
  for (int piece = 0; piece < 3; ++piece) {
    double const bits = std::fmod(mantissa, 0x1p18);
    mantissa = (mantissa - bits) / 0x1p18;
    int shift = lowest_bit + 18 * piece;
    for (int const digit : digits) {
      shift -= 24;
      if (shift < 2 && shift > -200)
        sum = sum + wide{std::fmod(std::ldexp(product(bits, digit), shift), 4)};
    }
  }
  return sum;
}

/// sin(x + quarters * pi / 2).
wide sine_of(double x, int quarters) {
  bool const is_huge = std::fabs(x) > 0x1p50;
  wide const quotient = is_huge ? quarter_turns(x) : wide{x / half_pi.high};
  double const turns = std::round(quotient.high);
  wide const rest = is_huge ? (quotient - wide{turns}) * half_pi
                            : wide{x} - exact_product(turns, half_pi.high) -
                                  exact_product(turns, half_pi.low) -
                                  exact_product(turns, half_pi_rest);
  int const quadrant = (static_cast<int>(std::fmod(turns, 4)) + 4 + quarters) % 4;
  wide const even =
      polynomial(series().inverse_factorials, quadrant % 2 == 0 ? 1 : 0, 2, 14, -(rest * rest));
  wide const value = quadrant % 2 == 0 ? rest * even : even;
  return quadrant < 2 ? value : -value;
}

/// For 0 <= t <= 1.
wide arc_tangent(wide t) {
  for (int i = 0; i < 2; ++i) t = t / (wide{1} + square_root(wide{1} + t * t));
  return scaled(t * polynomial(series().reciprocals, 1, 2, 19, -(t * t)), 2);
}
/// Of a point with y >= 0.
double angle(wide y, wide x) {
  wide const across = x.high < 0 ? -x : x;
  wide const acute =
      y.high <= across.high ? arc_tangent(y / across) : half_pi - arc_tangent(across / y);
  return (x.high < 0 ? half_pi + half_pi - acute : acute).high;
}
wide complement(double x) { return square_root(exact_sum(1, x) * exact_sum(1, -x)); }

/// Exact results stay exact, and ties are rounded to even.
double integer_power(double x, int count) {
  int exponent = 0;
  wide base{std::frexp(x, &exponent)};
  wide result{1};
  for (int left = std::abs(count); left != 0; left /= 2, base = base * base) {
    if (left % 2 != 0) result = result * base;
  }
  return std::ldexp((count < 0 ? wide{1} / result : result).high, exponent * count);
}

// C defines the results for all other arguments exactly.
bool is_ordinary(double x) { return std::isfinite(x) && x != 0; }
bool is_odd_ordinary(double x) { return std::isfinite(x) && std::fabs(x) >= negligible; }
double if_tiny(double x, double otherwise) { return std::fabs(x) < negligible ? x : otherwise; }

}  // namespace

double exp(double x) { return is_ordinary(x) ? exp_of({x}) : std::exp(x); }
double log(double x) { return is_ordinary(x) && x > 0 ? log_of(x).high : std::log(x); }
double log10(double x) {
  static wide const ln10 = log_of(10);
  return is_ordinary(x) && x > 0 ? (log_of(x) / ln10).high : std::log10(x);
}

double sin(double x) { return is_odd_ordinary(x) ? sine_of(x, 0).high : if_tiny(x, std::sin(x)); }
double cos(double x) { return is_ordinary(x) ? sine_of(x, 1).high : std::cos(x); }
double tan(double x) {
  return is_odd_ordinary(x) ? (sine_of(x, 0) / sine_of(x, 1)).high : if_tiny(x, std::tan(x));
}

double asin(double x) {
  if (!is_odd_ordinary(x) || std::fabs(x) > 1) return if_tiny(x, std::asin(x));
  return std::copysign(angle({std::fabs(x)}, complement(x)), x);
}
double acos(double x) { return std::fabs(x) <= 1 ? angle(complement(x), {x}) : std::acos(x); }
double atan(double x) { return atan2(x, 1); }
double atan2(double y, double x) {
  if (!is_ordinary(x) || !is_ordinary(y)) return std::atan2(y, x);
  if (x > 0 && std::fabs(y / x) < negligible * negligible) return y / x;
  int const exponent = std::ilogb(std::fmax(std::fabs(x), std::fabs(y)));
  return std::copysign(angle({std::ldexp(std::fabs(y), -exponent)}, {std::ldexp(x, -exponent)}), y);
}

double sinh(double x) {
  if (!is_odd_ordinary(x)) return x;
  if (std::fabs(x) > 40) return std::copysign(cosh(x), x);
  wide const rest = exponential{{std::fabs(x)}}.minus_one();
  return std::copysign((rest + rest / (rest + wide{1})).high / 2, x);
}
double cosh(double x) {
  if (!is_ordinary(x) || std::fabs(x) > 800) return std::cosh(x);
  exponential const growing{{std::fabs(x)}};
  if (std::fabs(x) > 40) return growing.times_power_of_two(-1);
  wide const value = growing.minus_one() + wide{1};
  return (value + wide{1} / value).high / 2;
}
double tanh(double x) {
  if (std::fabs(x) > 40) return std::copysign(1.0, x);
  if (!is_odd_ordinary(x)) return x;
  wide const rest = exponential{{product(2, std::fabs(x))}}.minus_one();
  return std::copysign((rest / (rest + wide{2})).high, x);
}

double pow(double x, double y) {
  bool const is_integer = y == std::trunc(y);
  if (!is_ordinary(x) || !is_ordinary(y) || std::fabs(x) == 1 || (x < 0 && !is_integer))
    return native_pow(x, y);
  if (y == 2) return x * x;
  if (is_integer && std::fabs(y) <= 256) return integer_power(x, static_cast<int>(y));
  wide const logarithm = log_of(std::fabs(x));
  double const estimate = product(logarithm.high, y);
  double const magnitude = exp_of(std::fabs(estimate) < 800 ? logarithm * wide{y} : wide{estimate});
  return x < 0 && std::fmod(y, 2) != 0 ? -magnitude : magnitude;
}

}  // namespace synod_server::lua::portable
