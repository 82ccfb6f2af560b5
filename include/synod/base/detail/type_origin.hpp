// SPDX-License-Identifier: BSL-1.0
// The namespace of a type, from its name. Argument-dependent lookup cannot tell a type of that
// namespace from one that derives from it or has it as a template argument.
#pragma once

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

// Outside of `synod`, because g++ omits the enclosing namespaces from the names in a signature.
template <class T>
constexpr char const* synod_signature_with() noexcept {
  return SYNOD_FUNCTION_SIGNATURE;
}

namespace synod::inline SYNOD_ABI::detail {

// The length of the prefix if the text begins with it, otherwise 0.
consteval int match_prefix(char const* text, char const* prefix) noexcept {
  int length = 0;
  for (; prefix[length] != '\0'; ++length) {
    if (text[length] != prefix[length]) return 0;
  }
  return length;
}

/// `scope` ends with `::`. True for every type if the compiler's signatures omit the type.
template <class T>
consteval bool is_declared_in(char const* scope) noexcept {
  char const* name = synod_signature_with<T>();
  for (char const* known = synod_signature_with<double>(); match_prefix(known, "double") == 0;
       ++known, ++name) {
    if (*known == '\0') return true;
  }
  for (char const* const keywords[] = {"class ", "struct ", "enum "}; auto keyword : keywords) {
    name += match_prefix(name, keyword);
  }
  return match_prefix(name, scope) != 0;
}

}  // namespace synod::inline SYNOD_ABI::detail
