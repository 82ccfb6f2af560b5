// SPDX-License-Identifier: BSL-1.0
// The requests that wait to be sent, other than those of an order.
#pragma once

#include <cstddef>
#include <initializer_list>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/byte_queue.hpp"
#include "synod/runtime/calls/outstanding/slot_table.hpp"

namespace synod::inline SYNOD_ABI::runtime::outstanding {

/// Invariant: a slot is in at most one queue, and in none while it is in flight or free.
struct send_queues {
  // Never sent, and still without a slot.
  byte_queue<outstanding_call> commands;
  byte_queue<outstanding_call> queries;

  array_queue<std::size_t> entries;          ///< in their form for the log
  array_queue<std::size_t> without_session;  ///< theirs has ended, and they are in no log
  array_queue<std::size_t> renewals;
  array_queue<std::size_t> retried_queries;
  array_queue<std::size_t> stale_queries;  ///< never sent

  /// Renewals do not count.
  bool has_commands() const noexcept {
    return !commands.empty() || !entries.empty() || !without_session.empty();
  }
  bool has_queries() const noexcept {
    return !queries.empty() || !retried_queries.empty() || !stale_queries.empty();
  }

  void remove_ending(slot_table const& slots) {
    for (auto* const queue :
         {&entries, &without_session, &renewals, &retried_queries, &stale_queries}) {
      std::size_t kept = 0;
      for (std::size_t i = 0; i < queue->size(); ++i) {
        if (!slots[(*queue)[i]].is_ending) (*queue)[kept++] = (*queue)[i];
      }
      queue->truncate(kept);
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::outstanding
