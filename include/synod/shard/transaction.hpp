// SPDX-License-Identifier: BSL-1.0
// The vocabulary of transactions across shards.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI {

/// A participant of `sharded::transact`. The key selects the shard and the lock.
template <class Call>
[[nodiscard]] keyed_call<std::remove_cvref_t<Call>> on(runtime::sharding::key_view key,
                                                       Call&& call) {
  using runtime::sharding::key_report, runtime::sharding::key_source;
  static_assert(sizeof(runtime::sharding::key_report<std::remove_cvref_t<Call>,
                                                     runtime::sharding::key_source::argument>) !=
                0);
  return runtime::sharding::with_key(key, std::forward<Call>(call));
}
/// For a call that declares its key with a member `std::string_view shard_key() const`.
template <class Call>
[[nodiscard]] keyed_call<std::remove_cvref_t<Call>> on(Call&& call) {
  using runtime::sharding::key_report, runtime::sharding::key_source;
  static_assert(sizeof(runtime::sharding::key_report<std::remove_cvref_t<Call>,
                                                     runtime::sharding::key_source::call>) != 0);
  return runtime::sharding::with_own_key(std::forward<Call>(call));
}

/// Accepts the transaction. The caller of `transact` gets `response` if it commits.
template <class T>
runtime::sharding::acceptance<std::decay_t<T>> accept_with(T&& response) {
  return {std::forward<T>(response)};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
