// SPDX-License-Identifier: BSL-1.0
// The standard C++ fallbacks give the results of the compiler's builtins.
#include "synod/base/detail/portable_integers.hpp"

#include <cstdint>
#include <vector>

#include "synod/base/detail/portable_uint128.hpp"
#include "synod/base/detail/random.hpp"
#include "tests/support/catch.hpp"

namespace {

std::vector<std::uint64_t> sample_words() {
  constexpr std::uint64_t top = std::uint64_t{1} << 63;
  // The last is halfway between two doubles.
  std::vector<std::uint64_t> words{0, 1, 2, 0xffff'ffff, top - 1, top, UINT64_MAX, top + 0x400};
  synod::splitmix64 random{7};
  for (int shift = 0; shift < 64; shift += 16) words.push_back(random() >> shift);
  return words;
}

}  // namespace

TEST_CASE("portable overflow checks and byte swap equal the builtins", "[base]") {
  for (std::uint64_t const x : sample_words()) {
    CHECK(synod::detail::byteswap64(x) == __builtin_bswap64(x));
    for (std::uint64_t const y : sample_words()) {
      auto const a = static_cast<std::int64_t>(x);
      auto const b = static_cast<std::int64_t>(y);
      CAPTURE(a, b);
      std::int64_t actual = 0;
      std::int64_t expected = 0;
      CHECK(synod::detail::add_overflow(a, b, &actual) == __builtin_add_overflow(a, b, &expected));
      CHECK(actual == expected);
      CHECK(synod::detail::sub_overflow(a, b, &actual) == __builtin_sub_overflow(a, b, &expected));
      CHECK(actual == expected);
      CHECK(synod::detail::mul_overflow(a, b, &actual) == __builtin_mul_overflow(a, b, &expected));
      CHECK(actual == expected);
    }
  }
}

#if defined(__SIZEOF_INT128__)
TEST_CASE("portable_uint128 equals the built-in type", "[base]") {
  using synod::detail::portable_uint128;
  auto const portable = [](__uint128_t x) {
    return portable_uint128{static_cast<std::uint64_t>(x >> 64)} << 64 |
           static_cast<std::uint64_t>(x);
  };
  auto const same = [](portable_uint128 a, __uint128_t b) {
    return (__uint128_t{static_cast<std::uint64_t>(a >> 64)} << 64 |
            static_cast<std::uint64_t>(a)) == b;
  };
  std::vector<__uint128_t> values;
  for (std::uint64_t const high : sample_words()) {
    for (std::uint64_t const low : sample_words()) values.push_back(__uint128_t{high} << 64 | low);
  }
  CHECK(same(-5, static_cast<__uint128_t>(-5)));
  for (__uint128_t const x : values) {
    portable_uint128 const a = portable(x);
    REQUIRE(static_cast<double>(a) == static_cast<double>(x));
    REQUIRE(static_cast<bool>(a) == (x != 0));
    for (int bits = 0; bits < 128; ++bits) {
      REQUIRE((same(a << bits, x << bits) && same(a >> bits, x >> bits)));
    }
    for (__uint128_t const y : values) {
      portable_uint128 const b = portable(y);
      REQUIRE((same(a + b, x + y) && same(a - b, x - y) && same(a * b, x * y)));
      REQUIRE((same(a & ~b, x & ~y) && same(a ^ b, x ^ y) && (a <=> b) == (x <=> y)));
      if (y != 0) REQUIRE((same(a / b, x / y) && same(a % b, x % y)));
    }
  }
}
#endif
