// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/queue_topic.hpp.
#pragma once

#include "synod/coordination/detail/queue_topic.hpp"

namespace synod::inline SYNOD_ABI::detail {

SYNOD_LAZY_INLINE bool queue_page::admit(std::uint64_t size) {
  bytes += size;
  ++items;
  return items == 1 || (items <= max_items && bytes <= max_bytes);
}

SYNOD_LAZY_INLINE bool queue_extras::unschedule(std::uint64_t offset) {
  auto const found = due_at.find(offset);
  if (found == due_at.end()) return false;
  schedule.erase({found->second.ns, offset});
  due_at.erase(found);
  return true;
}

SYNOD_LAZY_INLINE void queue_details::add_delayed(std::uint64_t offset, instant due,
                                                  std::uint64_t bytes, std::uint64_t indexed) {
  starts.insert({offset, due});
  by_start.insert({{due.ns, offset}, true});
  pending_bytes += bytes;
  pending_index_bytes += indexed;
}

SYNOD_LAZY_INLINE void queue_details::erase(std::uint64_t offset) {
  if (auto const found = starts.find(offset); found != starts.end()) {
    by_start.erase({found->second.ns, offset});
    starts.erase(found);
  }
  for (auto at = failures.lower_bound({offset, {}});
       at != failures.end() && at->first.first == offset;)
    at = failures.erase(at);
}

SYNOD_LAZY_INLINE queue_record const& queue_topic::record(std::uint64_t offset) const {
  return records.find(offset)->second;
}

SYNOD_LAZY_INLINE instant queue_topic::start_of(queue_details const* details,
                                                std::uint64_t offset) const {
  if (details != nullptr) {
    if (auto const found = details->starts.find(offset); found != details->starts.end())
      return found->second;
  }
  return record(offset).produced_at;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::charged_groups(queue_extras const* extras) const {
  bool const is_charged = extras != nullptr && !groups.empty();
  return is_charged ? groups.size() - 1 : 0;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::charged_bytes(queue_extras const* extras) const {
  return bytes + (extras != nullptr ? extras->index_bytes * charged_groups(extras) : 0);
}

SYNOD_LAZY_INLINE bool queue_topic::is_freed_by(queue_group const& group, std::uint64_t offset,
                                                instant now) const {
  return is_done(offset, &group) &&
         (settings.min_age.count() == 0 || record(offset).produced_at + settings.min_age <= now);
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::missed(std::uint64_t skipped) const {
  return produced - skipped - records.size() - dropped;
}

SYNOD_LAZY_INLINE void queue_topic::add_group(std::string const& name, std::uint64_t skipped) {
  groups[name] = {unread, dropped, missed(skipped)};
}

SYNOD_LAZY_INLINE void queue_topic::erase_group(context const& in, queue_scope const& with,
                                                std::string const& name) {
  for (auto const& each : groups[name].holds) note_return(with, each.first);
  if (with.details != nullptr) {
    for (auto const& each : groups[name].dead) with.details->failures.erase({each.first, name});
  }
  groups[name].end_receives(in, with.receives);
  groups.erase(name);
  sweep_from = 0;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::append(queue_scope const& with,
                                                    coordination::outgoing const& one,
                                                    duration delay) {
  std::uint64_t const before = charged_bytes(with.extras);
  records.insert({++produced, {one.key, one.body, with.now}});
  bytes += queued_bytes(one);
  if (with.extras != nullptr) with.extras->index_bytes += index_bytes(one);
  if (with.extras != nullptr && delay != duration{}) {
    with.extras->due_at.insert({produced, with.now + delay});
    with.extras->schedule.insert({{(with.now + delay).ns, produced}, true});
    if (with.details != nullptr)
      with.details->add_delayed(produced, with.now + delay, queued_bytes(one), index_bytes(one));
  } else {
    publish(one.key, produced);
  }
  if (settings.drop_oldest) make_room(with, before);
  return produced;
}

SYNOD_LAZY_INLINE void queue_topic::assign(queue_scope const& with, queue_group& group,
                                           receive_id id, std::uint64_t max_bytes) const {
  queue_receive& to = with.receives.open[id];
  instant const deadline = to.visibility_timeout == duration{}
                               ? with.now + settings.visibility_timeout
                               : with.now + to.visibility_timeout;
  queue_page page{to.limit, max_bytes};
  auto& ready = group.backlog.ready;
  for (auto at = ready.begin(); at != ready.end(); at = ready.erase(at)) {
    if (with.extras != nullptr)
      page.max_items = std::min(page.max_items, batch_limit(to.limit, at->second));
    if (!page.admit(queued_bytes(record(at->first)))) break;
    group.hold(at->first, {id, at->second + 1, deadline});
    to.offsets.push_back(at->first);
  }
  to.held = to.offsets.size();
  with.receives.held += to.held;
}

SYNOD_LAZY_INLINE void queue_topic::acknowledge(queue_scope const& with, queue_group& group,
                                                std::uint64_t offset) {
  ++group.acknowledged;
  finish(with, group, offset);
}

SYNOD_LAZY_INLINE void queue_topic::retry(queue_scope const& with, queue_group& group,
                                          std::uint64_t offset,
                                          queue_failure const& failure) const {
  using coordination::failure_cause;
  note_return(with, offset);
  std::uint64_t const deliveries = group.end_hold(with.receives, offset).deliveries;
  std::uint64_t const limit = settings.max_deliveries;
  if (failure.cause == failure_cause::given_up || (limit != 0 && deliveries >= limit))
    return bury(with, group, offset, deliveries, failure);
  duration delay = failure.delay;
  if (with.details != nullptr && delay == coordination::queue_calls::nack::no_delay) {
    delay = {};
  } else if (with.details != nullptr && delay == duration{} &&
             failure.cause != failure_cause::unknown) {
    delay = backoff_after(with.details->backoff, deliveries);
  }
  group.requeue(offset, deliveries, with.now, delay);
}

SYNOD_LAZY_INLINE void queue_topic::bury(queue_scope const& with, queue_group& group,
                                         std::uint64_t offset, std::uint64_t deliveries,
                                         queue_failure const& failure) const {
  group.backlog.remove(record(offset).key, offset);
  group.dead.insert({offset, deliveries});
  for (auto const& [name, each] : groups) {
    if (with.details == nullptr || &each != &group) continue;
    with.details->failures[{offset, name}] = {failure.cause, short_reason(failure.reason), with.now,
                                              with.details->unix_ms_at(with.now)};
  }
}

SYNOD_LAZY_INLINE void queue_topic::release(queue_scope const& with, queue_group& group,
                                            std::uint64_t offset, duration delay) {
  note_return(with, offset);
  group.requeue(offset, group.end_hold(with.receives, offset).deliveries - 1, with.now, delay);
}

SYNOD_LAZY_INLINE bool queue_topic::purge(queue_scope const& with, queue_group* group,
                                          std::uint64_t offset) {
  if (group == nullptr) {
    if (is_in_flight(offset)) return false;
    drop(with, offset);
    return true;
  }
  if (group->is_in_flight(offset) || group->done.contains(offset) ||
      (with.extras != nullptr && with.extras->due_at.contains(offset)))
    return false;
  ++group->dropped;
  finish(with, *group, offset);
  return true;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_deadline(queue_scope const& with) const {
  std::uint64_t first = std::min({next_drop(with), next_sweep(), next_publication(with.extras)});
  for (auto const& each : groups) first = std::min(first, next_retry(each.second));
  return first;
}

SYNOD_LAZY_INLINE void queue_topic::expire(queue_scope const& with, std::uint64_t& budget) {
  auto const is_due = [&](std::uint64_t at) {
    return budget != 0 && at != none && at <= with.now.ns;
  };
  for (; is_due(next_drop(with)); --budget) drop_oldest(with);
  for (; is_due(next_publication(with.extras)); --budget) {
    std::uint64_t const offset = with.extras->schedule.begin()->first.second;
    unschedule(with, offset);
    publish(record(offset).key, offset);
  }
  for (auto& [name, group] : groups) {
    for (; is_due(next_retry(group)); --budget) {
      using coordination::failure_cause;
      std::uint64_t const offset = group.deadlines.begin()->first.second;
      retry(with, group, offset,
            {group.is_in_flight(offset) ? failure_cause::timed_out : failure_cause::unknown});
    }
  }
  for (; is_due(next_sweep()); --budget) {
    std::uint64_t const offset = records.lower_bound(sweep_from)->first;
    if (is_done(offset)) erase(with, offset);
    sweep_from = offset == produced ? none : offset + 1;
  }
}

SYNOD_LAZY_INLINE void queue_topic::drop_overdue(queue_scope const& with) {
  while (with.extras != nullptr && !with.extras->returned.empty() && next_drop(with) <= with.now.ns)
    drop_oldest(with);
}

SYNOD_LAZY_INLINE coordination::topic_statistics queue_topic::statistics(
    queue_extras const* extras, std::uint64_t skipped) const {
  coordination::topic_statistics all{settings, produced - skipped, records.size(),
                                     charged_bytes(extras), dropped};
  std::uint64_t const not_due = extras != nullptr ? extras->due_at.size() : 0;
  for (auto const& [name, group] : groups) {
    std::uint64_t const unblocked =
        group.backlog.ready.size() + group.holds.size() + group.dead.size() + group.done.size();
    all.groups[name] = {.ready = group.backlog.ready.size(),
                        .blocked = records.size() - not_due - unblocked,
                        .in_flight = group.holds.size() - group.delayed,
                        .delayed = group.delayed + not_due,
                        .dead_letters = group.dead.size(),
                        .acknowledged = group.acknowledged,
                        .dropped = group.dropped,
                        .missed = group.missed,
                        .waiters = group.waiters.size()};
  }
  return all;
}

// Halving isolates the message that fails a batch, and the last attempt is certain to be alone.
SYNOD_LAZY_INLINE std::uint64_t queue_topic::batch_limit(std::uint64_t wanted,
                                                         std::uint64_t failures) const {
  if (failures == 0) return wanted;
  bool const is_last = settings.max_deliveries != 0 && failures + 1 >= settings.max_deliveries;
  return is_last || failures >= 64 ? 1 : wanted >> failures;
}

SYNOD_LAZY_INLINE bool queue_topic::is_done(std::uint64_t offset, queue_group const* except) const {
  for (auto const& [name, group] : groups) {
    if (&group != except && !group.done.contains(offset)) return false;
  }
  return !groups.empty();
}

SYNOD_LAZY_INLINE bool queue_topic::is_in_flight(std::uint64_t offset) const {
  return std::any_of(groups.begin(), groups.end(),
                     [&](auto const& each) { return each.second.is_in_flight(offset); });
}

SYNOD_LAZY_INLINE bool queue_topic::unschedule(queue_scope const& with,
                                               std::uint64_t offset) const {
  if (with.extras == nullptr || !with.extras->unschedule(offset)) return false;
  if (with.details != nullptr && with.details->starts.contains(offset)) {
    with.details->pending_bytes -= queued_bytes(record(offset));
    with.details->pending_index_bytes -= index_bytes(record(offset));
  }
  return true;
}

SYNOD_LAZY_INLINE void queue_topic::note_return(queue_scope const& with, std::uint64_t offset) {
  if (with.extras == nullptr) return;
  bool was_spared = offset < with.extras->drop_from;
  if (with.details != nullptr) {
    if (auto const late = with.details->starts.find(offset); late != with.details->starts.end())
      was_spared = !with.details->by_start.contains({late->second.ns, offset});
  }
  if (was_spared) with.extras->returned.insert({offset, true});
}

SYNOD_LAZY_INLINE void queue_topic::publish(std::string const& key, std::uint64_t offset) {
  unread.add(key, offset);
  for (auto& each : groups) each.second.backlog.add(key, offset);
}

SYNOD_LAZY_INLINE void queue_topic::finish(queue_scope const& with, queue_group& group,
                                           std::uint64_t offset) {
  group.remove(with.receives, record(offset).key, offset);
  if (is_freed_by(group, offset, with.now)) return erase(with, offset);
  note_return(with, offset);
  group.done.insert({offset, true});
  if (is_done(offset)) sweep_from = std::min(sweep_from, offset);
}

SYNOD_LAZY_INLINE void queue_topic::erase(queue_scope const& with, std::uint64_t offset) {
  auto const found = records.find(offset);
  for (auto& each : groups) each.second.done.erase(offset);
  if (!unschedule(with, offset)) unread.remove(found->second.key, offset);
  if (with.details != nullptr) with.details->erase(offset);
  if (with.extras != nullptr) {
    with.extras->returned.erase(offset);
    with.extras->index_bytes -= index_bytes(found->second);
  }
  bytes -= queued_bytes(found->second);
  records.erase(found);
}

SYNOD_LAZY_INLINE void queue_topic::drop(queue_scope const& with, std::uint64_t offset) {
  bool const is_published = with.extras == nullptr || !with.extras->due_at.contains(offset);
  if (!is_done(offset)) ++dropped;
  for (auto& [name, group] : groups) {
    if (group.done.contains(offset)) continue;
    if (is_published) group.remove(with.receives, record(offset).key, offset);
    group.dropped += 1U;
  }
  erase(with, offset);
}

SYNOD_LAZY_INLINE void queue_topic::drop_oldest(queue_scope const& with) {
  auto const [offset, since, is_next_offset] = oldest(with);
  if (with.extras != nullptr) {
    with.extras->returned.erase(offset);
    if (is_next_offset) with.extras->drop_from = offset + 1;
    if (with.details != nullptr && with.details->starts.contains(offset)) {
      if (is_next_offset) return;
      with.details->by_start.erase({since.ns, offset});
    }
    if (is_in_flight(offset)) return;
  }
  drop(with, offset);
}

// A new group can put a topic far above `max_bytes`. It then shrinks by a few records per append.
SYNOD_LAZY_INLINE void queue_topic::make_room(queue_scope const& with, std::uint64_t bytes_before) {
  for (int further = 16;; drop_oldest(with)) {
    candidate const next = oldest(with);
    if (next.offset == none || (with.details != nullptr && with.now < next.since)) return;
    std::uint64_t const charged = charged_bytes(with.extras);
    if (records.size() > settings.max_messages) continue;
    if (charged <= settings.max_bytes || (charged <= bytes_before && further-- == 0)) return;
  }
}

SYNOD_LAZY_INLINE auto queue_topic::oldest(queue_scope const& with) const -> candidate {
  if (with.extras != nullptr && !with.extras->returned.empty()) {
    std::uint64_t const offset = with.extras->returned.begin()->first;
    return {offset, start_of(with.details, offset)};
  }
  candidate first;
  auto const next = records.lower_bound(with.extras != nullptr ? with.extras->drop_from : 0);
  if (next != records.end()) first = {next->first, next->second.produced_at, true};
  if (with.details == nullptr || with.details->by_start.empty()) return first;
  auto const [start, offset] = with.details->by_start.begin()->first;
  bool const is_older = std::pair{start, offset} < std::pair{first.since.ns, first.offset};
  return first.offset == none || is_older ? candidate{offset, {start}} : first;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_drop(queue_scope const& with) const {
  candidate const next = settings.max_age.count() != 0 ? oldest(with) : candidate{};
  return next.offset == none ? none : (next.since + settings.max_age).ns;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_publication(queue_extras const* extras) {
  return extras == nullptr || extras->schedule.empty() ? none
                                                       : extras->schedule.begin()->first.first;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_sweep() const {
  auto const next = records.lower_bound(sweep_from);
  return next == records.end() ? none : (next->second.produced_at + settings.min_age).ns;
}

SYNOD_LAZY_INLINE std::uint64_t queue_topic::next_retry(queue_group const& group) {
  return group.deadlines.empty() ? none : group.deadlines.begin()->first.first;
}

}  // namespace synod::inline SYNOD_ABI::detail
