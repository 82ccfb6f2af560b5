// SPDX-License-Identifier: BSL-1.0
// The kinds of values that reflection knows, so that codec, equality, fingerprint, printing and
// relabelling agree on what a type is.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/type_origin.hpp"
#include "synod/reflect/members.hpp"

namespace synod::inline SYNOD_ABI {

/// An enumeration says which of its values are valid by a function beside it:
///
///   enum class color : std::uint8_t { red, green, blue };
///   constexpr color last_value(color) { return color::blue; }      // valid are 0 .. blue
template <class E>
concept bounded_enum = std::is_enum_v<E> && requires(E e) {
  { last_value(e) } -> std::same_as<E>;
};

namespace detail {

// Their numbers are kept in logs (reflect/detail/open_struct.hpp): new ones at the end.
enum class shape {
  unknown,
  boolean,
  integer,
  floating,
  enumeration,
  strong_number,  // strong<Tag>: ids, positions, ballots
  optional,
  pair,
  variant,
  array,      // std::array
  fixed,      // fixed_vector
  byte_view,  // std::span<std::byte const>
  growing,    // std::vector, std::string and what looks like them
  inserting,  // std::map, std::set, std::deque and what looks like them
  structure,  // a described or a plain struct, and what else `with_members` takes apart
  unordered   // std::unordered_map, std::unordered_set and what looks like them
};

template <class>
inline constexpr bool is_strong = false;
template <class Tag>
inline constexpr bool is_strong<strong<Tag>> = true;

template <class>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

template <class>
inline constexpr bool is_array = false;
template <class T, std::size_t N>
inline constexpr bool is_array<std::array<T, N>> = true;

template <class>
inline constexpr bool is_fixed_vector = false;
template <class T, std::size_t N>
inline constexpr bool is_fixed_vector<fixed_vector<T, N>> = true;

template <class T>
concept growing_sequence = requires(T& sequence, T const& constant, std::size_t n) {
  typename T::value_type;
  { sequence.data() } -> std::same_as<typename T::value_type*>;
  { constant.size() } -> std::convertible_to<std::size_t>;
  sequence.resize(n);
  sequence.clear();
};

// With each key once. Of equal keys not even `find` gives the same one on every node.
template <class T>
concept unordered_container = requires(T& container, typename T::value_type element) {
  typename T::hasher;
  container.insert(std::move(element)).second;
};

template <class Container, class Element>
constexpr auto const& key_in(Element const& element) noexcept {
  if constexpr (requires { typename Container::mapped_type; }) {
    return element.first;
  } else {
    return element;
  }
}

// Filled element by element, in an order that is part of its value.
template <class T>
concept inserting_sequence = !growing_sequence<T> && !requires {
  typename T::hasher;
} && requires(T& sequence, T const& constant, typename T::value_type element) {
  constant.begin() != constant.end();
  { constant.size() } -> std::convertible_to<std::size_t>;
  sequence.insert(sequence.end(), std::move(element));
  sequence.clear();
};

template <class>
inline constexpr bool is_pair = false;
template <class A, class B>
inline constexpr bool is_pair<std::pair<A, B>> = true;

// std::variant, without its header.
template <class T>
concept variant_like = requires(T const& value) {
  value.index();
  value.valueless_by_exception();
};
template <class>
struct alternatives;
template <template <class...> class Variant, class... Ts>
struct alternatives<Variant<Ts...>> {
  static constexpr std::size_t count = sizeof...(Ts);
  // f.operator()<I, T>() for the alternative `which`, as long as there is one.
  template <class F>
  static constexpr bool visit(std::size_t which, F&& f) {
    return [&]<std::size_t... I>(std::index_sequence<I...>) {
      bool done = false;
      (void)((which == I && (done = f.template operator()<I, Ts>(), true)) || ...);
      return done;
    }(std::index_sequence_for<Ts...>{});
  }
};

template <class T>
consteval shape shape_of();

// What is taken apart as it is: every member is reflected itself.
template <class T>
consteval bool is_plain_struct() {
  if constexpr (has_plain_members<T>) {
    if constexpr (count_members<T>() <= max_plain_members || has_one_more_member<T>) {
      return decltype(with_members(std::declval<T&>(), [](auto&... member) {
        return std::bool_constant<(
            (shape_of<std::remove_cvref_t<decltype(member)>>() != shape::unknown) && ...)>{};
      }))::value;
    }
  }
  return false;
}

// A described struct may have members that cannot be taken apart, so it must not be tried.
template <class T>
concept plain_struct = !described<T> && is_plain_struct<T>();

template <class T>
consteval shape shape_of() {
  if constexpr (std::same_as<T, bool>) {
    return shape::boolean;
  } else if constexpr (std::is_integral_v<T> || std::same_as<T, std::byte>) {
    return shape::integer;
  } else if constexpr (std::same_as<T, double> || std::same_as<T, float>) {
    return shape::floating;
  } else if constexpr (std::is_enum_v<T>) {
    return shape::enumeration;
  } else if constexpr (is_strong<T>) {
    return shape::strong_number;
  } else if constexpr (is_optional<T>) {
    return shape::optional;
  } else if constexpr (is_pair<T>) {
    return shape::pair;
  } else if constexpr (variant_like<T>) {
    return shape::variant;
  } else if constexpr (is_array<T>) {
    return shape::array;
  } else if constexpr (is_fixed_vector<T>) {
    return shape::fixed;
  } else if constexpr (std::same_as<T, std::span<std::byte const>>) {
    return shape::byte_view;
  } else if constexpr (described<T> || plain_struct<T>) {
    return shape::structure;
  } else if constexpr (growing_sequence<T>) {
    return shape::growing;
  } else if constexpr (inserting_sequence<T>) {
    return shape::inserting;
  } else if constexpr (unordered_container<T>) {
    return shape::unordered;
  } else {
    return shape::unknown;
  }
}

template <class T>
inline constexpr bool is_text =
    shape_of<T>() == shape::growing && requires { typename T::traits_type; };

// A class that derives from a standard container would be stored as that container.
template <class Class, class Size>
Class* class_of_size(Size (Class::*)() const);
template <class T>
consteval bool adds_to_container() {
  if constexpr (requires { class_of_size(&T::size); }) {
    using container = std::remove_pointer_t<decltype(class_of_size(&T::size))>;
    if constexpr (sizeof(T) > sizeof(container) && !described<T> && !omits_members<T>) {
      return (is_declared_in<container>("std::") || is_declared_in<container>("synod::")) &&
             !is_declared_in<T>("std::");
    }
  }
  return false;
}

// A type that reflection does not know is named in the first line of the error.
template <class T>
consteval shape known_shape_of() {
  constexpr shape kind = shape_of<T>();
  static_assert(
      kind != shape::unknown,
      "reflect: a member's type is not bool, a number, an enum, strong<>, optional, pair, "
      "tuple, variant, a time of std::chrono, a container (docs/reflection.md says which), a "
      "string, a struct of such members, or a described one");
  static_assert(kind != shape::enumeration || bounded_enum<T>,
                "reflect: an enum lacks: constexpr E last_value(E), in its namespace");
  if constexpr (kind == shape::structure && !described<T>) {
    static_assert(!omits_members<T>,
                  "reflect: `synod_unstored` needs a description of the other members");
  } else if constexpr (requires { typename T::value_type; }) {
    static_assert(!adds_to_container<T>(),
                  "reflect: a class derived from a container would lose its own members: make "
                  "the container a member");
  }
  return kind;
}

// Whether a decoded T refers to the bytes that it was decoded from. `Outer` ends the recursion of
// a type that contains itself.
template <class T, class... Outer>
consteval bool holds_view();
template <class... Outer, template <class...> class List, class... Ts>
consteval bool any_holds_view(List<Ts...> const*) {
  return (holds_view<std::remove_cv_t<Ts>, Outer...>() || ...);
}
template <class T, class... Outer>
consteval bool holds_view() {
  constexpr shape kind = shape_of<T>();
  if constexpr (kind == shape::byte_view) {
    return true;
  } else if constexpr (kind == shape::unknown || (std::is_same_v<T, Outer> || ...)) {
    return false;
  } else if constexpr (kind == shape::structure) {
    return any_holds_view<Outer...>(static_cast<decltype(members_of<T>::types())*>(nullptr));
  } else if constexpr (kind == shape::pair || kind == shape::variant) {
    return any_holds_view<Outer...>(static_cast<T*>(nullptr));
  } else if constexpr (requires { requires std::is_class_v<typename T::value_type>; }) {
    return holds_view<std::remove_cv_t<typename T::value_type>, T, Outer...>();
  }
  return false;
}

// Loops name this instead of `auto`: libc++'s std::vector<bool> yields proxies even when const.
template <class Container>
using element_of = typename std::remove_cvref_t<Container>::value_type;

// Elements that are their own encoding, byte for byte.
template <class T>
inline constexpr bool is_byte_like =
    std::same_as<T, std::byte> ||
    (std::is_integral_v<T> && sizeof(T) == 1 && !std::same_as<T, bool>);

constexpr std::uint64_t bits_of(double value) noexcept {
  return SYNOD_BIT_CAST(std::uint64_t, value);
}
constexpr std::uint64_t bits_of(float value) noexcept {
  return SYNOD_BIT_CAST(std::uint32_t, value);
}

// What an integer-like value is worth as a number.
template <class T>
constexpr std::uint64_t number_of(T value) noexcept {
  if constexpr (std::is_enum_v<T>) {
    return number_of(static_cast<std::underlying_type_t<T>>(value));
  } else if constexpr (std::same_as<T, char>) {  // whose sign depends on the platform
    return static_cast<std::uint64_t>(static_cast<signed char>(value));
  } else {
    return static_cast<std::uint64_t>(value);
  }
}

}  // namespace detail

/// What the functions of this folder take.
template <class T>
concept reflected = detail::shape_of<T>() != detail::shape::unknown;

}  // namespace synod::inline SYNOD_ABI
