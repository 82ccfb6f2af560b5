// SPDX-License-Identifier: BSL-1.0
// A value or an error with its place. What is wrong with input from outside is told here; misuse
// by the programmer goes to the contract handler.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <optional>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/temporaries.hpp"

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

/// After `->`, an object cannot see that it is a temporary. A type that returns references into
/// itself therefore declares the class that `->` of a temporary result points to:
///
///     template <class Base>
///     struct as_temporary : Base {
///       using Base::Base;
///       SYNOD_CALL_ON_RVALUE(names)  // its rvalue overload returns a copy
///       member const* find(node_id) const SYNOD_DELETED("store it in a variable first");
///     };
///
/// All other members remain usable. `Base` is `derivable<T>`.
template <class T>
struct derivable : T {
  constexpr explicit derivable(T const& value) : T(value) {}
  constexpr explicit derivable(T&& value) : T(std::move(value)) {}
};
#define SYNOD_CALL_ON_RVALUE(name)                              \
  constexpr auto name(auto const&... arguments) const {         \
    return static_cast<Base const&&>(*this).name(arguments...); \
  }

template <class T>
struct stored_as {
  using type = T;
};
template <class T>
  requires requires { typename T::template as_temporary<derivable<T>>; } && (!std::is_final_v<T>)
struct stored_as<T> {
  using type = typename T::template as_temporary<derivable<T>>;
};

struct no_derived_error;
/// `error`, or the class derived from it that `T` selects (base/named_error.hpp).
template <class T>
struct error_of {
  using type = error;
  // Instead of a constraint, which g++ 12 misjudges after an unrelated compile error.
  using derived = no_derived_error;
};
template <class T>
  requires requires { typename T::synod_error_type; }
struct error_of<T> {
  using type = typename T::synod_error_type;
  using derived = type;
};

/// A value that is itself tested with `if`, so that `if (f())` would seem to test it.
template <class T>
inline constexpr bool is_yes_or_no = false;
}  // namespace detail

/// A value of T or an error. Taking the value of an error ends the program with that error and the
/// line that took it (`->` cannot tell the line).
template <class T>
class [[nodiscard]] result {
  using stored = typename detail::stored_as<T>::type;

 public:
  using value_type = T;
  using error_type = typename detail::error_of<T>::type;

  constexpr result(T const& value) : value_(std::in_place, value) {}
  constexpr result(T&& value) : value_(std::in_place, std::move(value)) {}
  constexpr result(synod::error failure) : error_(failure) {}
  constexpr result(typename detail::error_of<T>::derived const& failure) : error_(failure) {}

  constexpr explicit operator bool() const& noexcept { return value_.has_value(); }
  explicit operator bool() const&&  // true even for a no: test its .value(), or has_value()
    requires detail::is_yes_or_no<T>
  = delete;
  constexpr bool has_value() const noexcept { return value_.has_value(); }
  constexpr T value_or(T other) const& {
    if (value_) return value();
    return other;
  }
  constexpr T value_or(T other) && {
    if (value_) return std::move(value());
    return other;
  }

  constexpr T& value(std::source_location by = std::source_location::current()) & {
    return expects_value(by), *value_;
  }
  constexpr T const& value(std::source_location by = std::source_location::current()) const& {
    return expects_value(by), *value_;
  }
  /// Of a result that is about to vanish the value itself, which may be kept by reference.
  constexpr T value(std::source_location by = std::source_location::current()) && {
    return std::move(value(by));
  }
  constexpr T value(std::source_location by = std::source_location::current()) const&& {
    return value(by);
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
  constexpr stored* operator->() &&
      requires(!detail::guard<T>) {
        return expects_value({}), &*value_;
      } constexpr stored const* operator-> () const&&
        requires(!detail::guard<T>)
  {
    return expects_value({}), &*value_;
  }
  /// @cond
  template <detail::guard = T>
  explicit operator bool() const&& SYNOD_NAME_THE_GUARD;
  template <detail::guard = T>
  T const* operator->() const&& SYNOD_NAME_THE_GUARD;
  /// @endcond

  /// `errc::ok` where there is a value.
  constexpr error_type const& error() const& noexcept { return error_; }
  constexpr error_type error() const&& noexcept { return error_; }

  /// The value, where it prints itself, or the error.
  template <text_stream Stream>
    requires requires(Stream& out, T const& value) { out << value; }
  friend Stream& operator<<(Stream& out, result const& one) {
    if (one) return out << one.value(), out;
    return out << one.error_;
  }

 private:
  constexpr void expects_value(std::source_location by) const {
    if constexpr (std::same_as<error_type, synod::error>) {
      SYNOD_EXPECTS_OF(by, value_.has_value(), error_);
    } else if (!value_) {
      detail::violated(error_, error_.name.c_str(), by);
    }
  }

  std::optional<stored> value_;
  error_type error_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
