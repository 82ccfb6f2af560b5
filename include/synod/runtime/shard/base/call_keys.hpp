// SPDX-License-Identifier: BSL-1.0
// The key that a caller gives for a call, and the keys that the call names itself.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

template <class Key>
concept text_key =
    std::convertible_to<Key const&, std::string_view> && !std::is_null_pointer_v<Key>;
/// Also what a caller may mistake for a key: numbers and containers.
template <class Key>
concept meant_as_key =
    text_key<Key> || !std::is_class_v<Key> || requires(Key const& key) { key.data() + key.size(); };

/// A parameter that takes text, and reads a character array no further than its end.
struct key_view {
  key_view() = default;
  key_view(char const* data, std::size_t size) : text(data, size) {}
  template <meant_as_key Key>
  key_view(Key const& key) {  // NOLINT(google-explicit-constructor)
    constexpr bool is_text = text_key<Key>;
    static_assert(is_text,
                  "sharded: a key is text. Pass std::to_string(number), or bytes as a "
                  "std::string_view");
    if constexpr (is_text && std::is_bounded_array_v<Key>) {
      text = {key, sizeof key};
      text = text.substr(0, text.find('\0'));
    } else if constexpr (is_text) {
      text = key;
    }
  }

  std::string_view text;
};

template <class Call>
concept declares_key = requires(Call const& call) {
  { call.shard_key() } -> std::convertible_to<std::string_view>;
};

/// The store's requests may name several keys, and so do not declare one.
template <class Call>
concept lists_keys =
    requires(Call const& call, void (*visit)(std::string_view)) { synod_visit_keys(call, visit); };
template <class Call>
concept has_keys = declares_key<Call> || lists_keys<Call>;

/// Calls `visit(std::string_view)` for each key that the call is known to touch.
template <class Call>
void visit_keys([[maybe_unused]] Call const& call, [[maybe_unused]] auto const& visit) {
  if constexpr (declares_key<Call>) {
    visit(key_view{call.shard_key()}.text);
  } else if constexpr (lists_keys<Call>) {
    synod_visit_keys(call, visit);
  }
}
bool all_keys(auto const& call, auto const& is_right) {
  bool all = true;
  sharding::visit_keys(call, [&](std::string_view key) { all = all && is_right(key); });
  return all;
}

/// Where an operation takes the key from.
enum class key_source : std::uint8_t { argument, call, either, nowhere };

template <class Call>
consteval detail::sharded_call_hook::id key_mistake(key_source source) {
  using hook = detail::sharded_call_hook;
  if (SYNOD_HAS_MEMBER(hook, Call, shard_key, declares_key<Call>)) return hook::shard_key;
  if (!declares_key<Call>) return source == key_source::call ? hook::bad_no_key : hook::none;
  if (source == key_source::argument) return hook::bad_second_key;
  return source == key_source::nowhere ? hook::bad_query_all : hook::none;
}

template <detail::sharded_call_hook::id Wrong, class... Calls>
struct call_report {
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::bad_unlisted),
                "the machine does not name this in its list of `calls`");
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::bad_participant),
                "transact: a command needs the members prepare, commit and abort, each taking "
                "(synod::transaction, Command const&)");
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::shard_key),
                "sharded: write `std::string_view shard_key() const`, which may also return a "
                "std::string");
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::bad_no_key),
                "sharded: this call declares no key. Give it `std::string_view shard_key() const`, "
                "or write call(key, c) or synod::on(key, c)");
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::bad_second_key),
                "sharded: this call declares its key, so give no other: write call(c), "
                "transact(c, ...) or synod::on(c)");
  static_assert(detail::is_not(Wrong, detail::sharded_call_hook::bad_query_all),
                "query_all: this query declares a key, which is in one shard: write call(q)");
};
template <class Call, key_source Source>
using key_report = call_report<sharding::key_mistake<Call>(Source), Call>;

/// Copies the key before it moves the call, into which the key may point.
template <class Call>
keyed_call<std::remove_cvref_t<Call>> with_key(key_view key, Call&& call) {
  return {std::string{key.text}, std::forward<Call>(call)};
}
template <class Call>
keyed_call<std::remove_cvref_t<Call>> with_own_key(Call&& call) {
  if constexpr (declares_key<std::remove_cvref_t<Call>>) {
    return sharding::with_key(std::as_const(call).shard_key(), std::forward<Call>(call));
  } else {  // the caller has reported it
    return sharding::with_key({}, std::forward<Call>(call));
  }
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
