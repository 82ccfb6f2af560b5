// SPDX-License-Identifier: BSL-1.0
// A voter as the name in an error. Covers the types that need no further header.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/named_error.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `std::string`, `std::string_view` and the like.
template <class T>
concept sized_text = requires(T const& text) {
  { text.data() } -> std::convertible_to<char const*>;
  text.length();
};

/// Empty unless the voter is text, an integer or a `node_id`.
template <class Voter>
constexpr error_name voter_name([[maybe_unused]] Voter const& voter) noexcept {
  if constexpr (sized_text<Voter>) {
    return {voter.data(), voter.length()};
  } else if constexpr (std::same_as<Voter, node_id>) {
    return error_name{voter.value};
  } else if constexpr (std::unsigned_integral<Voter>) {
    return error_name{static_cast<std::uint64_t>(voter)};
  } else if constexpr (std::signed_integral<Voter>) {
    auto const bits = static_cast<std::uint64_t>(static_cast<std::int64_t>(voter));
    if (voter >= 0) return error_name{bits};
    error_name const digits{0 - bits};
    char text[24] = "-";
    std::size_t size = 1;
    for (char const* digit = digits.c_str(); *digit != '\0'; ++digit) text[size++] = *digit;
    return {text, size};
  } else {
    return {};
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
