// SPDX-License-Identifier: BSL-1.0
// How an electorate stores, finds and names the keys of its voters.
#pragma once

#include <concepts>
#include <cstdint>
#include <sstream>
#include <string>
#include <string_view>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/named_error.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/quorum/detail/unique_list.hpp"
#include "synod/quorum/detail/voter_name.hpp"
#include "synod/quorum/named_tally.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A pointer to characters, or an array of them.
template <class T>
concept c_string = char_array<T> || !compares_by_value<T>;

/// A null pointer is empty text.
template <text_key Text>
constexpr std::string_view text_or_empty(Text const& text) noexcept {
  if constexpr (std::is_pointer_v<Text>) {
    if (text == nullptr) return {};
  }
  return text_of_key(text);
}

template <class Key>
using voter_key_list = unique_list<Key, std::totally_ordered<Key>>;

/// The index of the key that `given` denotes, or `absent`. Text is not copied, and a number that
/// the key's type cannot hold is absent rather than truncated. Returns void for an unrelated type.
template <class Key, class Given>
auto find_voter_key(voter_key_list<Key> const& keys, Given const& given) {
  if constexpr (std::same_as<Given, Key>) {
    return keys.find(given);
  } else if constexpr (std::same_as<Key, std::string_view> && text_key<Given>) {
    return keys.find(text_or_empty(given));
  } else if constexpr (std::same_as<Key, std::string_view> &&
                       std::convertible_to<Given const&, std::string>) {
    std::string const text = given;
    return keys.find(text);
  } else if constexpr (std::is_arithmetic_v<Key> && std::is_arithmetic_v<Given>) {
    return holds_exactly<Key>(given) ? keys.find(static_cast<Key>(given)) : keys.absent;
  } else if constexpr (std::same_as<Key, node_id> && std::integral<Given>) {
    return holds_exactly<std::uint64_t>(given) ? keys.find(as_voter<Key>(given)) : keys.absent;
  } else if constexpr (converts_loosely<Given, Key>) {
    return keys.find(Key(given, length_of_text(given)));
  } else if constexpr (std::convertible_to<Given const&, Key>) {
    return keys.find(static_cast<Key>(given));
  }
}

/// The key as `<<` prints it, or bytes in hexadecimal. Empty if it is neither.
template <class Key>
error_name voter_key_name(Key const& key) {
  if constexpr (sized_text<Key> || std::integral<Key>) {
    return voter_name(key);
  } else if constexpr (requires(std::ostream& out) { out << key; }) {
    std::ostringstream out;
    out << key;
    return voter_name(out.str());
  } else if constexpr (std::is_enum_v<Key>) {
    return voter_name(static_cast<std::underlying_type_t<Key>>(key));
  } else if constexpr (byte_sequence<Key>) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (auto const byte : key) {
      text += digits[static_cast<unsigned char>(byte) / 16U];
      text += digits[static_cast<unsigned char>(byte) % 16U];
    }
    return voter_name(text);
  } else {
    return {};
  }
}

/// A node of a typed ring as a voter. The ring keeps the node, which need not be copyable.
template <class Node, class Name>
struct ring_voter {
  Name name;
  Node const* node;
};

/// What users see of a stored voter.
template <class Voter>
Voter const& visible_voter(Voter const& voter) noexcept {
  return voter;
}
template <class Node, class Name>
Node const& visible_voter(ring_voter<Node, Name> const& voter) noexcept {
  return *voter.node;
}

template <class Voter>
inline constexpr bool is_ring_voter = false;
template <class Node, class Name>
inline constexpr bool is_ring_voter<ring_voter<Node, Name>> = true;

template <class Voter, class Given>
inline constexpr bool is_ring_node_of = false;
template <class Node, class Name>
inline constexpr bool is_ring_node_of<ring_voter<Node, Name>, Node> = true;

}  // namespace synod::inline SYNOD_ABI::detail
