// SPDX-License-Identifier: BSL-1.0
// `fmt::format("{}", value)` for synod's own types, with fmt 9 or later, which the program
// supplies. The specification between the braces is that of a text: `{:>20}`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#if __has_include(<fmt/ranges.h>)
#include <fmt/ranges.h>

#include <string_view>
#include <type_traits>

#include "synod/ring/detail/node_text.hpp"
#include "synod/text.hpp"

template <synod::detail::own_printable T>
struct fmt::formatter<T, char> : fmt::formatter<fmt::string_view, char> {
  template <class Context>
  typename Context::iterator format(T const& value, Context& context) const {
    return fmt::formatter<fmt::string_view, char>::format(synod::to_text(value), context);
  }
};

template <>
struct fmt::formatter<synod::node_text, char> : fmt::formatter<fmt::string_view, char> {
  template <class Context>
  typename Context::iterator format(synod::node_text const& name, Context& context) const {
    return fmt::formatter<fmt::string_view, char>::format(std::string_view{name}, context);
  }
};

// Not element by element.
template <synod::detail::own_printable T>
struct fmt::is_range<T, char> : std::false_type {};
#endif

#include "synod/base/detail/restore_macros.inc"
