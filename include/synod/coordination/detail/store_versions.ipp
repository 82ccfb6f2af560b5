// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/store_versions.hpp.
#pragma once

#include "synod/coordination/detail/store_versions.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY_INLINE key_value to_item(std::string_view key, record const& of, bool with_value) {
  return {std::string{key},   std::string{with_value ? of.value.view() : ""},
          of.create_revision, of.mod_revision,
          of.version,         of.lease};
}

SYNOD_LAZY_INLINE record const* versions::find(std::string_view key) const {
  auto const found = seek(live, key);
  return found != live.end() && found->first.view() == key ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE record const* versions::find(std::string_view key, store_position at) const {
  return rewind(key, find(key), at);
}

SYNOD_LAZY_INLINE coordination::watch_event versions::event_at(store_position at,
                                                               logged_change const& change,
                                                               bool with_previous) const {
  std::string_view const key = change.key.view();
  record const* const written = find(key, {at.revision, at.index + 1});
  coordination::watch_event event{
      to_item(key, written != nullptr ? *written : record{.mod_revision = at.revision})};
  if (with_previous && change.growth <= 0) {
    if (record const* old = find(key, {at.revision})) event.previous = to_item(key, *old);
  }
  return event;
}

SYNOD_LAZY_INLINE std::int64_t versions::count(key_range const& keys, store_position at) const {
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

SYNOD_LAZY_INLINE void versions::put(api::put const& request) {
  auto at = seek(live, request.key);
  if (at == live.end() || at->first.view() != request.key)
    at = live.insert(at, {shared_text{request.key}, {}});
  shared_text const key = at->first;
  record& current = live.value_at(at);
  record old = current;
  bool const is_new = old.version == 0;
  if (!request.ignore_value) current.value = shared_text{request.value};
  if (!request.ignore_lease) current.lease = request.lease.value_or(lease_id{});
  if (is_new) current.create_revision = next.revision;
  current.mod_revision = next.revision;
  ++current.version;
  move_lease(key, old.lease, current.lease);
  append({key, static_cast<std::int8_t>(is_new)}, std::move(old), undo);
}

SYNOD_LAZY_INLINE std::int64_t versions::erase(key_range const& keys) {
  constexpr std::size_t many = 1024;  // for which merging beats inserting
  auto const [first, last] = slice(live, keys);
  std::size_t const erased = live.distance(first, last);
  cow_map<undo_key, record> replaced;
  for (auto at = first; at != last; ++at) {
    move_lease(at->first, at->second.lease, {});
    append({at->first, -1}, at->second, erased < many ? undo : replaced);
  }
  if (!replaced.empty()) undo.merge(std::move(replaced));
  live.erase(first, last);
  return static_cast<std::int64_t>(erased);
}

SYNOD_LAZY_INLINE void versions::adopt(key_value const& item) {
  shared_text const key{item.key};
  live[key] = {shared_text{item.value}, item.create_revision, item.mod_revision, item.version,
               item.lease};
  move_lease(key, {}, item.lease);
}

SYNOD_LAZY_INLINE record const* versions::rewind(std::string_view key, record const* current,
                                                 store_position at) const {
  if (current != nullptr && current->mod_revision < at.revision) return current;
  auto const change = seek_undo(key, at);
  if (change == undo.end() || key_text(change->first) != key) return current;
  return change->second.version != 0 ? &change->second : nullptr;
}

SYNOD_LAZY_INLINE void versions::append(logged_change change, record old,
                                        cow_map<undo_key, record>& replaced) {
  constexpr std::size_t overhead = 160;  // in `undo` and `log`, whose pages are partly full
  logged_bytes += overhead + change.key.size() + old.value.size();
  replaced.insert({undo_key{change.key, next}, std::move(old)});
  log.insert({next, std::move(change)});
  ++next.index;
}

SYNOD_LAZY_INLINE void versions::move_lease(shared_text const& key, lease_id from, lease_id to) {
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

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
