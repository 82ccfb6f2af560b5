// SPDX-License-Identifier: BSL-1.0
// Describes a member of a class template to Boost.Hana.
#pragma once

#include <boost/hana/pair.hpp>
#include <boost/hana/string.hpp>
#include <boost/hana/tuple.hpp>
#include <cstddef>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/member_layout.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <std::size_t Size>
struct member_name {
  char text[Size]{};
  constexpr explicit member_name(char const (&literal)[Size]) noexcept {
    for (std::size_t i = 0; i < Size; ++i) text[i] = literal[i];
  }
  static constexpr std::size_t length = Size - 1;
};

template <member_name Name, auto Member>
constexpr auto accessor() noexcept {
  return []<std::size_t... I>(std::index_sequence<I...>) {
    return boost::hana::make_pair(boost::hana::string_c<Name.text[I]...>, member_getter<Member>{});
  }(std::make_index_sequence<Name.length>{});
}

}  // namespace synod::inline SYNOD_ABI::detail

/// An element of the tuple that `boost::hana::accessors_impl::apply` returns.
#define SYNOD_ACCESSOR(Type, member) \
  ::synod::detail::accessor<::synod::detail::member_name{#member}, &Type::member>()
