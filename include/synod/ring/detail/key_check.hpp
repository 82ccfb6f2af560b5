// SPDX-License-Identifier: BSL-1.0
// Rejects keys that would compile and get another owner than the caller expects.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/hash/detail/policy.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T>
concept byte_sized =
    sizeof(T) == 1 && !std::same_as<T, bool> && (std::integral<T> || std::same_as<T, std::byte>);

/// Such as `vector<uint8_t>`: either bytes, or a list of small numbers.
template <class Key>
concept ambiguous_key = !hashable_key<Key> && !has_key_hook<Key> && requires(Key const& key) {
  requires byte_sized<std::remove_cvref_t<decltype(*std::begin(key))>>;
};

/// What the functions of a placement accept, so that `key_check` can explain an ambiguous key.
template <class Key>
concept key_like = hashable_key<Key> || ambiguous_key<Key>;

template <class Key>
concept hashed_as_integer = integer_key<Key> || requires(Key const& key) {
  requires integer_key<std::remove_cvref_t<decltype(synod_key(key))>>;
};

template <class Key>
concept has_mistyped_key_hook =
    !has_key_hook<Key> &&
    (requires(Key& key) { synod_key(key); } || requires(Key* key) { synod_key(key); } ||
     requires(Key& key) { key.synod_key(); } || requires(Key& key) { key.synod_key(key); } ||
     requires(Key& key) { synod_key(static_cast<Key&&>(key)); });

/// Whether `Placement` reproduces a system whose keys are text.
template <class Placement>
inline constexpr bool has_text_keys = requires { requires Placement::hasher::has_text_keys; };

/// Every function that takes a key instantiates this itself, so that the backtrace is short. A
/// class is instantiated once, so the functions that it calls do not repeat the error. `Placement`
/// is void for a member of a key.
template <class Placement, class Key>
struct key_check {
  static constexpr bool is_bytes = ambiguous_key<Key> && !std::is_void_v<Placement>;
  static constexpr bool is_integer = hashed_as_integer<Key> && has_text_keys<Placement>;
  static constexpr bool is_mistyped = has_mistyped_key_hook<Key>;
  static_assert(!is_bytes,
                "ring: a container of bytes is ambiguous: pass std::as_bytes(std::span{key}) for "
                "the owner of the same text, or synod::hash_members(key) to keep its owner");
  static_assert(!is_integer,
                "ring: this layout hashes text: pass std::to_string(key), or keep the owner of an "
                "integer with owner_of(synod::hash_key<Ring::hasher>(key))");
  static_assert(!is_mistyped,
                "ring: write `synod_key(Key const&)` as a friend, or in the namespace of the key; "
                "to keep the owners, rename it");
};

}  // namespace synod::inline SYNOD_ABI::detail
