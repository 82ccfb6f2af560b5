// SPDX-License-Identifier: BSL-1.0
// Describes a reflected type as constant data, so that the code which compares types is no
// template.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/reflect/detail/type_view.hpp"
#include "synod/reflect/open_struct.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct type_node {
  type_kind kind = type_kind::any;
  std::uint8_t width = 0;
  std::uint64_t amount = 0;
  type_node const* const* children = nullptr;  ///< null, or a list that ends with null
  char const* const* names = nullptr;          ///< of a described struct's members
  bool is_open = false;
};

/// `value` is defined later, so that a type can contain itself.
template <class T>
struct node_of {
  static type_node const value;
};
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
    return {type_kind::enumeration, sizeof(T), number_of(last_value(T{}))};
  } else if constexpr (kind == shape::pair || kind == shape::variant) {
    return {kind == shape::pair ? type_kind::record : type_kind::variant, 0, 0, nodes_in<T>};
  } else if constexpr (kind == shape::structure) {
    return describe_struct<T>();
  } else if constexpr (kind == shape::unknown || kind == shape::enumeration) {
    return {};
  } else {
    return describe_container<T, kind>();
  }
}

template <class T>
type_node const node_of<T>::value = describe_type<T>();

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

#include "synod/base/detail/restore_macros.inc"
