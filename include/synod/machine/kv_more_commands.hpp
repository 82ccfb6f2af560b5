// SPDX-License-Identifier: BSL-1.0
// Rarer commands of `kv`, described once. A header of their own: their codec is dear to compile.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/machine/detail/kv_commands.hpp"

namespace synod::inline SYNOD_ABI::machine {

/// Answers: ok; number: how many of the keys are there; value: a vector of the codec, of their
/// values, each an optional, in the order of the keys. Or value_too_large, where that vector is
/// longer than a value may be.
struct kv_get_all {
  static constexpr kv_verb verb = kv_verb::get_all;
  std::span<std::byte const> keys{};  ///< a `key_list`
};

/// Looks at every key. Answers: ok; number: how many match the pattern (glob.hpp); value: those, as
/// of `kv_get_all`, in an order that depends on them alone. Or value_too_large.
struct kv_find {
  static constexpr kv_verb verb = kv_verb::find;
  std::span<std::byte const> pattern{};
};

/// One page of the keys; a query only, which `apply` rejects. Examines up to `count` keys, at least
/// one and at most `kv::max_scan_count`. Response: ok; value: those that match, as for `kv_find`;
/// number: the next cursor, which is 0 after the last page. A key that exists throughout an
/// iteration is returned exactly once. Cursors are valid on every replica and never expire.
struct kv_scan {
  static constexpr kv_verb verb = kv_verb::scan;
  std::uint64_t cursor = 0;
  std::uint32_t count = 10;
  std::span<std::byte const> pattern{};  ///< `*` matches every key
};

/// Sets all of several keys, without lifetimes, or none. Of a key that is named twice, the last
/// value counts. Answers: ok; key_too_large, value_too_large, full.
struct kv_set_all {
  static constexpr kv_verb verb = kv_verb::set_all;
  std::span<std::byte const> entries{};  ///< a `key_list` of keys, each followed by its value
};
/// The same if none of them is there. Answers: also unmet.
struct kv_set_all_new {
  static constexpr kv_verb verb = kv_verb::set_all_new;
  std::span<std::byte const> entries{};
};

/// Removes a key. Answers: ok, with the value that it had; absent.
struct kv_take {
  static constexpr kv_verb verb = kv_verb::take;
  std::span<std::byte const> key{};
};

/// Adds to the end of a value; a key that is absent counts as empty, a lifetime stays. Answers: ok
/// (number: the length of the value), key_too_large, value_too_large, full.
struct kv_append {
  static constexpr kv_verb verb = kv_verb::append;
  std::span<std::byte const> key{};
  std::span<std::byte const> value{};
};

/// Removes every key. Answer: ok; number: how many there were.
struct kv_clear {
  static constexpr kv_verb verb = kv_verb::clear;
};

}  // namespace synod::inline SYNOD_ABI::machine

BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_get_all, keys);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_find, pattern);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_scan, cursor, count, pattern);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_set_all, entries);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_set_all_new, entries);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_take, key);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_append, key, value);
BOOST_HANA_ADAPT_STRUCT(synod::machine::kv_clear);

#include "synod/base/detail/restore_macros.inc"
