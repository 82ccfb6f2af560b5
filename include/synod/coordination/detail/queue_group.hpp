// SPDX-License-Identifier: BSL-1.0
// The delivery state of a consumer group, and the receives that wait for or hold its messages.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Lease and request.
using receive_id = std::pair<std::uint64_t, std::uint64_t>;
/// Its wake keys are tickets.
inline constexpr wake_key queue_wake_space{"synod.queue"};

struct queue_receive {
  std::string topic{};
  std::string group{};
  std::uint64_t limit = 0;
  duration visibility_timeout{};
  std::uint64_t ticket = 0;
  std::vector<std::uint64_t> offsets{};  // assigned to it; empty while it waits
  std::uint64_t held = 0;                // how many of them are still in flight
};

struct queue_receives {
  cow_map<receive_id, queue_receive> open{};
  std::uint64_t last_ticket = 0;
  std::uint64_t held = 0;

  SYNOD_LAZY void release_one(receive_id id);
};

/// Decides which messages may be delivered. Each key has one active message, and only active
/// messages are ever `ready`, so a receive never sees a blocked one.
struct queue_backlog {
  cow_map<std::uint64_t, std::uint64_t> ready{};  // offset, and deliveries so far
  /// {key, 0} marks a key that has an active message. Its blocked offsets follow.
  cow_map<std::pair<std::string, std::uint64_t>, bool> by_key{};

  SYNOD_LAZY void add(std::string const& key, std::uint64_t offset);
  /// The message is blocked or active.
  SYNOD_LAZY void remove(std::string const& key, std::uint64_t offset);
};

/// An active message that is invisible until its deadline.
struct queue_hold {
  receive_id by{};  // zeros: delayed after a negative acknowledgement
  std::uint64_t deliveries = 0;
  instant deadline{};

  bool is_delay() const { return by == receive_id{}; }
};

/// Each stored message is ready, blocked, held, dead or done.
struct queue_group {
  queue_backlog backlog{};
  std::uint64_t dropped = 0;
  std::uint64_t missed = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t delayed = 0;
  cow_map<std::uint64_t, queue_hold> holds{};
  cow_map<std::pair<std::uint64_t, std::uint64_t>, bool> deadlines{};  // nanoseconds, then offset
  cow_map<std::uint64_t, std::uint64_t> dead{};                        // offset and deliveries
  cow_map<std::uint64_t, bool> done{};                                 // acknowledged, still stored
  cow_map<std::uint64_t, receive_id> waiters{};                        // by ticket

  SYNOD_LAZY queue_hold const* held_by(receive_id id, std::uint64_t offset) const;
  SYNOD_LAZY void hold(std::uint64_t offset, queue_hold const& how);
  SYNOD_LAZY bool is_in_flight(std::uint64_t offset) const;
  SYNOD_LAZY std::uint64_t deliveries_of(std::uint64_t offset) const;
  /// Makes an active message ready, now or after the delay.
  SYNOD_LAZY void requeue(std::uint64_t offset, std::uint64_t deliveries, instant now,
                          duration delay);
  SYNOD_LAZY void move_deadline(std::uint64_t offset, instant to);
  SYNOD_LAZY queue_hold end_hold(queue_receives& receives, std::uint64_t offset);
  /// Forgets a message in any state but done.
  SYNOD_LAZY void remove(queue_receives& receives, std::string const& key, std::uint64_t offset);

  /// Waiters take turns. A redelivery goes to the newest, which is the most likely to be alive:
  /// otherwise a line of dead waiters would use up a message's deliveries.
  SYNOD_LAZY std::uint64_t next_waiter() const;
  SYNOD_LAZY receive_id wake(context const& in, std::uint64_t ticket);
  SYNOD_LAZY void end_receives(context const& in, queue_receives& receives);
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_group.ipp"
#endif
