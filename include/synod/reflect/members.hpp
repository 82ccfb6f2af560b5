// SPDX-License-Identifier: BSL-1.0
// The members of a struct that was described once, through Boost.Hana:
//
//   struct transfer { synod::node_id from; std::uint64_t amount = 0; };
//   BOOST_HANA_ADAPT_STRUCT(transfer, from, amount);      // in the global namespace
//
// That description is all that the codec, equality, fingerprint, printing and relabelling of this
// folder ask for. Hana is met here and nowhere else: what the others see is a plain list of
// stateless getters.
// Its names are public; its path is not.
#pragma once

// Without Boost nothing is described, and plain structs still work.
#if __has_include(<boost/hana/accessors.hpp>)
#define SYNOD_HAS_HANA
#include <boost/hana/accessors.hpp>
#include <boost/hana/adapt_struct.hpp>
#include <boost/hana/concept/struct.hpp>
#endif
#include <cstddef>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/member_layout.hpp"
#include "synod/reflect/detail/plain_struct.hpp"

namespace synod::inline SYNOD_ABI {

/// A type described with BOOST_HANA_ADAPT_STRUCT (public members of a struct that is no template,
/// at most 39 of them) or with Hana's nested `hana_accessors_impl` (templates, private state).
template <class T>
#if defined(SYNOD_HAS_HANA)
concept described = boost::hana::Struct<T>::value;
#else
concept described = false;
#endif

/// The members that a description omits on purpose, returned by a friend of the class or a function
/// in its namespace:
///
///     friend auto synod_unstored(account const&) { return synod::unstored<&account::cache_>{}; }
///
/// A number stands for that many bytes that have no pointer to member, such as a bit-field.
template <auto... Members>
struct unstored {};

namespace detail {

// A call that is compiled, or clang warns that the user's function is not needed.
auto unstored_of(auto const& value) { return synod_unstored(value); }
template <class T>
concept omits_members = requires(T const& value) {
  synod_unstored(value);
  detail::unstored_of(value);
};

#if defined(SYNOD_HAS_HANA)
template <class Pointer, Pointer Member>
struct declaring_class<boost::hana::struct_detail::member_ptr<Pointer, Member>>
    : declaring_class<member_getter<Member>> {};

template <class T, class... Getters>
consteval bool covers_class(unstored<>, std::size_t unnamed_bytes = 0) {
  return unlisted_bytes<T, Getters...> <= unnamed_bytes;
}
template <class T, class... Getters, auto First, auto... Rest>
consteval bool covers_class(unstored<First, Rest...>, std::size_t unnamed_bytes = 0) {
  if constexpr (std::is_integral_v<decltype(First)>) {
    return covers_class<T, Getters...>(unstored<Rest...>{},
                                       unnamed_bytes + aligned_offset(First, alignof(T)));
  } else {
    return !(std::is_same_v<typename declaring_class<Getters>::getter, member_getter<First>> ||
             ...) &&
           covers_class<T, Getters..., member_getter<First>>(unstored<Rest...>{}, unnamed_bytes);
  }
}

// An aggregate takes exactly as many initializers as it has members.
template <class T, class... Members>
concept initialized_by = requires { T{std::declval<Members>()...}; } && !requires {
  T{std::declval<Members>()..., {}};
} && !requires { T{std::declval<Members>()..., any_member{}}; };

// Also finds a member of an aggregate that lies in padding. An array would take several
// initializers.
template <class T, class... Getters, auto... Omitted>
consteval bool has_further_member(unstored<Omitted...>) {
  if constexpr (std::is_aggregate_v<T> &&
                (std::is_member_object_pointer_v<decltype(Omitted)> && ...)) {
    return !(std::is_array_v<type_of_member<T, member_getter<Omitted>>> || ...) && requires {
      T{(void(sizeof(Getters)), any_member{})..., (void(Omitted), any_member{})..., any_member{}};
    };
  }
  return false;
}

// Hana silently ignores a member that is left out.
template <class T, class... Getters>
consteval bool names_every_member() {
  if constexpr (omits_members<T>) {
    using omitted = decltype(unstored_of(std::declval<T const&>()));
    return covers_class<T, Getters...>(omitted{}) && !has_further_member<T, Getters...>(omitted{});
  } else if constexpr (std::is_aggregate_v<T>) {
    return initialized_by<T, std::remove_cv_t<type_of_member<T, Getters>>...>;
  } else {
    return covers_class<T, Getters...>(unstored<>{});
  }
}

consteval bool are_distinct(char const* const* names, std::size_t count) {
  for (std::size_t one = 0; one < count; ++one) {
    for (std::size_t other = 0; other < one; ++other) {
      std::size_t i = 0;
      while (names[one][i] == names[other][i] && names[one][i] != '\0') ++i;
      if (names[one][i] == names[other][i]) return false;
    }
  }
  return true;
}

// A function is instantiated last, so its error is the only one, and has a short backtrace.
template <class T, bool HasDistinctNames, bool IsComplete>
void check_description() {
  static_assert(HasDistinctNames, "reflect: the description names a member twice");
  static_assert(
      !HasDistinctNames || IsComplete,
      "reflect: the description does not name every member of the struct, in the order of "
      "declaration. Either describe it, or omit it with: auto synod_unstored(T const&) { return "
      "synod::unstored<&T::member>{}; }");
}

template <class T, class Accessors>
struct member_list;

template <class T, class... Names, class... Getters>
struct member_list<T, boost::hana::tuple<boost::hana::pair<Names, Getters>...>> {
  static constexpr char const* names[] = {Names::c_str()..., nullptr};

  static constexpr bool has_distinct_names = are_distinct(names, sizeof...(Names));
  using checked = std::integral_constant<
      void (*)(), &check_description<T, has_distinct_names, names_every_member<T, Getters...>()>>;

  // f(name, member) for each in the order of the description, as long as f returns true.
  template <class Value, class F>
  static constexpr bool all_of(Value& value, F&& f) {
    return (f(Names::c_str(), Getters{}(value)) && ...);
  }
  // f(a's member, b's member), likewise.
  template <class F>
  static constexpr bool all_of_both(T const& a, T const& b, F&& f) {
    return (f(Getters{}(a), Getters{}(b)) && ...);
  }
  // The sum of f.operator()<Member>() over the types of the members.
  template <class F>
  static constexpr std::size_t sum_over_types(F f) {
    return (std::size_t{0} + ... +
            f.template operator()<std::remove_cvref_t<decltype(Getters{}(std::declval<T&>()))>>());
  }
  static constexpr auto types() noexcept {
    return member_types<std::remove_cvref_t<decltype(Getters{}(std::declval<T&>()))>...>{};
  }
};
#endif

// Described, or plain: an aggregate that needs no description.
template <class T>
struct find_members {
  using type = plain_member_list<T>;
};
#if defined(SYNOD_HAS_HANA)
template <described T>
struct find_members<T> {
  using type = member_list<T, decltype(boost::hana::accessors<T>())>;
};
#endif
template <class T>
using members_of = typename find_members<T>::type;
// Public functions instantiate this first, so that a wrong description has a short backtrace.
template <class T>
using description_of = std::conditional_t<described<T>, members_of<T>, char>;

}  // namespace detail

/// Calls f(char const* name, member) for every member, in the order of the description; without
/// one, in order of declaration, with empty names.
template <class T, class F>
  requires described<std::remove_cvref_t<T>> || detail::has_plain_members<std::remove_cvref_t<T>>
constexpr void for_each_member(T&& value, F&& f) {
  detail::members_of<std::remove_cvref_t<T>>::all_of(value, [&](char const* name, auto& member) {
    f(name, member);
    return true;
  });
}

}  // namespace synod::inline SYNOD_ABI
