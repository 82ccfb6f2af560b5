// SPDX-License-Identifier: BSL-1.0
// Keys such as `vector<uint8_t>`: either bytes, or a list of small numbers.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/hash/policy.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T>
concept byte_sized =
    sizeof(T) == 1 && !std::same_as<T, bool> && (std::integral<T> || std::same_as<T, std::byte>);

template <class Key>
concept ambiguous_key = !hashable_key<Key> && !has_key_hook<Key> && requires(Key const& key) {
  requires byte_sized<std::remove_cvref_t<decltype(*std::begin(key))>>;
};

#define SYNOD_AMBIGUOUS_KEY                                           \
  [[deprecated(                                                       \
      "this key has another owner than the same bytes as text: pass " \
      "std::as_bytes(std::span{key}), or synod::hash_members(key) to keep its owner")]]

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
