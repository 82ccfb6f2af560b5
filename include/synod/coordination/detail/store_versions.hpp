// SPDX-License-Identifier: BSL-1.0
// The store's data: current keys, and an undo log from which earlier states are read.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/shared_text.hpp"
#include "synod/coordination/store_calls.hpp"
#include "synod/machine/cow_map.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

namespace api = coordination::store_calls;
using coordination::key_range;
using coordination::key_value;
using coordination::store_position;
using coordination::store_result;

struct record {
  shared_text value{};
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0;  // 0: the key does not exist
  lease_id lease{};
};
struct logged_change {
  shared_text key{};
  std::int8_t growth = 0;  // of the number of keys: 1 created, 0 updated, -1 deleted
};

inline key_value to_item(std::string_view key, record const& of, bool with_value = true) {
  return {std::string{key},   std::string{with_value ? of.value.view() : ""},
          of.create_revision, of.mod_revision,
          of.version,         of.lease};
}
/// The encoded size of a `key_value` without its key and value.
inline constexpr std::size_t item_overhead = 40;

using undo_key = std::pair<shared_text, store_position>;
inline std::string_view key_text(shared_text const& key) noexcept { return key.view(); }
inline std::string_view key_text(undo_key const& key) noexcept { return key.first.view(); }

template <class Map>
auto seek(Map const& map, std::string_view key) {
  return map.partition_point([&](auto const& each) { return key_text(each) < key; });
}
template <class Map>
auto slice(Map const& map, key_range const& keys) {
  auto const is_inside = [&](auto const& each) { return keys.ends_after(key_text(each)); };
  auto const first = seek(map, keys.key);
  auto last = first;
  for (int i = 0; i < 2; ++i, ++last) {  // a single key needs no second search
    if (last == map.end() || !is_inside(last->first)) return std::pair{first, last};
  }
  return std::pair{first, map.partition_point(is_inside)};
}
template <class Map>
std::size_t count_in(Map const& map, key_range const& keys) {
  auto const [first, last] = slice(map, keys);
  return map.distance(first, last);
}

/// A read "at" a position sees exactly the changes before it.
struct versions {
  store_position next{2, 0};  // of the next change; an empty store has revision 1
  cow_map<shared_text, record> live{};
  cow_map<store_position, logged_change> log{};
  cow_map<undo_key, record> undo{};  // what each change in `log` replaced
  cow_map<std::pair<lease_id, shared_text>, bool> leased{};
  cow_map<lease_id, std::uint64_t> lease_sizes{};
  std::uint64_t logged_bytes = 0;  // ever added to the history

  /// Includes the changes of the command in progress.
  std::int64_t revision() const noexcept { return next.revision - (next.index == 0 ? 1 : 0); }

  record const* find(std::string_view key) const {
    auto const found = seek(live, key);
    return found != live.end() && found->first.view() == key ? &found->second : nullptr;
  }
  record const* find(std::string_view key, store_position at) const {
    return rewind(key, find(key), at);
  }
  /// The first change of `key` from `at` on, or else the first of the following key.
  auto seek_undo(std::string_view key, store_position at) const {
    return undo.partition_point([&](undo_key const& each) {
      int const order = each.first.view().compare(key);
      return order < 0 || (order == 0 && each.second < at);
    });
  }

  /// The event for an entry of `log`. `previous` is from the revision before, even if the key
  /// changed twice in this one.
  coordination::watch_event event_at(store_position at, logged_change const& change,
                                     bool with_previous) const {
    std::string_view const key = change.key.view();
    record const* const written = find(
        key, {at.revision, SYNOD_MUTANT(store_event_shows_last_write, at.index + 1, UINT32_MAX)});
    coordination::watch_event event{
        to_item(key, written != nullptr ? *written : record{.mod_revision = at.revision})};
    if (with_previous && change.growth <= 0) {
      if (record const* old = find(key, {at.revision})) event.previous = to_item(key, *old);
    }
    return event;
  }

  /// Calls `visit(key, record)` in key order until it returns false.
  template <class Visit>
  void scan(key_range const& keys, store_position at, bool descending, Visit const& visit) const {
    auto const now = slice(live, keys);
    auto const past = at < next ? slice(undo, keys) : std::pair{undo.end(), undo.end()};
    auto const reversed = [](auto both) {
      return std::pair{std::make_reverse_iterator(both.second),
                       std::make_reverse_iterator(both.first)};
    };
    if (descending) return merge<true>(reversed(now), reversed(past), at, visit);
    merge<false>(now, past, at, visit);
  }
  std::int64_t count(key_range const& keys, store_position at) const {
    auto sum = static_cast<std::int64_t>(count_in(live, keys));
    // Undo the later changes, unless they outnumber the keys.
    auto change = log.lower_bound(at);
    for (std::int64_t steps = sum; change != log.end() && steps != 0; ++change, --steps) {
      if (keys.contains(change->second.key.view())) sum -= change->second.growth;
    }
    if (change == log.end()) return sum;
    sum = 0;
    scan(keys, at, false, [&](std::string_view, record const&) { return ++sum, true; });
    return sum;
  }

  void put(api::put const& request) {
    auto at = seek(live, request.key);
    if (at == live.end() || at->first.view() != request.key)
      at = live.insert(at, {shared_text{request.key}, {}});
    shared_text const key = at->first;
    record& current = live.value_at(at);
    record old = current;
    bool const is_new = old.version == 0;
    if (!request.ignore_value) current.value = shared_text{request.value};
    if (!request.ignore_lease)
      current.lease =
          request.lease.value_or(SYNOD_MUTANT(store_put_keeps_lease, lease_id{}, old.lease));
    if (SYNOD_MUTANT(store_put_recreates, is_new, true)) current.create_revision = next.revision;
    current.mod_revision = next.revision;
    ++current.version;
    move_lease(key, old.lease, current.lease);
    append({key, static_cast<std::int8_t>(is_new)}, std::move(old));
  }
  std::int64_t erase(key_range const& keys) {
    std::int64_t erased = 0;
    for (auto at = seek(live, keys.key); at != live.end() && keys.ends_after(at->first.view());
         ++erased) {
      move_lease(at->first, at->second.lease, {});
      append({at->first, -1}, at->second);
      at = live.erase(at);
    }
    return erased;
  }
  /// Adds a missing key from another store, without history.
  void adopt(key_value const& item) {
    shared_text const key{item.key};
    live[key] = {shared_text{item.value}, item.create_revision, item.mod_revision, item.version,
                 item.lease};
    move_lease(key, {}, item.lease);
  }

 private:
  record const* rewind(std::string_view key, record const* current, store_position at) const {
    if (current != nullptr && current->mod_revision < at.revision) return current;
    auto const change = seek_undo(key, at);
    if (change == undo.end() || key_text(change->first) != key) return current;
    return change->second.version != 0 ? &change->second : nullptr;
  }
  template <bool Descending>
  void merge(auto now, auto past, store_position at, auto const& visit) const {
    // Keys are never empty, so the empty view marks an exhausted side.
    auto const front = [](auto const& side) {
      return side.first != side.second ? key_text(side.first->first) : std::string_view{};
    };
    for (;;) {
      std::string_view const present = front(now), changed = front(past);
      if (present.empty() && changed.empty()) return;
      bool const is_live =
          changed.empty() ||
          (!present.empty() && (Descending ? present >= changed : present <= changed));
      std::string_view const key = is_live ? present : changed;
      record const* found = is_live ? &(now.first++)->second : nullptr;
      if (key == changed) {
        found = rewind(key, found, at);
        ++past.first;
        if (front(past) == key)
          past.first = decltype(past.first){seek_undo(key, {Descending ? 0 : INT64_MAX})};
      }
      if (found != nullptr && !visit(key, *found)) return;
    }
  }
  void append(logged_change change, record old) {
    constexpr std::size_t overhead = 160;  // in `undo` and `log`, whose pages are partly full
    logged_bytes += overhead + change.key.size() + old.value.size();
    undo.insert({undo_key{change.key, next}, std::move(old)});
    log.insert({next, std::move(change)});
    ++next.index;
  }
  void move_lease(shared_text const& key, lease_id from, lease_id to) {
    if (from == to) return;
    if (from != lease_id{}) {
      leased.erase({from, key});
      if (--lease_sizes[from] == 0) lease_sizes.erase(from);
    }
    if (to != lease_id{}) {
      leased[{to, key}] = true;
      ++lease_sizes[to];
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#include "synod/base/detail/restore_macros.inc"
