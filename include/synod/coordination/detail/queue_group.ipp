// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_group.hpp.
#pragma once

#include "synod/coordination/detail/queue_group.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE void queue_receives::release_one(receive_id id) {
  --held;
  if (--open[id].held == 0) open.erase(id);
}

SYNOD_LAZY_INLINE void queue_backlog::add(std::string const& key, std::uint64_t offset) {
  if (key.empty() || by_key.insert({{key, 0}, true}).second) {
    ready.insert({offset, 0});
  } else {
    by_key.insert({{key, offset}, true});
  }
}

SYNOD_LAZY_INLINE void queue_backlog::remove(std::string const& key, std::uint64_t offset) {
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

SYNOD_LAZY_INLINE queue_hold const* queue_group::held_by(receive_id id,
                                                         std::uint64_t offset) const {
  auto const found = holds.find(offset);
  if (found == holds.end()) return nullptr;
  return found->second.by == id ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE void queue_group::hold(std::uint64_t offset, queue_hold const& how) {
  holds.insert({offset, how});
  deadlines.insert({{how.deadline.ns, offset}, true});
  if (how.is_delay()) ++delayed;
}

SYNOD_LAZY_INLINE bool queue_group::is_in_flight(std::uint64_t offset) const {
  auto const found = holds.find(offset);
  return found != holds.end() && !found->second.is_delay();
}

SYNOD_LAZY_INLINE std::uint64_t queue_group::deliveries_of(std::uint64_t offset) const {
  if (auto const held = holds.find(offset); held != holds.end()) return held->second.deliveries;
  auto const found = backlog.ready.find(offset);
  return found != backlog.ready.end() ? found->second : 0;
}

SYNOD_LAZY_INLINE void queue_group::requeue(std::uint64_t offset, std::uint64_t deliveries,
                                            instant now, duration delay) {
  if (delay != duration{}) return hold(offset, {{}, deliveries, now + delay});
  backlog.ready.insert({offset, deliveries});
}

SYNOD_LAZY_INLINE void queue_group::move_deadline(std::uint64_t offset, instant to) {
  deadlines.erase({std::exchange(holds[offset].deadline, to).ns, offset});
  deadlines.insert({{to.ns, offset}, true});
}

SYNOD_LAZY_INLINE queue_hold queue_group::end_hold(queue_receives& receives, std::uint64_t offset) {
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

SYNOD_LAZY_INLINE void queue_group::remove(queue_receives& receives, std::string const& key,
                                           std::uint64_t offset) {
  if (dead.erase(offset) != 0) return;
  if (holds.contains(offset)) end_hold(receives, offset);
  backlog.remove(key, offset);
}

SYNOD_LAZY_INLINE std::uint64_t queue_group::next_waiter() const {
  bool const is_redelivery = backlog.ready.begin()->second != 0;
  return (is_redelivery ? --waiters.end() : waiters.begin())->first;
}

SYNOD_LAZY_INLINE receive_id queue_group::wake(context const& in, std::uint64_t ticket) {
  receive_id const id = waiters[ticket];
  waiters.erase(ticket);
  in.wake(queue_wake_space, ticket);
  return id;
}

SYNOD_LAZY_INLINE void queue_group::end_receives(context const& in, queue_receives& receives) {
  while (!waiters.empty()) receives.open.erase(wake(in, waiters.begin()->first));
  for (auto const& each : holds) {
    if (!each.second.is_delay()) receives.release_one(each.second.by);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
