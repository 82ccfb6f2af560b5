// SPDX-License-Identifier: BSL-1.0
// `more_than` and `at_least`: the weight that a quorum of an electorate needs.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/uint128.hpp"
#include "synod/base/named_error.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
template <class T>
concept weight_number = std::integral<T> && !std::same_as<T, bool> && sizeof(T) <= 8;
}  // namespace detail

/// A weight, or a fraction of the total weight. Made by `more_than` and `at_least`, and validated
/// by the electorate that takes it.
class weight_threshold {
 public:
  enum class kind : std::uint8_t { at_least_weight, at_least_fraction, more_than_fraction };

  constexpr weight_threshold(kind how, detail::weight_number auto numerator,
                             detail::weight_number auto denominator) noexcept
      : numerator_(magnitude(numerator)),
        denominator_(magnitude(denominator)),
        kind_(how),
        is_negative_(is_negative(numerator) || is_negative(denominator)) {}

  /// The least weight that meets the threshold, computed exactly. 0 if the threshold is invalid,
  /// needs no vote at all, or cannot be met by `total`.
  [[nodiscard]] constexpr std::uint64_t weight_needed(std::uint64_t total) const noexcept {
    if (is_negative_ || denominator_ == 0) return 0;
    detail::uint128 needed{numerator_};
    if (kind_ != kind::at_least_weight) {
      detail::uint128 const product = needed * detail::uint128{total};
      needed = product / detail::uint128{denominator_};
      bool const is_exact = needed * detail::uint128{denominator_} == product;
      if (kind_ == kind::more_than_fraction || !is_exact) needed += detail::uint128{1U};
    }
    return needed > detail::uint128{total} ? 0 : static_cast<std::uint64_t>(needed);
  }

  /// `at least 2`, `more than 2/3`
  [[nodiscard]] std::string text() const {
    std::string made = kind_ == kind::more_than_fraction ? "more than " : "at least ";
    if (is_negative_) made += '-';
    made += std::to_string(numerator_);
    if (kind_ != kind::at_least_weight) made.append("/").append(std::to_string(denominator_));
    return made;
  }

 private:
  static constexpr bool is_negative(auto number) noexcept { return number != 0 && !(number > 0); }
  static constexpr std::uint64_t magnitude(auto number) noexcept {
    auto const bits = static_cast<std::uint64_t>(number);
    return is_negative(number) ? 0 - bits : bits;
  }

  std::uint64_t numerator_;
  std::uint64_t denominator_;
  kind kind_;
  bool is_negative_;
};

/// More than this fraction of the total weight: `more_than(2, 3)`.
constexpr weight_threshold more_than(detail::weight_number auto numerator,
                                     detail::weight_number auto denominator) noexcept {
  return {weight_threshold::kind::more_than_fraction, numerator, denominator};
}
/// This fraction of the total weight, or more: `at_least(2, 3)`.
constexpr weight_threshold at_least(detail::weight_number auto numerator,
                                    detail::weight_number auto denominator) noexcept {
  return {weight_threshold::kind::at_least_fraction, numerator, denominator};
}
/// This weight or more; without weights, this number of voters: `at_least(2)`.
constexpr weight_threshold at_least(detail::weight_number auto weight) noexcept {
  return {weight_threshold::kind::at_least_weight, weight, 1};
}

}  // namespace synod::inline SYNOD_ABI
