// SPDX-License-Identifier: BSL-1.0
// The namespace of a type, from its name. Argument-dependent lookup cannot tell a type of that
// namespace from one that derives from it or has it as a template argument.
#pragma once

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"

// Outside of `synod`, because g++ omits the enclosing namespaces from the names in a signature.
template <class T>
constexpr char const* synod_signature_with() noexcept {
  return SYNOD_FUNCTION_SIGNATURE;
}

namespace synod::inline SYNOD_ABI::detail {

// The text after the prefix, or null.
consteval char const* after_prefix(char const* text, char const* prefix) noexcept {
  for (; *prefix != '\0'; ++prefix, ++text) {
    if (*text != *prefix) return nullptr;
  }
  return text;
}

/// `scope` ends with `::`. True for every type if the compiler's signatures omit the type.
template <class T>
consteval bool is_declared_in(char const* scope) noexcept {
  char const* name = synod_signature_with<T>();
  for (char const* known = synod_signature_with<double>(); !after_prefix(known, "double");
       ++known, ++name) {
    if (*known == '\0') return true;
  }
  for (char const* const keywords[] = {"class ", "struct ", "enum "}; auto keyword : keywords) {
    if (char const* const rest = after_prefix(name, keyword)) name = rest;
  }
  return after_prefix(name, scope) != nullptr;
}

}  // namespace synod::inline SYNOD_ABI::detail
