// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_topic.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/coordination/detail/queue_topic.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE bool queue_page::admit(std::uint64_t size) {
  bytes += size;
  ++items;
  return items == 1 || (items <= max_items && bytes <= max_bytes);
}

SYNOD_LAZY_INLINE queue_record const& queue_topic::record(std::uint64_t offset) const {
  return records.find(offset)->second;
}

SYNOD_LAZY_INLINE bool queue_topic::exceeds(coordination::topic_settings const& limits) const {
  return records.size() > limits.max_messages || bytes > limits.max_bytes;
}

SYNOD_LAZY_INLINE bool queue_topic::is_freed_by(queue_group const& group, std::uint64_t offset,
                                                instant now) const {
  return SYNOD_MUTANT(queue_forgets_slower_groups, is_done(offset, &group), true) &&
         (settings.min_age.count() == 0 || record(offset).produced_at + settings.min_age <= now);
}

SYNOD_LAZY_INLINE void queue_topic::add_group(std::string const& name, std::uint64_t skipped) {
  groups[name] = {unread, dropped, produced - skipped - records.size() - dropped};
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::append(queue_receives& receives,
                                                    coordination::outgoing const& one,
                                                    instant now) {
  records.insert({++produced, {one.key, one.body, now}});
  bytes += queued_bytes(one);
  unread.add(one.key, produced);
  for (auto& each : groups) each.second.backlog.add(one.key, produced);
  while (settings.drop_oldest && exceeds(settings)) drop_first(receives);
  return produced;
}

SYNOD_LAZY_INLINE void queue_topic::assign(queue_receives& receives, queue_group& group,
                                           receive_id id, std::uint64_t max_bytes,
                                           instant now) const {
  queue_receive& to = receives.open[id];
  instant const deadline = to.visibility_timeout == duration{} ? now + settings.visibility_timeout
                                                               : now + to.visibility_timeout;
  queue_page page{to.limit, max_bytes};
  auto& ready = group.backlog.ready;
  for (auto at = ready.begin(); at != ready.end() && page.admit(queued_bytes(record(at->first)));
       at = ready.erase(at)) {
    group.hold(at->first, {id, at->second + 1, deadline});
    to.offsets.push_back(at->first);
  }
  to.held = to.offsets.size();
  receives.held += to.held;
}

SYNOD_LAZY_INLINE void queue_topic::acknowledge(queue_receives& receives, queue_group& group,
                                                std::uint64_t offset, instant now) {
  group.remove(receives, record(offset).key, offset);
  ++group.acknowledged;
  if (is_freed_by(group, offset, now)) return erase(offset);
  group.done.insert({offset, true});
  if (is_done(offset)) sweep_from = std::min(sweep_from, offset);
}

SYNOD_LAZY_INLINE void queue_topic::retry(queue_receives& receives, queue_group& group,
                                          std::uint64_t offset, instant now, duration delay,
                                          bool dead_letter) const {
  std::uint64_t const deliveries = group.end_hold(receives, offset).deliveries;
  std::uint64_t const limit = settings.max_deliveries;
  if (dead_letter || (limit != 0 && SYNOD_MUTANT(queue_delivers_once_too_often, deliveries >= limit,
                                                 deliveries > limit))) {
    group.backlog.remove(record(offset).key, offset);
    group.dead.insert({offset, deliveries});
  } else if (delay != duration{}) {
    group.hold(offset, {{}, deliveries, now + delay});
  } else {
    group.backlog.ready.insert({offset, deliveries});
  }
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_deadline() const {
  std::uint64_t first = std::min(next_drop(), next_sweep());
  for (auto const& each : groups) first = std::min(first, next_retry(each.second));
  return first;
}

SYNOD_LAZY_INLINE void queue_topic::expire(queue_receives& receives, instant now,
                                           std::uint64_t& budget) {
  auto const is_due = [&](std::uint64_t at) { return budget != 0 && at != none && at <= now.ns; };
  for (; is_due(next_drop()); --budget) drop_first(receives);
  for (auto& [name, group] : groups) {
    for (; is_due(next_retry(group)); --budget)
      retry(receives, group, group.deadlines.begin()->first.second, now);
  }
  for (; is_due(next_sweep()); --budget) {
    std::uint64_t const offset = records.lower_bound(sweep_from)->first;
    if (is_done(offset)) erase(offset);
    sweep_from = offset == produced ? none : offset + 1;
  }
}

SYNOD_LAZY_INLINE coordination::topic_statistics queue_topic::statistics(
    std::uint64_t skipped) const {
  coordination::topic_statistics all{settings, produced - skipped, records.size(), bytes, dropped};
  for (auto const& [name, group] : groups) {
    std::uint64_t const active = group.backlog.ready.size() + group.holds.size();
    all.groups[name] = {.ready = group.backlog.ready.size(),
                        .blocked = records.size() - active - group.dead.size() - group.done.size(),
                        .in_flight = group.holds.size() - group.delayed,
                        .delayed = group.delayed,
                        .dead_letters = group.dead.size(),
                        .acknowledged = group.acknowledged,
                        .dropped = group.dropped,
                        .missed = group.missed,
                        .waiters = group.waiters.size()};
  }
  return all;
}

SYNOD_LAZY_INLINE bool queue_topic::is_done(std::uint64_t offset, queue_group const* except) const {
  for (auto const& [name, group] : groups) {
    if (&group != except && !group.done.contains(offset)) return false;
  }
  return !groups.empty();
}

SYNOD_LAZY_INLINE void queue_topic::erase(std::uint64_t offset) {
  auto const found = records.find(offset);
  for (auto& each : groups) each.second.done.erase(offset);
  unread.remove(found->second.key, offset);
  bytes -= queued_bytes(found->second);
  records.erase(found);
}

SYNOD_LAZY_INLINE void queue_topic::drop_first(queue_receives& receives) {
  std::uint64_t const offset = records.begin()->first;
  if (!is_done(offset)) ++dropped;
  for (auto& [name, group] : groups) {
    if (group.done.contains(offset)) continue;
    group.remove(receives, record(offset).key, offset);
    group.dropped += SYNOD_MUTANT(queue_drops_silently, 1U, 0U);
  }
  erase(offset);
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_drop() const {
  if (settings.max_age.count() == 0 || records.empty()) return none;
  return (records.begin()->second.produced_at + settings.max_age).ns;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_sweep() const {
  auto const next = records.lower_bound(sweep_from);
  return next == records.end() ? none : (next->second.produced_at + settings.min_age).ns;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_retry(queue_group const& group) {
  return group.deadlines.empty() ? none : group.deadlines.begin()->first.first;
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
