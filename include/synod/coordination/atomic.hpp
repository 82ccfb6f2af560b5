// SPDX-License-Identifier: BSL-1.0
// One command across locks, the store and queues.
// Its names are public; its path is not.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/coordination/fencing_token.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/coordination/store_calls.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Takes effect completely or not at all. Rejections: `stale_token`, `stale_receipt`, `conflict` if
/// a compare fails, and those of the store and the queue.
struct atomic {
  std::vector<fencing_token> holding{};
  std::vector<store_calls::compare> compares{};
  std::vector<receipt> acknowledge{};
  std::vector<store_calls::operation> writes{};
  std::vector<outgoing> produce{};
  std::chrono::milliseconds delay{0};  ///< before the new messages can be received
};
struct atomic_result {
  using synod_has_lists = void;
  std::int64_t revision = 0;             ///< of the store afterwards
  std::vector<std::uint64_t> offsets{};  ///< of the produced messages
};

/// For the `apply` of any machine with parts named `locks`, `store` and `queues`.
template <class Machine>
fallible<atomic_result> apply_atomic(Machine& parts, context const& in, atomic const& command) {
  if (command.holding.size() > parts.store->max_operations) return call_status::too_many_operations;
  for (fencing_token const& token : command.holding) {
    if (!parts.locks->is_current(token)) return call_status::stale_token;
  }
  queue_calls::settle const messages{command.acknowledge, command.produce,
                                     clamped_duration{command.delay}};
  if (auto const valid = parts.queues->validate(in, messages); !valid) return valid.status();
  store_calls::txn const change{command.compares, command.writes};
  auto const holds = parts.store->validate(in, change);
  if (!holds.done()) return holds.status();
  if (!*holds) return call_status::conflict;
  return atomic_result{parts.store.apply(in, change)->revision, *parts.queues.apply(in, messages)};
}

namespace detail {
/// Whether the command adds no more than it acknowledges.
bool frees_space(auto const& parts, atomic const& command) {
  std::uint64_t added = 0;
  for (store_calls::operation const& each : command.writes) {
    if (!std::holds_alternative<store_calls::erase>(each)) added += synod::encoded_size(each);
  }
  return parts.queues->allowed_when_full(queue_calls::settle{command.acknowledge, command.produce},
                                         added);
}
}  // namespace detail

}  // namespace synod::inline SYNOD_ABI::coordination
