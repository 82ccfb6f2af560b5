// SPDX-License-Identifier: BSL-1.0
// The locks that the store's requests need within a shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_versions.hpp"
#include "synod/runtime/shard/transactions/transaction_runner.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

namespace store_calls = coordination::store_calls;

/// A range, or a large number of keys, locks the whole shard.
class store_locks {
 public:
  template <class Request>
  static std::vector<lock_request> of(Request const& request) {
    store_locks needed;
    needed.add(request);
    return needed.requests();
  }

  void add(detail::mvcc::key_range const& keys, bool is_exclusive) {
    if (keys.end.empty() && locks_.size() < max_keys) {
      locks_[lock_key(keys.key)] |= is_exclusive;
    } else {
      locks_[std::nullopt] |= is_exclusive;
    }
  }
  std::vector<lock_request> requests() const {
    std::vector<lock_request> all;
    all.reserve(locks_.size());
    for (auto const& [key, is_exclusive] : locks_) all.push_back({key, is_exclusive});
    return all;
  }

 private:
  static constexpr std::size_t max_keys = 64;

  void add(coordination::store_calls::put const& request) { add({request.key}, true); }
  void add(coordination::store_calls::erase const& request) { add(request.keys, true); }
  void add(coordination::store_calls::range const& request) { add(request.keys, false); }
  void add(coordination::store_calls::read_txn const& call) { add(call.request); }
  void add(coordination::store_calls::txn const& request) {
    for (auto const& each : request.compares) {
      add(each.keys, false);
    }
    for (auto const* branch : {&request.then, &request.otherwise}) {
      for (auto const& each : *branch)
        std::visit([this](auto const& one) { this->add(one); }, each);
    }
  }
  void add(coordination::store_calls::changed_since const& request) {
    for (auto const& key : request.keys) add({key}, false);
  }
  void add(coordination::store_calls::watch const& request) {
    if (request.mode != coordination::store_calls::watch_mode::wait) add(request.keys, false);
  }
  void add(coordination::store_calls::status const&) { add(coordination::prefix(""), false); }
  void add(coordination::store_calls::lease_keys const&) { add(coordination::prefix(""), false); }
  // These concern only history, which no transaction changes.
  void add(coordination::store_calls::next_page const&) {}
  void add(coordination::store_calls::compact const&) {}

  std::map<std::optional<std::uint64_t>, bool> locks_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
