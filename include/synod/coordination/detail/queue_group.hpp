// SPDX-License-Identifier: BSL-1.0
// The delivery state of a consumer group, and the receives that wait for or hold its messages.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/context.hpp"
#include "synod/machine/cow_map.hpp"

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

  void release_one(receive_id id) {
    --held;
    if (--open[id].held == 0) open.erase(id);
  }
};

/// Decides which messages may be delivered. Each key has one active message, and only active
/// messages are ever `ready`, so a receive never sees a blocked one.
struct queue_backlog {
  cow_map<std::uint64_t, std::uint64_t> ready{};  // offset, and deliveries so far
  /// {key, 0} marks a key that has an active message. Its blocked offsets follow.
  cow_map<std::pair<std::string, std::uint64_t>, bool> by_key{};

  void add(std::string const& key, std::uint64_t offset) {
    if (key.empty() ||
        SYNOD_MUTANT(queue_ignores_keys, by_key.insert({{key, 0}, true}).second, true)) {
      ready.insert({offset, 0});
    } else {
      by_key.insert({{key, offset}, true});
    }
  }
  /// The message is blocked or active.
  void remove(std::string const& key, std::uint64_t offset) {
    ready.erase(offset);
    if (key.empty() || by_key.erase({key, offset}) != 0) return;
    auto const next = by_key.lower_bound({key, 1});
    if (next != by_key.end() && next->first.first == key) {
      ready.insert({next->first.second, 0});
      by_key.erase(next);
    } else {
      by_key.erase({key, 0});
    }
  }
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

  queue_hold const* held_by(receive_id id, std::uint64_t offset) const {
    auto const found = holds.find(offset);
    if (found == holds.end()) return nullptr;
    return SYNOD_MUTANT(queue_ignores_the_holder, found->second.by == id, true) ? &found->second
                                                                                : nullptr;
  }
  void hold(std::uint64_t offset, queue_hold const& how) {
    holds.insert({offset, how});
    deadlines.insert({{how.deadline.ns, offset}, true});
    if (how.is_delay()) ++delayed;
  }
  void move_deadline(std::uint64_t offset, instant to) {
    deadlines.erase({std::exchange(holds[offset].deadline, to).ns, offset});
    deadlines.insert({{to.ns, offset}, true});
  }
  queue_hold end_hold(queue_receives& receives, std::uint64_t offset) {
    auto const found = holds.find(offset);
    queue_hold const ended = found->second;
    holds.erase(found);
    deadlines.erase({ended.deadline.ns, offset});
    if (ended.is_delay()) {
      --delayed;
    } else {
      receives.release_one(ended.by);
    }
    return ended;
  }
  /// Forgets a message in any state but done.
  void remove(queue_receives& receives, std::string const& key, std::uint64_t offset) {
    if (dead.erase(offset) != 0) return;
    if (holds.contains(offset)) end_hold(receives, offset);
    backlog.remove(key, offset);
  }

  /// Waiters take turns. A redelivery goes to the newest, which is the most likely to be alive:
  /// otherwise a line of dead waiters would use up a message's deliveries.
  std::uint64_t next_waiter() const {
    bool const is_redelivery = backlog.ready.begin()->second != 0;
    return (is_redelivery ? --waiters.end() : waiters.begin())->first;
  }
  receive_id wake(context const& in, std::uint64_t ticket) {
    receive_id const id = waiters[ticket];
    waiters.erase(ticket);
    if (SYNOD_MUTANT(queue_wakes_nobody, true, false)) in.wake(queue_wake_space, ticket);
    return id;
  }
  void end_receives(context const& in, queue_receives& receives) {
    while (!waiters.empty()) receives.open.erase(wake(in, waiters.begin()->first));
    for (auto const& each : holds) {
      if (!each.second.is_delay()) receives.release_one(each.second.by);
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
