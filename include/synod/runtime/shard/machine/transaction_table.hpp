// SPDX-License-Identifier: BSL-1.0
// What a data shard stores of its transactions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

struct open_transaction {
  std::uint64_t ticket = 0;
  std::uint64_t last_active = 0;  ///< a value of `transaction_table::sequence`
  std::vector<lock_request> locks{};
  std::vector<shard_operation> prepared{};
  /// Set by the prepare step. From then on only the decider can end the transaction.
  std::optional<decider_ref> decider{};
  bool is_in_doubt = false;
};
/// A commit that some of the `writers` may not have learned yet.
struct outcome_record {
  std::uint64_t last_active = 0;
  std::vector<group_id> writers{};
};
struct transaction_table {
  std::uint64_t sequence = 0;
  /// Grows when an unknown transaction is resolved, which fences its late prepare for good.
  std::uint64_t epoch = 0;
  std::map<transaction, open_transaction> open{};
  std::map<transaction, outcome_record> outcomes{};
  /// The latest aborts that overtook their prepare. Only liveness depends on them.
  std::vector<transaction> early_aborts{};
  /// Expiry may change any key, so it queues like a lock. 0 if it is not waiting.
  std::uint64_t expiry_ticket = 0;

  /// For the locks of a partial backup; see `passing`. Returns the ticket of the latest other
  /// transaction before `ticket` that writes, or 0. Empty for other locks.
  std::optional<std::uint64_t> blocker_of_backup(std::span<lock_request const> locks,
                                                 std::uint64_t ticket, bool only_in_doubt) const {
    if (locks.size() < 2 || locks.front() != lock_request{}) return std::nullopt;
    bool passes_any = false;
    std::uint64_t latest = 0;
    for (auto const& [id, other] : open) {
      if (other.decider && std::ranges::count(locks, passing(id)) != 0) {
        passes_any = true;
      } else if (other.ticket < ticket && (other.is_in_doubt || !only_in_doubt) &&
                 std::ranges::any_of(other.locks, &lock_request::is_exclusive)) {
        latest = std::max(latest, other.ticket);
      }
    }
    return passes_any ? std::optional{latest} : std::nullopt;
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
