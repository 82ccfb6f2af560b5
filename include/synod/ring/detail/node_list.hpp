// SPDX-License-Identifier: BSL-1.0
// Nodes as they are given: whether they are what a placement takes, and their order by name.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/named_error.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/node.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr error ring_out_of_memory{errc::exhausted, "ring: out of memory", 0};

constexpr error_name printable_name(std::string_view name) noexcept {
  return {name.data(), name.size()};
}
constexpr error_name printable_name(node_id name) noexcept { return error_name{name.value}; }

/// An error about `nodes[index]`, with that place and name.
constexpr named_error node_error(errc code, char const* what, auto const& nodes,
                                 std::size_t index) noexcept {
  return {{code, what, index}, printable_name(nodes[index].name)};
}
constexpr named_error unknown_node(auto name, std::size_t place = 0) noexcept {
  return {{errc::unknown, "ring: no node of that name", place}, printable_name(name)};
}
constexpr named_error last_node(auto name, std::size_t place = 0) noexcept {
  return {{errc::empty, "ring: no nodes would be left; pass allow_empty", place},
          printable_name(name)};
}
/// The same error with an index in another list.
constexpr named_error at_place(named_error wrong, std::uint64_t place) noexcept {
  wrong.place = place;
  return wrong;
}
/// The same error with an index that does not count the first `skipped` nodes.
constexpr named_error after_first(named_error const& wrong, std::size_t skipped) noexcept {
  return at_place(wrong, wrong.place < skipped ? 0 : wrong.place - skipped);
}

/// The error of changing one node. A sum may exceed its limit elsewhere, but this is the cause.
constexpr named_error caused_by(error const& wrong, auto name) noexcept {
  if (wrong.code == errc::exhausted) return wrong;
  return {{wrong.code, wrong.what, 0}, printable_name(name)};
}

template <class Given, class Argument>
concept predicate_of =
    requires(Given& test, Argument argument) { static_cast<bool>(test(argument)); };

/// A parameter for a name or a zone. Unlike `std::string_view`, it never reads beyond the end of an
/// array of characters.
class given_text {
 public:
  constexpr given_text() = default;
  constexpr given_text(text_key auto const& text) noexcept : text_(text_of_key(text)) {}
  constexpr operator std::string_view() const noexcept { return text_; }

 private:
  std::string_view text_;
};
template <class Name>
using given_name = std::conditional_t<std::same_as<Name, node_id>, node_id, given_text>;

/// The parameter that `{7, 8}` initializes: two numbered nodes, or one with a weight?
template <class Name>
struct two_integers {
  two_integers(integer_key auto, integer_key auto)
    requires std::same_as<Name, node_id>;
};
#define SYNOD_TWO_INTEGERS                                                                  \
  SYNOD_DELETED(                                                                            \
      "two integers are ambiguous: write with({synod::node_id{7}, 8}) to keep node 7 with " \
      "weight 8, or with(std::array{7, 8}) for two nodes")

/// Whether the types show that `Out` has fewer elements than `In`.
template <class Out, class In>
concept shorter_than = requires(Out& out, In& in) {
  requires decltype(std::span{in})::extent != std::dynamic_extent;
  requires decltype(std::span{out})::extent < decltype(std::span{in})::extent;
};
#define SYNOD_OUTPUT_TOO_SMALL SYNOD_DELETED("the output needs one element for each key or hash")

#define SYNOD_STORE_THE_RING \
  SYNOD_DELETED("the result refers to a temporary: store the ring in a variable first")

template <class Given, class Name>
concept number_for = integer_key<Given> && std::same_as<Name, node_id>;
/// What `as_name` converts better than the language does.
template <class Given, class Name>
concept raw_name =
    number_for<Given, Name> || (std::is_array_v<Given> && std::convertible_to<Given const&, Name>);
template <class Given, class Name>
concept name_for =
    number_for<Given, Name> || (text_key<Given> && std::same_as<Name, std::string_view>);

template <class Name, class Given>
  requires number_for<Given, Name> || requires(Given const& given) { Name{given}; }
constexpr Name as_name(Given const& given) noexcept {
  if constexpr (number_for<Given, Name>) {
    return {static_cast<std::uint64_t>(given)};
  } else if constexpr (std::is_array_v<Given>) {
    return text_of_key(given);
  } else {
    return Name{given};
  }
}

/// A node, of either kind, or a name alone, as placements keep nodes. Refers to the texts.
template <class Name, class Given>
  requires(std::convertible_to<Given const&, Name> || number_for<Given, Name> ||
           std::convertible_to<Given const&, basic_ring_node<Name>>)
constexpr basic_ring_node<Name> kept_node(Given const& given) noexcept {
  if constexpr (number_for<Given, Name> || std::is_array_v<Given>) {
    return {as_name<Name>(given)};
  } else if constexpr (std::convertible_to<Given const&, Name>) {
    return {given};
  } else {
    return given;
  }
}

/// Nodes of either kind, or names alone, in any container or array but the span that placements
/// take. Not made while they are read: what is kept refers to them.
template <class List, class Name>
concept node_list =
    !std::same_as<std::remove_cvref_t<List>, std::span<basic_ring_node<Name> const>> &&
    requires(List const& list) {
      std::size(list);
      kept_node<Name>(*std::begin(list));
      requires std::is_lvalue_reference_v<decltype(*std::begin(list))>;
    };
/// Names in any range, which may make them while it is read.
template <class Names, class Name>
concept name_list = !std::convertible_to<Names const&, Name> &&
                    requires(Names const& names) { as_name<Name>(*std::begin(names)); };
template <class List>
using listed_type = std::remove_cvref_t<decltype(*std::begin(std::declval<List const&>()))>;

/// Characters of all names and zones together: 4 GiB.
inline constexpr std::uint64_t max_ring_characters = std::uint64_t{1} << 32;

/// What is wrong with the nodes one by one, with the index of the first that is: none (`empty`), no
/// name or a weight that is not finite and above zero (`bad_input`), more than `max_ring_nodes` or
/// 4 GiB of names and zones (`too_large`). Counts the characters of names and zones.
template <class Name>
constexpr named_error check_nodes(std::span<basic_ring_node<Name> const> given,
                                  std::uint64_t& characters) noexcept {
  if (given.empty()) return error{errc::empty, "ring: no nodes", 0};
  if (given.size() > max_ring_nodes) {
    return node_error(errc::too_large, "ring: more than 2^24 nodes", given, max_ring_nodes);
  }
  characters = 0;
  for (std::size_t i = 0; i < given.size(); ++i) {
    if constexpr (std::is_same_v<Name, std::string_view>) {
      if (given[i].name.empty()) return error{errc::bad_input, "ring: a node without a name", i};
      characters += given[i].name.size();
    }
    if (!is_valid_weight(given[i].weight)) {
      return node_error(errc::bad_input, "ring: weights must be finite and positive", given, i);
    }
    characters += given[i].zone.size();
    if (characters > max_ring_characters)
      return node_error(errc::too_large, "ring: over 4 GiB of names", given, i);
  }
  return {};
}

/// Adds the points of all these nodes to `points`; where that is more than a ring holds,
/// `too_large`.
template <class Node>
constexpr named_error count_points(std::span<Node const> nodes, std::uint64_t& points,
                                   ring_options const& options = {}) noexcept {
  if (options.points_per_node == 0)
    return error{errc::bad_option, "ring: points_per_node is zero", 0};
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    points += points_for(nodes[i].weight, options);
    if (points > max_ring_points)
      return node_error(errc::too_large, "ring: more than 2^31 points", nodes, i);
  }
  return {};
}

/// Writes the indices of the nodes in order of their names; equal names in order of the list. Not
/// inlined: where g++ 12 sees that `order` has less than 16 elements, it warns of std::sort.
template <class Name>
SYNOD_NOINLINE constexpr void order_by_name(std::span<basic_ring_node<Name> const> given,
                                            std::uint32_t* order) noexcept {
  for (std::uint32_t i = 0; i < given.size(); ++i) order[i] = i;
  std::sort(order, order + given.size(), [&](std::uint32_t a, std::uint32_t b) {
    return given[a].name != given[b].name ? given[a].name < given[b].name : a < b;
  });
}

/// The earliest node in the list whose name stands before it, as a `duplicate`.
template <class Name>
constexpr named_error find_duplicate(std::span<basic_ring_node<Name> const> given,
                                     std::uint32_t const* order) noexcept {
  std::size_t first = given.size();
  for (std::size_t i = 1; i < given.size(); ++i) {
    if (given[order[i - 1]].name == given[order[i]].name) {
      first = std::min<std::size_t>(first, order[i]);
    }
  }
  if (first == given.size()) return {};
  return node_error(errc::duplicate, "ring: duplicate node name", given, first);
}

}  // namespace synod::inline SYNOD_ABI::detail
