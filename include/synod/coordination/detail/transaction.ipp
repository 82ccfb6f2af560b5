// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/transaction.hpp.
#pragma once

#include "synod/coordination/transaction.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE std::optional<std::string> transaction::get(std::string const& key) {
  if (auto const own = puts_.find(key); own != puts_.end()) return own->second.value;
  if (is_erased(key)) return std::nullopt;
  store_result const* const found = read({key}, 0);
  if (found == nullptr || found->items.empty()) return std::nullopt;
  return found->items.front().value;
}

SYNOD_INLINE std::vector<key_value> transaction::scan(key_range keys, std::size_t limit) {
  std::vector<key_value> all;
  // Own deletions may hide what was read; the batch doubles until enough is left.
  for (auto batch = static_cast<std::int64_t>(limit); limit == 0 || all.size() < limit;
       batch *= 2) {
    store_result const* const found = read(keys, batch);
    if (found == nullptr) return {};
    key_range const covered{keys.key, found->more ? found->items.back().key + '\0' : keys.end};
    overlay(covered, found->items, all);
    if (!found->more) break;
    keys.key = covered.end;
  }
  if (limit != 0 && all.size() > limit) all.resize(limit);
  return all;
}

SYNOD_INLINE void transaction::put(std::string const& key, std::string value, lease_id attach_to) {
  puts_[key] = {key, std::move(value), attach_to};
}

SYNOD_INLINE void transaction::erase(std::string key) { erase_range({std::move(key)}); }

SYNOD_INLINE void transaction::erase_range(key_range keys) {
  for (auto own = puts_.lower_bound(keys.key); own != puts_.end() && keys.contains(own->first);)
    own = puts_.erase(own);
  erased_.push_back(std::move(keys));
}

SYNOD_INLINE void transaction::rollback() noexcept {
  puts_.clear();
  erased_.clear();
}

SYNOD_INLINE std::vector<store_calls::operation> transaction::writes() const {
  std::vector<store_calls::operation> all;
  for (key_range rest : erased_) {
    if (rest.end.empty() && puts_.contains(rest.key)) continue;
    for (auto own = puts_.lower_bound(rest.key); own != puts_.end() && rest.contains(own->first);
         ++own) {
      if (rest.key != own->first) all.emplace_back(store_calls::erase{{rest.key, own->first}});
      rest.key = own->first + '\0';
    }
    all.emplace_back(store_calls::erase{std::move(rest)});
  }
  for (auto const& own : puts_) all.emplace_back(own.second);
  return all;
}

SYNOD_LAZY_INLINE store_result const* transaction::read(key_range const& keys, std::int64_t limit) {
  store_result const* const found = is_valid_ ? source_(keys, limit) : nullptr;
  is_valid_ = found != nullptr;
#if defined(__cpp_exceptions)
  if (!is_valid_) throw interrupted{};
#endif
  return found;
}

SYNOD_LAZY_INLINE bool transaction::is_erased(std::string const& key) const {
  return std::any_of(erased_.begin(), erased_.end(),
                     [&](key_range const& each) { return each.contains(key); });
}

SYNOD_LAZY_INLINE void transaction::overlay(key_range const& keys,
                                            std::vector<key_value> const& stored,
                                            std::vector<key_value>& out) const {
  auto own = puts_.lower_bound(keys.key);
  auto const add_own = [&] {
    out.push_back({.key = own->first, .value = own->second.value, .lease = *own->second.lease});
    ++own;
  };
  for (key_value const& each : stored) {
    while (own != puts_.end() && own->first < each.key) add_own();
    if (!puts_.contains(each.key) && !is_erased(each.key)) out.push_back(each);
  }
  while (own != puts_.end() && keys.contains(own->first)) add_own();
}

}  // namespace synod::inline SYNOD_ABI::coordination
