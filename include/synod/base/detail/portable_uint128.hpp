// SPDX-License-Identifier: BSL-1.0
// An unsigned 128-bit integer in standard C++, with the same results as the built-in type.
//
// Boost.Multiprecision does not fit: the rings need a trivially copyable type and no Boost header.
#pragma once

#include <bit>
#include <compare>
#include <concepts>
#include <cstdint>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

class portable_uint128 {
  using self = portable_uint128;
  using word = std::uint64_t;

 public:
  portable_uint128() = default;
  template <std::unsigned_integral T>
  constexpr portable_uint128(T value) noexcept : high_(0), low_(value) {}
  template <std::signed_integral T>
  constexpr portable_uint128(T value) noexcept
      : high_(value < 0 ? ~word{0} : 0), low_(static_cast<word>(value)) {}

  template <std::integral T>
  constexpr explicit operator T() const noexcept {
    return static_cast<T>(low_);
  }
  constexpr explicit operator bool() const noexcept { return (high_ | low_) != 0; }
  /// Rounds to nearest, once: the bits below the top 64 are kept as a sticky bit.
  constexpr explicit operator double() const noexcept {
    if (high_ == 0) return static_cast<double>(low_);
    int const zeros = std::countl_zero(high_);
    self const top = *this << zeros;
    return static_cast<double>(top.high_ | word{top.low_ != 0}) * 2 *
           static_cast<double>(word{1} << (63 - zeros));
  }

  friend constexpr std::strong_ordering operator<=>(self, self) = default;

  friend constexpr self operator~(self a) noexcept { return {~a.high_, ~a.low_}; }
  friend constexpr self operator&(self a, self b) noexcept {
    return {a.high_ & b.high_, a.low_ & b.low_};
  }
  friend constexpr self operator|(self a, self b) noexcept {
    return {a.high_ | b.high_, a.low_ | b.low_};
  }
  friend constexpr self operator^(self a, self b) noexcept {
    return {a.high_ ^ b.high_, a.low_ ^ b.low_};
  }
  constexpr self operator<<(std::integral auto bits) const noexcept {
    if (bits == 0) return *this;
    if (bits >= 64) return {low_ << (bits - 64), 0};
    return {high_ << bits | low_ >> (64 - bits), low_ << bits};
  }
  constexpr self operator>>(std::integral auto bits) const noexcept {
    if (bits == 0) return *this;
    if (bits >= 64) return {0, high_ >> (bits - 64)};
    return {high_ >> bits, low_ >> bits | high_ << (64 - bits)};
  }

  friend constexpr self operator+(self a, self b) noexcept {
    word const low = a.low_ + b.low_;
    return {a.high_ + b.high_ + word{low < a.low_}, low};
  }
  friend constexpr self operator-(self a, self b) noexcept {
    return {a.high_ - b.high_ - word{a.low_ < b.low_}, a.low_ - b.low_};
  }
  friend constexpr self operator*(self a, self b) noexcept {
    return {high_product(a.low_, b.low_) + a.high_ * b.low_ + a.low_ * b.high_, a.low_ * b.low_};
  }
  friend constexpr self operator/(self a, self b) noexcept {
    if ((a.high_ | b.high_) == 0) return a.low_ / b.low_;
    self quotient = 0;
    for (int bit = b.leading_zeros() - a.leading_zeros(); bit >= 0; --bit) {
      quotient = quotient << 1;
      if (self const multiple = b << bit; a >= multiple) {
        a -= multiple;
        quotient.low_ |= 1;
      }
    }
    return quotient;
  }
  friend constexpr self operator%(self a, self b) noexcept { return a - a / b * b; }

  constexpr self& operator+=(self other) noexcept { return *this = *this + other; }
  constexpr self& operator-=(self other) noexcept { return *this = *this - other; }
  constexpr self& operator*=(self other) noexcept { return *this = *this * other; }
  constexpr self& operator/=(self other) noexcept { return *this = *this / other; }

 private:
  constexpr portable_uint128(word high, word low) noexcept : high_(high), low_(low) {}

  constexpr int leading_zeros() const noexcept {
    return high_ != 0 ? std::countl_zero(high_) : 64 + std::countl_zero(low_);
  }
  static constexpr word high_product(word a, word b) noexcept {
    constexpr word half = 0xffff'ffff;
    word const first = (a >> 32) * (b & half) + ((a & half) * (b & half) >> 32);
    word const second = (a & half) * (b >> 32) + (first & half);
    return (a >> 32) * (b >> 32) + (first >> 32) + (second >> 32);
  }

  word high_;  // first, for the defaulted comparison
  word low_;
};

}  // namespace synod::inline SYNOD_ABI::detail
