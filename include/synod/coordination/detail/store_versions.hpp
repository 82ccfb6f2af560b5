// SPDX-License-Identifier: BSL-1.0
// The store's data: current keys, and an undo log from which earlier states are read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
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

SYNOD_LAZY key_value to_item(std::string_view key, record const& of, bool with_value = true);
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

  SYNOD_LAZY record const* find(std::string_view key) const;
  SYNOD_LAZY record const* find(std::string_view key, store_position at) const;
  /// The first change of `key` from `at` on, or else the first of the following key.
  template <class Self = versions>  // see `scan`
  auto seek_undo(std::string_view key, store_position at) const {
    Self const& self = *this;
    return self.undo.partition_point([&](undo_key const& each) {
      int const order = each.first.view().compare(key);
      return order < 0 || (order == 0 && each.second < at);
    });
  }

  /// The event for an entry of `log`. `previous` is from the revision before, even if the key
  /// changed twice in this one.
  SYNOD_LAZY coordination::watch_event event_at(store_position at, logged_change const& change,
                                                bool with_previous) const;

  /// Calls `visit(key, record)` in key order until it returns false.
  template <class Visit, class Self = versions>
  void scan(key_range const& keys, store_position at, bool descending, Visit const& visit) const {
    Self const& self = *this;  // a dependent type, so that only callers compile the searches
    auto const now = slice(self.live, keys);
    auto const past =
        at < next ? slice(self.undo, keys) : std::pair{self.undo.end(), self.undo.end()};
    auto const reversed = [](auto both) {
      return std::pair{std::make_reverse_iterator(both.second),
                       std::make_reverse_iterator(both.first)};
    };
    if (descending) return merge<true>(reversed(now), reversed(past), at, visit);
    merge<false>(now, past, at, visit);
  }
  SYNOD_LAZY std::int64_t count(key_range const& keys, store_position at) const;

  SYNOD_LAZY void put(coordination::store_calls::put const& request);
  SYNOD_LAZY std::int64_t erase(key_range const& keys);
  /// Adds a missing key from another store, without history.
  SYNOD_LAZY void adopt(key_value const& item);

  /// Reads all members, and shares each key between the maps as commands do. Otherwise a node would
  /// need more memory after a restart than before.
  template <class Reader, class Self = versions>
  bool synod_decode(Reader& from) {
    Self& self = *this;
    auto& [position, keys, changes, replaced, attached, sizes, bytes] = self;
    auto const share = [&self](shared_text& key) {
      auto const found = seek(self.live, key.view());
      if (found != self.live.end() && found->first == key) key = found->first;
    };
    shared_text previous;
    auto const share_with_log = [&self, &previous](auto& each) {
      auto const change = self.log.find(each.first.second);
      if (change == self.log.end() || change->second.key != each.first.first) return;
      if (previous != change->second.key) previous = change->second.key;
      each.first.first = self.log.value_at(change).key = previous;
    };
    return from.get(position) && from.get(keys) &&
           from.get_each(changes, [&](auto& each) { share(each.second.key); }) &&
           from.get_each(replaced, share_with_log) &&
           from.get_each(attached, [&](auto& each) { share(each.first.second); }) &&
           from.get(sizes) && from.get(bytes);
  }

 private:
  SYNOD_LAZY record const* rewind(std::string_view key, record const* current,
                                  store_position at) const;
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
  SYNOD_LAZY void append(logged_change change, record old, cow_map<undo_key, record>& replaced);
  SYNOD_LAZY void move_lease(shared_text const& key, lease_id from, lease_id to);
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_versions.ipp"
#endif
