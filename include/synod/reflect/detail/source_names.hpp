// SPDX-License-Identifier: BSL-1.0
// The names of members, enumerators and types, as the source spells them. A compiler shows them in
// the signature of a function template. Only the last identifier of each is used, because compilers
// agree on nothing else.
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/plain_struct.hpp"

struct synod_name_end;  // follows each name; outside of `synod`, so that it has no prefix

namespace synod::inline SYNOD_ABI::detail {

template <auto Value, class End>
struct value_name;
template <class Type, class End>
struct class_name;

template <class... Names>
constexpr char const* signature_of_names() noexcept {
  return SYNOD_FUNCTION_SIGNATURE;
}

/// Gives addresses to the members of a T that is never constructed.
template <class T>
union unconstructed {
  constexpr unconstructed() noexcept : none{} {}
  unconstructed(unconstructed const&) = delete;
  unconstructed& operator=(unconstructed const&) = delete;
  constexpr ~unconstructed() {}  // NOLINT(modernize-use-equals-default): that would be deleted
  char none;
  T object;
};
template <class T>
inline unconstructed<T> const unconstructed_object;

struct member_address {
  void const* value = nullptr;
};
struct member_addresses {
  member_address all[max_plain_members + 1];

  template <class... Members>
  constexpr member_addresses operator()(Members const&... members) const noexcept {
    return {{{&members}...}};
  }
};

/// `T` is an aggregate.
template <class T, std::size_t... Place>
consteval char const* member_signature(std::index_sequence<Place...>) {
  [[maybe_unused]] constexpr member_addresses found =
      with_members(unconstructed_object<T>.object, member_addresses{});
  return signature_of_names<value_name<found.all[Place], synod_name_end>...>();
}

/// Later enumerators have no names.
inline constexpr std::size_t max_named_enumerators = 256;

template <class Enum, std::size_t... Value>
consteval char const* enumerator_signature(std::index_sequence<Value...>) {
  return signature_of_names<value_name<static_cast<Enum>(Value), synod_name_end>...>();
}

/// The identifier that ends the text, before any template arguments. Empty for a number.
constexpr std::string_view last_identifier(std::string_view text) noexcept {
  auto const is_part = [](char c) {
    return c == '_' || c == '$' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
           (c >= 'A' && c <= 'Z') || static_cast<unsigned char>(c) >= 0x80;
  };
  for (int depth = 0; !text.empty() && (depth != 0 || !is_part(text.back())); text.remove_suffix(1))
    depth += (text.back() == '>' ? 1 : 0) - (text.back() == '<' && depth != 0 ? 1 : 0);
  std::size_t first = text.size();
  while (first != 0 && is_part(text[first - 1])) --first;
  text.remove_prefix(first);
  return !text.empty() && text.front() > '9' - 10 && text.front() <= '9' ? std::string_view{}
                                                                         : text;
}

/// `signature` is null, or from `signature_of_names`.
inline std::vector<std::string_view> names_in(char const* signature) {
  constexpr std::string_view end = "synod_name_end";
  std::vector<std::string_view> names;
  std::string_view rest = signature != nullptr ? signature : "";
  for (std::size_t at = 0; (at = rest.find(end)) != std::string_view::npos;
       rest.remove_prefix(at + end.size())) {
    std::string_view const name = last_identifier(rest.substr(0, rest.rfind(',', at)));
    names.push_back(name == "void" ? std::string_view{} : name);
  }
  return names;
}

}  // namespace synod::inline SYNOD_ABI::detail
