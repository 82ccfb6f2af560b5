// SPDX-License-Identifier: BSL-1.0
// Estimates by how much a value in memory exceeds its encoding.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Extrapolates from the median, since a few elements may be far larger than the rest.
struct overhead_samples {
  static constexpr std::size_t most = 16;

  std::uint64_t sorted[most]{};
  std::size_t count = 0;
  std::uint64_t sum = 0;

  void add(std::uint64_t bytes) noexcept {
    std::size_t at = count++;
    for (; at != 0 && sorted[at - 1] > bytes; --at) sorted[at] = sorted[at - 1];
    sum += sorted[at] = bytes;
  }
  std::uint64_t total(std::uint64_t elements) const noexcept {
    return count == 0 ? 0 : sum + (elements - count) * sorted[(count - 1) / 2];
  }
};

/// It counts the elements of each container, but looks only into the first `samples`, and into
/// fewer at each level below.
template <class T>
std::uint64_t memory_overhead(
    [[maybe_unused]] T const& value,
    [[maybe_unused]] std::size_t samples = overhead_samples::most) noexcept {
  constexpr shape kind = known_shape_of<T>();
  [[maybe_unused]] constexpr std::uint64_t allocation = 24;  // its header and its rounding
  std::uint64_t sum = 0;
  if constexpr (kind == shape::optional) {
    if (value) sum = detail::memory_overhead(*value, samples);
  } else if constexpr (kind == shape::pair) {
    sum = detail::memory_overhead(value.first, samples) +
          detail::memory_overhead(value.second, samples);
  } else if constexpr (kind == shape::variant) {
    alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
      return sum = detail::memory_overhead(*get_if<I>(&value), samples), true;
    });
  } else if constexpr (kind == shape::structure) {
    members_of<T>::all_of(value, [&](char const*, auto const& member) {
      return sum += detail::memory_overhead(member, samples), true;
    });
  } else if constexpr (requires { value.size(); }) {
    using element = typename writable<std::remove_cv_t<element_of<T>>>::type;
    constexpr bool has_nodes = kind == shape::inserting || kind == shape::unordered;
    if (value.size() == 0) return 0;
    if constexpr (has_nodes || !is_byte_like<element>) {
      overhead_samples seen;
      for (element_of<T> const& each : value) {
        seen.add(detail::memory_overhead(each, (samples + 1) / 2));
        if (seen.count == samples) break;
      }
      constexpr std::uint64_t size = sizeof(element) + (has_nodes && requires {
                                       typename T::allocator_type;
                                     } ? 2 * allocation : sizeof(element) / 4);
      constexpr std::uint64_t encoded = least_encoded_size<element>();
      sum = seen.total(value.size()) + (size > encoded ? size - encoded : 0) * value.size();
    }
    sum += allocation;
  }
  return sum;
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
