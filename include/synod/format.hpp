// SPDX-License-Identifier: BSL-1.0
// `std::format("{}", value)` for synod's own types, where the standard library has <format>; the
// specification between the braces is that of a text: `{:>20}`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <version>

#if defined(__cpp_lib_format)
#include <format>
#include <string_view>

#include "synod/text.hpp"

template <synod::detail::own_printable T>
struct std::formatter<T, char> : std::formatter<std::string_view, char> {
  template <class Context>
  typename Context::iterator format(T const& value, Context& context) const {
    return std::formatter<std::string_view, char>::format(synod::to_text(value), context);
  }
};

#if defined(__cpp_lib_format_ranges)
#include <ranges>

// Not element by element.
template <std::ranges::input_range T>
  requires synod::detail::own_printable<T>
inline constexpr std::range_format std::format_kind<T> = std::range_format::disabled;
#endif
#endif

#include "synod/base/detail/restore_macros.inc"
