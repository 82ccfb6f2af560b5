// SPDX-License-Identifier: BSL-1.0
// The types of transactions across shards. Users include shard/transaction.hpp.
// Its names are public; its path is not.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <source_location>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/fallible.hpp"

namespace synod::inline SYNOD_ABI {

/// Identifies one attempt of a transaction to `prepare`, `commit` and `abort`. A state machine may
/// store it, also as the key of a map.
struct transaction {
  std::uint64_t high = 0;
  std::uint64_t low = 0;

  friend constexpr auto operator<=>(transaction, transaction) = default;
};

/// If the call declares another key than `key`, the transaction ends as `wrong_shard`.
template <class Call>
struct keyed_call {
  std::string key;
  Call call;
};

namespace runtime::sharding {
template <class T>
struct acceptance {
  T response;
};
}  // namespace runtime::sharding

/// What a `prepare` with a response returns: `accept_with(response)`, or a status that rejects the
/// transaction. A bare response does not convert, because it may itself describe a failure.
template <class T>
class prepare_result {
 public:
  using synod_vote_type = T;

  template <std::convertible_to<T> Response>
  prepare_result(runtime::sharding::acceptance<Response> accepted)
      : vote_(T(std::move(accepted.response))) {}
  prepare_result(call_status why, std::source_location by = std::source_location::current())
      : vote_(why, by) {}

  fallible<T> vote() && { return std::move(vote_); }

 private:
  fallible<T> vote_;
};

/// Per shard. `set_limit` changes them, as "transactions.max_transactions" and so on.
struct transaction_limits {
  /// Transactions and calls that hold or await locks; separately, uncollected outcome records.
  std::uint32_t max_transactions = 16384;
  /// Calls, and separately locks, of one transaction.
  std::uint32_t max_operations = 4096;
  /// The sum of one transaction's responses.
  std::uint32_t max_result_bytes = 1 << 20;
  /// Copies of the state that are kept for backups and restores. A new one evicts the oldest.
  std::uint32_t max_images = 2;
  std::uint32_t max_image_bytes = 1 << 30;
  duration image_ttl = hours(1);
};

}  // namespace synod::inline SYNOD_ABI
