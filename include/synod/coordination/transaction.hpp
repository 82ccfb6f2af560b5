// SPDX-License-Identifier: BSL-1.0
// What the function passed to `store::transact` reads and writes through.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/coordination/store_calls.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Buffers writes, and overlays them on reads from a snapshot. For one thread.
///
/// A read that cannot be served leaves the function by an exception, which `transact` catches.
/// Without exceptions it returns nothing and `is_valid` becomes false; that run is discarded.
class transaction {
 public:
  /// Returns the first `limit` keys of a range (0: all) and `more`, or null if it cannot. The
  /// source is responsible for validating its reads at commit.
  using source = std::function<store_result const*(key_range const&, std::int64_t limit)>;
  /// Not a std::exception, so that the function's own handlers let it pass.
  struct interrupted {};

  explicit transaction(source reads) : source_(std::move(reads)) {}
  transaction(transaction const&) = delete;
  transaction& operator=(transaction const&) = delete;

  std::optional<std::string> get(std::string const& key) {
    if (auto const own = puts_.find(key); own != puts_.end()) return own->second.value;
    if (is_erased(key)) return std::nullopt;
    store_result const* const found = read({key}, 0);
    if (found == nullptr || found->items.empty()) return std::nullopt;
    return found->items.front().value;
  }
  /// In key order; a `limit` of 0 is none. Keys put by this transaction have revisions and version
  /// 0.
  std::vector<key_value> scan(key_range keys, std::size_t limit = 0) {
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

  void put(std::string const& key, std::string value, lease_id attach_to = {}) {
    puts_[key] = {key, std::move(value), attach_to};
  }
  void erase(std::string key) { erase_range({std::move(key)}); }
  void erase_range(key_range keys) {
    for (auto own = puts_.lower_bound(keys.key); own != puts_.end() && keys.contains(own->first);)
      own = puts_.erase(own);
    erased_.push_back(std::move(keys));
  }
  /// Discards the writes so far.
  void rollback() noexcept {
    puts_.clear();
    erased_.clear();
  }

  bool is_valid() const noexcept { return is_valid_; }
  /// The net effect. Deleted ranges are split around later puts, since a txn writes a key once.
  std::vector<store_calls::operation> writes() const {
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

 private:
  store_result const* read(key_range const& keys, std::int64_t limit) {
    store_result const* const found = is_valid_ ? source_(keys, limit) : nullptr;
    is_valid_ = found != nullptr;
#if defined(__cpp_exceptions)
    if (!is_valid_) throw interrupted{};
#endif
    return found;
  }
  bool is_erased(std::string const& key) const {
    return std::any_of(erased_.begin(), erased_.end(),
                       [&](key_range const& each) { return each.contains(key); });
  }
  void overlay(key_range const& keys, std::vector<key_value> const& stored,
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

  source source_;
  std::map<std::string, store_calls::put> puts_;
  std::vector<key_range> erased_;
  bool is_valid_ = true;
};

struct transact_options {
  std::uint32_t max_attempts = 200;  ///< then `conflict`
  std::size_t max_operations =
      100'000;  ///< distinct reads in one attempt; then `too_many_operations`
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
