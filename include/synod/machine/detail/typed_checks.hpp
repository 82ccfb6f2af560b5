// SPDX-License-Identifier: BSL-1.0
// Compile-time checks of a typed machine and its calls.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/detail/open_struct.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Answer>
inline constexpr bool waits = false;
template <class T>
inline constexpr bool waits<blocking<T>> = true;

// Says in the first line of the error what of a machine cannot be bytes.
template <class T>
consteval bool expect_reflected() {
  static_assert(
      !std::is_class_v<T> || std::is_aggregate_v<T> || reflected<T> ||
          requires { typename T::value_type; },
      "calls: a struct with a constructor, private members or a base class has to be "
      "described: BOOST_HANA_ADAPT_STRUCT, see docs/reflection.md");
  static_assert(
      std::is_void_v<T> || reflected<T>,
      "calls: a member cannot be written as bytes, such as a pointer or a string_view. Use "
      "numbers, enumerations with a last_value, strings, optional, pair, tuple, variant, the "
      "containers that docs/reflection.md lists, and structs of up to 16 of these; describe "
      "others with BOOST_HANA_ADAPT_STRUCT");
  return true;
}

// A state or a response outlives the bytes that it was decoded from.
template <class T>
consteval bool expect_owner() {
  static_assert(!holds_view<T>(),
                "calls: a span in a state or a response would dangle: use std::vector<std::byte>");
  return true;
}

// Says in the first line of the error what is wrong with the parts of a machine.
template <class... Parts>
consteval bool expect_parts(calls<Parts...>) {
  return (expect_reflected<Parts>() && ...);
}
template <class Machine>
consteval bool expect_parts() {
  if constexpr (is_composed<Machine>) {
    return expect_parts(typename routing<Machine>::parts{});
  } else if constexpr (is_open<Machine>) {
    constexpr std::size_t parts = members_of<Machine>::sum_over_types(
        []<class Member>() { return std::size_t{is_part<Member>}; });
    static_assert(parts == 0,
                  "part: a machine with parts lists its calls in synod::calls_with_parts<...>");
  }
  return true;
}

// Says in the first line of the error what is wrong with a call.
template <class Machine, class Call>
consteval bool expect_call() {
  constexpr bool only_looks = question_of<Call, Machine>;
  constexpr bool changes = command_of<Call, Machine>;
  if constexpr (changes && !only_looks) {
    static_assert(!waits<typename answer_type<Machine, Call>::type>,
                  "calls: `apply` cannot block; return `blocking` from a `query` instead");
  }
  if constexpr (expect_reflected<Call>() && (changes || only_looks)) {
    return expect_reflected<answer_of<Machine, Call>>() && expect_owner<answer_of<Machine, Call>>();
  }
  return true;
}

// Where each list begins among all calls, and where the last one ends.
template <class... Lists>
consteval auto list_offsets(calls<Lists...>) {
  static_assert(((count_of<Lists> <= numbers_per_list) && ...), "calls: more than 2048 in a list");
  std::size_t sum = 0;
  return std::array<std::size_t, sizeof...(Lists) + 1>{0, (sum += count_of<Lists>)...};
}

}  // namespace synod::inline SYNOD_ABI::detail
