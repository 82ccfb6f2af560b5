// SPDX-License-Identifier: BSL-1.0
// Describes a reflected type as constant data, so that the code which compares types is no
// template.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/type_origin.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "synod/reflect/detail/source_names.hpp"
#include "synod/reflect/detail/type_view.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct type_node {
  type_kind kind = type_kind::any;
  std::uint8_t width = 0;
  std::uint64_t amount = 0;
  type_node const* const* children = nullptr;  ///< null, or a list that ends with null
  char const* const* names = nullptr;          ///< of a described struct's members
  bool is_open = false;
  char const* signature = nullptr;  ///< has the other names; see `names_in`
  void (*append_default)(std::vector<std::byte>&) = nullptr;  ///< for a user's nested struct
};

/// `value` is defined later, so that a type can contain itself.
template <class T>
struct node_of {
  static type_node const value;
};
/// For a call, a response or a state.
template <class T>
struct root_node_of {
  static type_node const value;
};

/// Of its members, alternatives or enumerators. A name is empty if it is unknown.
inline std::vector<std::string_view> names_of(type_node const& node) {
  if (node.names == nullptr) return names_in(node.signature);
  std::vector<std::string_view> all;
  for (char const* const* each = node.names; *each != nullptr; ++each) all.emplace_back(*each);
  return all;
}

/// Only these have names, and may grow: synod changes its own types by other means.
template <class T>
inline constexpr bool is_users_type = !is_declared_in<T>("synod::") && !is_declared_in<T>("std::");

template <template <class...> class Variant, class... Ts>
consteval char const* alternative_signature(Variant<Ts...> const*) {
  return signature_of_names<
      class_name<std::conditional_t<std::is_aggregate_v<Ts> && is_users_type<Ts>, Ts, void>,
                 synod_name_end>...>();
}

template <class List>
inline constexpr type_node const* nodes_in[] = {nullptr};
template <template <class...> class List, class... Ts>
inline constexpr type_node const* nodes_in<List<Ts...>>[sizeof...(Ts) + 1] = {
    &node_of<std::remove_cv_t<Ts>>::value..., nullptr};

template <class T>
constexpr type_node describe_struct() {
  type_node node{type_kind::record, 0,   0, nodes_in<decltype(members_of<T>::types())>,
                 nullptr,           true};
  if constexpr (described<T>) {
    node.names = members_of<T>::names;
  } else if constexpr (chrono_time<T>) {
    node.kind = type_kind::time;
    node.amount = std::uint64_t{T::period::num} << 32 ^ std::uint64_t{T::period::den};
    if constexpr (requires { typename T::clock; }) node.width = 1;
    if constexpr (requires { requires T::clock::is_steady; }) node.width = 2;
  } else if constexpr (std::is_aggregate_v<T> && is_users_type<T>) {
    node.signature = member_signature<T>(std::make_index_sequence<member_count<T>>{});
  }
  return node;
}

template <class T, shape Kind, class Element = std::remove_cv_t<typename T::value_type>>
constexpr type_node describe_container() {
  type_node const* const* const element = nodes_in<member_types<Element>>;
  if constexpr (Kind == shape::optional) {
    return {type_kind::optional, 0, 0, element};
  } else if constexpr (Kind == shape::array) {
    return {type_kind::array, 0, std::tuple_size_v<T>, element};
  } else if constexpr (Kind == shape::fixed) {
    return {type_kind::bounded, 0, T::capacity(), element};
  } else if constexpr (Kind == shape::unordered) {
    return {type_kind::collection, 2, 0, element};
  } else if constexpr (Kind == shape::inserting) {
    constexpr bool has_keys = requires { typename T::key_type; };
    return {type_kind::collection, has_keys ? 1 : 0, 0, element};
  } else if constexpr (is_byte_like<Element> && !std::is_same_v<Element, signed char>) {
    return {type_kind::bytes};
  } else {
    return {type_kind::sequence, 0, 0, element};
  }
}

/// A type that is not reflected is `any`: the codec has the error message for it.
template <class T>
constexpr type_node describe_type() {
  constexpr shape kind = shape_of<T>();
  if constexpr (is_open_member<T>) {
    return {type_kind::part};
  } else if constexpr (kind == shape::boolean) {
    return {type_kind::boolean, 1};
  } else if constexpr (std::is_same_v<T, char> || std::is_same_v<T, wchar_t>) {
    return {type_kind::character, sizeof(T)};  // its sign depends on the platform
  } else if constexpr (kind == shape::integer) {
    return {std::is_signed_v<T> ? type_kind::integer : type_kind::natural, sizeof(T)};
  } else if constexpr (kind == shape::floating) {
    return {type_kind::floating, sizeof(T)};
  } else if constexpr (kind == shape::strong_number) {
    return {type_kind::identifier, sizeof(T)};
  } else if constexpr (bounded_enum<T>) {
    constexpr std::uint64_t last = number_of(last_value(T{}));
    constexpr std::size_t named = !is_users_type<T>              ? 0
                                  : last < max_named_enumerators ? last + 1
                                                                 : max_named_enumerators;
    return {.kind = type_kind::enumeration,
            .width = sizeof(T),
            .amount = last,
            .signature = enumerator_signature<T>(std::make_index_sequence<named>{})};
  } else if constexpr (kind == shape::pair) {
    return {type_kind::record, 0, 0, nodes_in<T>};
  } else if constexpr (kind == shape::variant) {
    return {.kind = type_kind::variant,
            .children = nodes_in<T>,
            .signature = alternative_signature(static_cast<T const*>(nullptr))};
  } else if constexpr (kind == shape::structure) {
    return describe_struct<T>();
  } else if constexpr (kind == shape::unknown || kind == shape::enumeration) {
    return {};
  } else {
    return describe_container<T, kind>();
  }
}

template <class T>
void append_default_of(std::vector<std::byte>& out) {
  T const value{};
  std::size_t const before = out.size();
  out.resize(before + size_of_encoding(value));
  byte_writer{out.data() + before}.put(value);
}

template <class T>
constexpr type_node describe_nested() {
  type_node node = describe_type<T>();
  if constexpr (shape_of<T>() == shape::structure && !is_open_member<T>) {
    if constexpr (is_users_type<T> && requires { T{}; })
      node.append_default = &append_default_of<T>;
  }
  return node;
}

template <class T>
type_node const node_of<T>::value = describe_nested<T>();
template <class T>
type_node const root_node_of<T>::value = describe_type<T>();

/// Anything but a struct may occur within itself, and must then be the same node.
template <class T>
inline constexpr type_node const* root_of =
    &std::conditional_t<shape_of<T>() == shape::structure, root_node_of<T>, node_of<T>>::value;

/// The nodes that enclose one, from the innermost on.
struct node_path {
  type_node const* node;
  node_path const* outer;
};

inline void append_type(type_words& out, type_node const& node, node_path const* outer = nullptr) {
  std::uint64_t levels = 0;
  for (node_path const* each = outer; each != nullptr; each = each->outer, ++levels) {
    if (each->node == &node) return end_type(out, begin_type(out, type_kind::ancestor, 0, levels));
  }
  std::size_t const start = begin_type(out, node.kind, node.width, node.amount);
  node_path const path{&node, outer};
  for (auto const* child = node.children; child != nullptr && *child != nullptr; ++child)
    append_type(out, **child, &path);
  end_type(out, start);
}

/// For a call, a response or a state, which may get further members. Null is `any`.
inline void append_open_type(type_words& out, type_node const* node) {
  if (node == nullptr || !node->is_open)
    return append_type(out, node != nullptr ? *node : type_node{});
  std::size_t const start = begin_type(out, type_kind::open);
  if (node->kind == type_kind::time) {
    append_type(out, *node);
  } else {
    for (auto const* child = node->children; *child != nullptr; ++child) append_type(out, **child);
  }
  end_type(out, start);
}

}  // namespace synod::inline SYNOD_ABI::detail
