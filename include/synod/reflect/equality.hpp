// SPDX-License-Identifier: BSL-1.0
// Equality from the description.
// Its names are public; its path is not.
#pragma once

#include "synod/reflect/detail/shape.hpp"

namespace synod::inline SYNOD_ABI {

/// Whether a and b hold equal values throughout. Byte views are compared by content.
template <reflected T>
constexpr bool equal(T const& a, T const& b) {
  using detail::shape;
  constexpr shape kind = detail::known_shape_of<T>();
  if constexpr (kind == shape::structure) {
    return detail::members_of<T>::all_of_both(
        a, b, [](auto const& x, auto const& y) { return synod::equal(x, y); });
  } else if constexpr (kind == shape::optional) {
    return a.has_value() == b.has_value() && (!a || synod::equal(*a, *b));
  } else if constexpr (kind == shape::floating) {  // by bits, as they are encoded
    return detail::bits_of(a) == detail::bits_of(b);
  } else if constexpr (kind == shape::pair) {
    return synod::equal(a.first, b.first) && synod::equal(a.second, b.second);
  } else if constexpr (kind == shape::variant) {
    return a.index() == b.index() &&
           detail::alternatives<T>::visit(a.index(), [&]<std::size_t I, class>() {
             return synod::equal(*get_if<I>(&a), *get_if<I>(&b));
           });
  } else if constexpr (kind == shape::inserting) {
    if (a.size() != b.size()) return false;
    for (auto x = a.begin(), y = b.begin(); x != a.end(); ++x, ++y) {
      if (!synod::equal<detail::element_of<T>>(*x, *y)) return false;
    }
    return true;
  } else if constexpr (kind == shape::unordered) {
    if (a.size() != b.size()) return false;
    for (auto const& x : a) {
      auto const y = b.find(detail::key_in<T>(x));
      if (y == b.end() || !synod::equal(x, *y)) return false;
    }
    return true;
  } else if constexpr (kind == shape::array || kind == shape::fixed || kind == shape::growing ||
                       kind == shape::byte_view) {
    if (a.size() != b.size()) return false;
    for (std::size_t i = 0; i < a.size(); ++i) {
      if (!synod::equal(a[i], b[i])) return false;
    }
    return true;
  } else {
    return a == b;
  }
}

}  // namespace synod::inline SYNOD_ABI
