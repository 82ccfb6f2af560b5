// SPDX-License-Identifier: BSL-1.0
// The members of plain structs, without a description: structured bindings take them apart. Tuples,
// container adaptors and times count as such structs; they are recognised without their headers.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

// Becomes whatever a member is initialised with.
struct any_member {
  template <class T>
  operator T&() const& noexcept;
  template <class T>
  operator T&&() const&& noexcept;
};

inline constexpr std::size_t max_plain_members = 16;
// The count for a struct whose first member cannot be moved, or whose others have no default.
inline constexpr std::size_t uncounted = max_plain_members + 2;
// For a state machine of synod's own, whose stored members cannot be regrouped.
template <class T>
concept has_one_more_member = T::synod_members == max_plain_members + 1;

template <class T>
concept tuple_like = !std::is_aggregate_v<T> && requires { std::tuple_size<T>::value; };

// std::queue, std::stack, std::priority_queue: one member, the container inside.
template <class T>
concept container_adaptor =
    !std::is_aggregate_v<T> && requires(T& adaptor, typename T::container_type) { adaptor.pop(); };
template <class Adaptor>
struct adapted : Adaptor {
  static constexpr auto container = &adapted::c;
};

// A duration or a time_point of std::chrono: one member, its ticks.
template <class T>
concept chrono_time = !std::is_aggregate_v<T> && requires(typename T::rep) { T::period::den; };

template <class T>
concept has_plain_members = std::is_class_v<T> && (std::is_aggregate_v<T> || tuple_like<T> ||
                                                   container_adaptor<T> || chrono_time<T>);

// An aggregate takes as many initialisers as it has members. One more than the most: too many.
template <class T, class... Members>
consteval std::size_t count_members() {
  if constexpr (tuple_like<T>) {
    return std::tuple_size<T>::value;
  } else if constexpr (!std::is_aggregate_v<T>) {
    return 1;
  } else if constexpr (sizeof...(Members) <= max_plain_members &&
                       requires { T{Members{}..., any_member{}}; }) {
    return count_members<T, Members..., any_member>();
  } else if constexpr (sizeof...(Members) == 0 && !std::is_empty_v<T>) {
    return uncounted;
  } else {
    return sizeof...(Members);
  }
}

// take(member...) with all of them, in order of declaration. Inlined, because an unoptimized build
// would emit a copy, with a very long name, for each struct and operation.
template <class T, class Take>
SYNOD_ALWAYS_INLINE constexpr decltype(auto) with_members(T& value, Take&& take) {
  constexpr std::size_t count = count_members<std::remove_const_t<T>>();
  static_assert(count != uncounted,
                "reflect: the members of a plain struct must be movable and default-constructible");
  static_assert(count <= max_plain_members || count == uncounted || has_one_more_member<T>,
                "reflect: a plain struct has at most 16 members");
  if constexpr (count == 0) {
    return take();
  } else if constexpr (count == 1) {
    auto& [a] = value;
    return take(a);
  } else if constexpr (count == 2) {
    auto& [a, b] = value;
    return take(a, b);
  } else if constexpr (count == 3) {
    auto& [a, b, c] = value;
    return take(a, b, c);
  } else if constexpr (count == 4) {
    auto& [a, b, c, d] = value;
    return take(a, b, c, d);
  } else if constexpr (count == 5) {
    auto& [a, b, c, d, e] = value;
    return take(a, b, c, d, e);
  } else if constexpr (count == 6) {
    auto& [a, b, c, d, e, f] = value;
    return take(a, b, c, d, e, f);
  } else if constexpr (count == 7) {
    auto& [a, b, c, d, e, f, g] = value;
    return take(a, b, c, d, e, f, g);
  } else if constexpr (count == 8) {
    auto& [a, b, c, d, e, f, g, h] = value;
    return take(a, b, c, d, e, f, g, h);
  } else if constexpr (count == 9) {
    auto& [a, b, c, d, e, f, g, h, i] = value;
    return take(a, b, c, d, e, f, g, h, i);
  } else if constexpr (count == 10) {
    auto& [a, b, c, d, e, f, g, h, i, j] = value;
    return take(a, b, c, d, e, f, g, h, i, j);
  } else if constexpr (count == 11) {
    auto& [a, b, c, d, e, f, g, h, i, j, k] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k);
  } else if constexpr (count == 12) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l);
  } else if constexpr (count == 13) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l, m);
  } else if constexpr (count == 14) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l, m, n);
  } else if constexpr (count == 15) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o);
  } else if constexpr (count == 16) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p);
  } else if constexpr (has_one_more_member<T>) {
    auto& [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q] = value;
    return take(a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q);
  }
}

template <class T, class Take>
  requires container_adaptor<std::remove_const_t<T>>
constexpr decltype(auto) with_members(T& adaptor, Take&& take) {
  return take(adaptor.*adapted<std::remove_const_t<T>>::container);
}
template <chrono_time T, class Take>
constexpr auto with_members(T& time, Take&& take) {
  auto ticks = (time - T{}).count();
  auto const taken = take(ticks);
  if constexpr (!std::is_const_v<T>) time = T(decltype(time - T{})(ticks));
  return taken;
}

template <class... Members>
struct member_types {
  static constexpr std::size_t count = sizeof...(Members);
};
template <class F, class... Members>
constexpr std::size_t sum_over([[maybe_unused]] F f, member_types<Members...>) {
  return (std::size_t{0} + ... + f.template operator()<Members>());
}
struct types_of_members {
  template <class... Members>
  constexpr member_types<std::remove_cv_t<Members>...> operator()(Members&...) const noexcept {
    return {};
  }
};

// What `member_list` is for a description (members.hpp); the names are not known.
template <class T>
struct plain_member_list {
  template <class Value, class F>
  static constexpr bool all_of(Value& value, F&& f) {
    return with_members(value, [&](auto&... member) { return (f("", member) && ...); });
  }
  template <class F>
  static constexpr bool all_of_both(T const& a, T const& b, F&& f) {
    return with_members(a, [&](auto&... of_a) {
      return with_members(b, [&](auto&... of_b) { return (f(of_a, of_b) && ...); });
    });
  }
  template <class F>
  static constexpr std::size_t sum_over_types(F f) {
    return detail::sum_over(f, types());
  }
  static constexpr auto types() noexcept {
    return decltype(with_members(std::declval<T&>(), types_of_members{})){};
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
