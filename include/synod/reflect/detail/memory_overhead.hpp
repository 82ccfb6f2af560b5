// SPDX-License-Identifier: BSL-1.0
// Estimates by how much a value in memory exceeds its encoding.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct overhead_count {
  std::uint64_t budget = std::uint64_t{1} << 20;  ///< see `memory_overhead`
  std::uint64_t visits = 0;
};

inline constexpr std::uint64_t allocation_overhead = 24;  // its header and its rounding
inline constexpr std::uint64_t unbounded_overhead = std::uint64_t{1} << 32;

template <class T>
using stored_element = typename writable<std::remove_cv_t<element_of<T>>>::type;
template <class T>
inline constexpr bool has_nodes =
    known_shape_of<T>() == shape::inserting || known_shape_of<T>() == shape::unordered;

/// The most that a value of this type can have. With a container other than a string inside, it is
/// at least `unbounded_overhead`.
template <class T>
consteval std::uint64_t overhead_bound() {
  constexpr shape kind = known_shape_of<T>();
  if constexpr (kind == shape::optional) {
    return overhead_bound<typename T::value_type>();
  } else if constexpr (kind == shape::pair) {
    return overhead_bound<std::remove_cv_t<typename T::first_type>>() +
           overhead_bound<typename T::second_type>();
  } else if constexpr (kind == shape::structure) {
    constexpr auto bounded = []<class Member>() {
      return static_cast<std::size_t>(overhead_bound<Member>() % unbounded_overhead);
    };
    constexpr auto unbounded = []<class Member>() {
      return std::size_t{overhead_bound<Member>() >= unbounded_overhead};
    };
    return members_of<T>::sum_over_types(unbounded) != 0 ? unbounded_overhead
                                                         : members_of<T>::sum_over_types(bounded);
  } else if constexpr (kind == shape::variant) {
    return unbounded_overhead;
  } else if constexpr (requires(T const& value) { value.size(); }) {
    return !has_nodes<T> && is_byte_like<stored_element<T>> ? allocation_overhead
                                                            : unbounded_overhead;
  } else {
    return 0;
  }
}

template <class T>
std::uint64_t memory_overhead(T const& value, overhead_count& count) noexcept;

/// Of what the elements own. Those that it does not visit count as the mean of the others, without
/// the largest.
template <class T>
std::uint64_t overhead_in_elements(T const& all, overhead_count& count) noexcept {
  std::uint64_t const size = all.size();
  if constexpr (constexpr std::uint64_t bound = overhead_bound<stored_element<T>>();
                bound < unbounded_overhead) {
    return size * bound;
  } else {
    std::uint64_t sum = 0, largest = 0, seen = 0;
    for (element_of<T> const& each : all) {
      if (seen == 1U << 17 || (seen >= 16 && count.visits >= count.budget)) break;
      ++seen, ++count.visits;
      std::uint64_t const one = detail::memory_overhead(each, count);
      sum += one;
      largest = std::max(largest, one);
    }
    return seen == size ? sum : sum + (size - seen) * ((sum - largest) / (seen - 1));
  }
}

/// It visits only elements that hold further containers, at most 131,072 in each container. Once
/// the budget is spent, it visits 16 in each.
template <class T>
std::uint64_t memory_overhead([[maybe_unused]] T const& value,
                              [[maybe_unused]] overhead_count& count) noexcept {
  constexpr shape kind = known_shape_of<T>();
  std::uint64_t sum = 0;
  if constexpr (kind == shape::optional) {
    if (value) sum = detail::memory_overhead(*value, count);
  } else if constexpr (kind == shape::pair) {
    sum =
        detail::memory_overhead(value.first, count) + detail::memory_overhead(value.second, count);
  } else if constexpr (kind == shape::variant) {
    alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
      return sum = detail::memory_overhead(*get_if<I>(&value), count), true;
    });
  } else if constexpr (kind == shape::structure) {
    members_of<T>::all_of(value, [&](char const*, auto const& member) {
      return sum += detail::memory_overhead(member, count), true;
    });
  } else if constexpr (requires { value.size(); }) {
    using element = stored_element<T>;
    if (value.size() == 0) return 0;
    if constexpr (has_nodes<T> || !is_byte_like<element>) {
      constexpr bool allocates_nodes = has_nodes<T> && requires { typename T::allocator_type; };
      constexpr std::uint64_t size =
          sizeof(element) + (allocates_nodes ? 2 * allocation_overhead : sizeof(element) / 4);
      constexpr std::uint64_t encoded = least_encoded_size<element>();
      sum = detail::overhead_in_elements(value, count) +
            (size > encoded ? size - encoded : 0) * value.size();
    }
    sum += allocation_overhead;
  }
  return sum;
}

}  // namespace synod::inline SYNOD_ABI::detail
