// SPDX-License-Identifier: BSL-1.0
// Turns a struct or tuple into an integer key, identically on all platforms.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/reflect/detail/shape.hpp"
#include "synod/reflect/members.hpp"
#include "synod/ring/detail/key_check.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <class Derived>
struct any_base {
  template <class Base>
    requires(std::is_base_of_v<Base, Derived> && !std::same_as<Base, Derived>)
  operator Base() const noexcept;
};
template <std::size_t>
using any_member_at = any_member;

/// `count_members` counts each element of an array, and each base class. Unlike braces, parentheses
/// do not spread their values over an array.
template <class T, std::size_t... Rest>
consteval bool has_array_or_base(std::index_sequence<0, Rest...>) {
#if defined(__cpp_aggregate_paren_init)
  if (!requires { T(any_member{}, any_member_at<Rest>{}...); }) return true;
#endif
  return requires { T{any_base<T>{}, any_member_at<Rest>{}...}; };
}
template <class T>
concept miscounted = std::is_aggregate_v<T> && !described<T> && count_members<T>() > 1 &&
                     has_array_or_base<T>(std::make_index_sequence<count_members<T>()>{});

template <class T>
constexpr std::uint64_t hash_member(T const& member, std::uint64_t seed) noexcept {
  static_assert(sizeof(key_check<void, T>) != 0);
  if constexpr (hashable_key<T>) {
    return hash_key<xxh3>(member, seed);
  } else if constexpr (has_key_hook<T>) {
    static_assert(!ambiguous_key<std::remove_cvref_t<decltype(synod_key(member))>>,
                  "synod_key: return bytes as text, or as std::as_bytes(std::span{member})");
    return hash_member(synod_key(member), seed);
  } else if constexpr (std::is_enum_v<T>) {
    return hash_member(static_cast<std::underlying_type_t<T>>(member), seed);
  } else if constexpr (std::same_as<T, bool> || std::same_as<T, char>) {
    return hash_key<xxh3>(static_cast<unsigned char>(member), seed);  // char may be signed
  } else if constexpr (is_optional<T>) {
    return hash_member(member.has_value(), member ? hash_member(*member, seed) : seed);
  } else if constexpr (!described<T> && requires { std::begin(member); }) {
    static_assert(
        !requires { typename T::hasher; },
        "hash_members: the order of an unordered container differs between platforms");
    using element = std::iter_value_t<decltype(std::begin(member))>;
    static_assert(!std::same_as<element, T>, "hash_members: convert a path to text");
    std::uint64_t count = 0;
    for (auto const& each : member) {
      if constexpr (std::same_as<element, bool>) {
        seed = hash_member<bool>(each, seed);  // libc++'s std::vector<bool> yields proxies
      } else {
        seed = hash_member(each, seed);
      }
      ++count;
    }
    return hash_member(count, seed);
  } else if constexpr (requires { member.time_since_epoch(); } || chrono_time<T>) {
    static_assert(sizeof(T) == 0,
                  "hash_members: clock ticks differ between platforms; use an integer");
  } else if constexpr (miscounted<T>) {
    static_assert(
        sizeof(T) == 0,
        "hash_members: for a struct with a C array or a base class, define synod_key(key) "
        "beside it, returning std::tie of its members");
  } else if constexpr (described<T> || (has_plain_members<T> && !container_adaptor<T>)) {
    for_each_member(member, [&](char const*, auto const& each) { seed = hash_member(each, seed); });
  } else {
    static_assert(sizeof(T) == 0,
                  "hash_members: a key consists of text, bytes, integers and enums, in structs, "
                  "tuples, optionals and ordered containers; for a class, define synod_key(key)");
  }
  return seed;
}

}  // namespace detail

/// An integer key for any placement: `ring.owner(hash_members(key))`. `key` is an aggregate, a
/// tuple or a class described with Boost.Hana. The result depends on the values and order of the
/// members, but not on their names, padding or integer widths (docs/rings.md).
template <class Key>
constexpr std::uint64_t hash_members(Key const& key) noexcept {
  static_assert(sizeof(detail::description_of<Key>) != 0);
  return detail::hash_member(key, 0);
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
