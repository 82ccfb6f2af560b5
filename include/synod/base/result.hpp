// SPDX-License-Identifier: BSL-1.0
// A value or an error with its place. What is wrong with input from outside is told here; misuse
// by the programmer goes to the contract handler.
#pragma once

#include <concepts>
#include <optional>
#include <source_location>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/error.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
/// A result and who wrote `*` before it: an operator cannot take a default argument, what its
/// operand is converted to can.
template <class Result>
struct dereferenced {
  template <class Given>
    requires std::same_as<Given&&, Result>
  constexpr dereferenced(Given&& given,
                         std::source_location by = std::source_location::current()) noexcept
      : result(static_cast<Result>(given)), caller(by) {}

  Result result;
  std::source_location caller;
};

template <class T>
concept lends_references = requires { typename T::lends_references; };
}  // namespace detail

/// A value of T or an error. Taking the value of an error ends the program with that error and the
/// line that took it (`->` cannot tell the line).
template <class T>
class [[nodiscard]] result {
 public:
  using value_type = T;

  constexpr result(T const& value) : value_(value) {}
  constexpr result(T&& value) : value_(std::move(value)) {}
  constexpr result(synod::error failure) : error_(failure) {}

  constexpr explicit operator bool() const noexcept { return value_.has_value(); }
  constexpr bool has_value() const noexcept { return value_.has_value(); }
  constexpr T value_or(T other) const& { return value_.value_or(std::move(other)); }
  constexpr T value_or(T other) && { return std::move(value_).value_or(std::move(other)); }

  constexpr T& value(std::source_location by = std::source_location::current()) & {
    return expects_value(by), *value_;
  }
  constexpr T const& value(std::source_location by = std::source_location::current()) const& {
    return expects_value(by), *value_;
  }
  /// Of a result that is about to vanish the value itself, which may be kept by reference.
  constexpr T value(std::source_location by = std::source_location::current()) && {
    return expects_value(by), std::move(*value_);
  }

  friend constexpr T& operator*(detail::dereferenced<result&> it) {
    return it.result.value(it.caller);
  }
  friend constexpr T const& operator*(detail::dereferenced<result const&> it) {
    return it.result.value(it.caller);
  }
  friend constexpr T operator*(detail::dereferenced<result&&> it) {
    return std::move(it.result).value(it.caller);
  }
  constexpr T* operator->() & { return expects_value({}), &*value_; }
  constexpr T const* operator->() const& { return expects_value({}), &*value_; }
  constexpr T* operator->() && { return operator->(); }
  /// Behind `->`, a ring cannot tell that it is a temporary.
  [[deprecated("what this temporary returns may dangle: write .value(). instead of ->")]]
  constexpr T* operator->() &&
    requires detail::lends_references<T>
  {
    return operator->();
  }

  /// `errc::ok` where there is a value.
  constexpr synod::error const& error() const& noexcept { return error_; }
  constexpr synod::error error() const&& noexcept { return error_; }

  /// The value, where it prints itself, or the error.
  template <text_stream Stream>
    requires requires(Stream& out, T const& value) { out << value; }
  friend Stream& operator<<(Stream& out, result const& one) {
    if (one) return out << *one.value_, out;
    return out << one.error_;
  }

 private:
  constexpr void expects_value(std::source_location by) const {
    SYNOD_EXPECTS_OF(by, value_.has_value(), error_);
  }

  std::optional<T> value_;
  synod::error error_;
};

}  // namespace synod::inline SYNOD_ABI
