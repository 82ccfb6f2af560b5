// SPDX-License-Identifier: BSL-1.0
// The name of a type, for diagnostics only: its spelling depends on the compiler.
#pragma once

#include <cstddef>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T>
char const* signature_with() noexcept {
  return SYNOD_FUNCTION_SIGNATURE;
}

/// The text that `T` contributes to a function signature; "?" if the compiler leaves it out.
template <class T>
std::string_view qualified_type_name() noexcept {
  constexpr std::string_view known = "double";
  std::string_view const pattern = signature_with<double>();
  std::string_view const signature = signature_with<T>();
  std::size_t const begin = pattern.find(known);
  if (begin == std::string_view::npos) return "?";
  return signature.substr(begin, signature.size() + known.size() - pattern.size());
}

}  // namespace synod::inline SYNOD_ABI::detail
