// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/queue_machine.hpp for producers and consumers.
#pragma once

#include "synod/coordination/queue_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<> queue_machine::validate(context const& in,
                                                     queue_calls::settle const& call) const {
  if (auto const valid = check_receipts(call.acknowledge); !valid) return valid;
  return check_messages(in, call.produce, call.acknowledge);
}

SYNOD_LAZY_INLINE fallible<std::vector<std::uint64_t>> queue_machine::apply(
    context const& in, queue_calls::settle const& call) {
  auto const valid = validate(in, call);
  if (!valid) return valid.status();
  (void)apply(in, queue_calls::acknowledge{call.acknowledge});
  return append(in, call.produce, call.delay);
}

SYNOD_LAZY_INLINE fallible<queue_calls::producer_position> queue_machine::apply(
    context const& in, queue_calls::open_producer const& call) {
  if (!producers.by_name.contains(call.name)) {
    if (auto const valid = check_name(call.name); !valid) return valid.status();
    if (producers.by_name.size() >= max_producers) return call_status::too_many_producers;
  }
  auto& opened = producers.keep_until(call.name, in.now + producer_ttl);
  opened.epoch = ++producers.last_epoch;
  return queue_calls::producer_position{opened.epoch, opened.next_sequence};
}

SYNOD_LAZY_INLINE fallible<std::vector<std::uint64_t>> queue_machine::apply(
    context const& in, queue_calls::produce_in_sequence const& call) {
  if (call.messages.size() > max_operations) return call_status::too_many_operations;
  auto const found = producers.by_name.find(call.producer);
  if (found == producers.by_name.end()) return call_status::stale_producer;
  auto repeated = found->second.duplicates(call);
  if (!repeated) return repeated;
  std::vector<std::uint64_t> offsets = *std::move(repeated);
  auto const fresh = std::span{call.messages}.subspan(offsets.size());
  if (auto const valid = check_messages(in, fresh); !valid) return valid.status();
  auto& sender = producers.keep_until(call.producer, in.now + producer_ttl);
  for (std::uint64_t const offset : append(in, fresh)) {
    sender.remember(call.messages[offsets.size()], offset, max_operations);
    offsets.push_back(offset);
  }
  return offsets;
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(queue_calls::delete_producer const& call) {
  if (!producers.by_name.contains(call.name)) return call_status::not_found;
  producers.erase(call.name);
  return {};
}

SYNOD_LAZY_INLINE fallible<std::optional<std::vector<message>>> queue_machine::apply(
    context const& in, queue_calls::receive const& call) {
  if (auto const valid = check_receive(in, call); !valid) return valid.status();
  if (auto const created = apply(queue_calls::create_group{call.topic, call.group}); !created)
    return created.status();
  topic_state& topic = topics[call.topic];
  group_state& group = topic.groups[call.group];
  if (group.backlog.ready.empty() && !call.wait) return std::vector<message>{};
  if (call.unix_ms != 0) {
    synod::detail::queue_details& more = *scope_of(in, call.topic, 2).details;
    more.unix_ms = call.unix_ms;
    more.dated_at = in.now;
  }
  receive_id const id{call.lease.value, call.request};
  receives.open[id] = {call.topic, call.group, std::min(call.limit, max_operations),
                       call.visibility_timeout, ++receives.last_ticket};
  if (group.backlog.ready.empty()) {
    group.waiters[receives.last_ticket] = id;
    return std::nullopt;
  }
  topic.assign(scope_of(in, call.topic), group, id, result_bytes());
  dispatch(in, call.topic);
  return messages_of(id, receives.open[id]);
}

SYNOD_LAZY_INLINE blocking<std::vector<message>> queue_machine::query(
    queue_calls::assigned const& call) const {
  auto const found = receives.open.find({call.lease.value, call.request});
  if (found == receives.open.end()) return std::vector<message>{};
  if (found->second.offsets.empty())
    return wait_on(synod::detail::queue_wake_space, found->second.ticket);
  return messages_of(found->first, found->second);
}

SYNOD_LAZY_INLINE void queue_machine::apply(context const& in, queue_calls::withdraw const& call) {
  receive_id const id{call.lease.value, call.request};
  if (receives.open.contains(id)) dispatch(in, end_receive(in, id, false));
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::acknowledge const& call) {
  return for_each_receipt(in, call.receipts,
                          [](auto const& with, auto& topic, auto& group, auto offset) {
                            topic.acknowledge(with, group, offset);
                          });
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::nack const& call) {
  synod::detail::queue_failure const failure{
      call.dead_letter ? failure_cause::given_up : failure_cause::nacked, call.delay, call.reason};
  return for_each_receipt(in, call.receipts,
                          [&](auto const& with, auto& topic, auto& group, auto offset) {
                            topic.retry(with, group, offset, failure);
                          });
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::extend const& call) {
  if (call.timeout == duration{}) return call_status::invalid_argument;
  return for_each_receipt(in, call.receipts, [&](auto const&, auto&, auto& group, auto offset) {
    group.move_deadline(offset, in.now + call.timeout);
  });
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::release const& call) {
  return for_each_receipt(in, call.receipts,
                          [&](auto const& with, auto&, auto& group, auto offset) {
                            topic_state::release(with, group, offset, call.delay);
                          });
}

SYNOD_LAZY_INLINE bool queue_machine::query(queue_calls::is_receiving const& call) const {
  auto const first = receives.open.lower_bound({call.holder.value, 0});
  return first != receives.open.end() && first->first.first == call.holder.value;
}

SYNOD_LAZY_INLINE bool queue_machine::allowed_when_full(queue_calls::receive const& call) const {
  auto const* const group = find_group(call.topic, call.group);
  return receives.open.size() < 1024 && group != nullptr && group->dead.size() < 64;
}

// An unknown receipt passes: the command is then rejected, or this node has yet to see the receive.
SYNOD_LAZY_INLINE bool queue_machine::allowed_when_full(queue_calls::settle const& call,
                                                        std::uint64_t more_bytes) const {
  usage added{.bytes = more_bytes};
  usage finished;
  for (outgoing const& one : call.produce) count(added, one);
  for (receipt const& one : call.acknowledge) {
    auto const* const from = receive_of(one);
    if (from == nullptr) return true;
    auto const& records = find_topic(from->topic)->records;
    auto const found = records.find(one.offset);
    if (found == records.end()) return true;
    count(finished, found->second);
  }
  return added.bytes <= finished.bytes;
}

SYNOD_LAZY_INLINE void queue_machine::lease_ended(context const& in, lease_id ended) {
  std::set<std::string> changed;
  for (;;) {
    auto const next = receives.open.lower_bound({ended.value, 0});
    if (next == receives.open.end() || next->first.first != ended.value) break;
    changed.insert(end_receive(in, next->first, true));
  }
  for (std::string const& name : changed) dispatch(in, name);
}

SYNOD_LAZY_INLINE std::optional<instant> queue_machine::next_deadline() const {
  std::uint64_t const first = std::min(first_of(deadlines), first_of(producers.deadlines));
  if (first == topic_state::none) return std::nullopt;
  return instant{first};
}

SYNOD_LAZY_INLINE void queue_machine::expire(context const& in) {
  std::uint64_t budget = expiry_budget;
  auto const is_due = [&](auto const& all) {
    return budget != 0 && !all.empty() && first_of(all) <= in.now.ns;
  };
  for (; is_due(producers.deadlines); --budget) {
    std::string const name = producers.deadlines.begin()->first.second;
    in.version >= 3 ? producers.shrink(name) : producers.erase(name);
  }
  while (is_due(deadlines)) {
    std::string const name = deadlines.begin()->first.second;
    auto const with = scope_of(in, name);
    topics[name].expire(with, budget);
    dispatch(in, name);
  }
}

SYNOD_LAZY_INLINE std::uint64_t queue_machine::first_of(
    cow_map<std::pair<std::uint64_t, std::string>, bool> const& all) {
  return all.empty() ? topic_state::none : all.begin()->first.first;
}

SYNOD_LAZY_INLINE topic_settings const& queue_machine::settings_of(topic_state const* topic) const {
  return topic != nullptr ? topic->settings : defaults;
}

SYNOD_LAZY_INLINE auto queue_machine::open_topic(std::string const& name) -> topic_state& {
  bool const is_new = !topics.contains(name);
  topic_state& topic = topics[name];
  if (is_new) {
    topic.settings = defaults;
    offset_gaps.create(name, topic.produced);
  }
  return topic;
}

SYNOD_LAZY_INLINE synod::detail::queue_extras const* queue_machine::extras_of(
    std::string const& topic) const {
  auto const found = extras.find(topic);
  return found != extras.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE synod::detail::queue_details const* queue_machine::details_of(
    std::string const& topic) const {
  auto const found = details.find(topic);
  return found != details.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE synod::detail::queue_scope queue_machine::scope_of(context const& in,
                                                                     std::string const& topic,
                                                                     std::uint32_t min_version) {
  std::uint32_t const rules = std::max(in.version, min_version);
  synod::detail::queue_scope with{receives, nullptr, nullptr, in.now};
  if (auto const found = extras.find(topic); found != extras.end()) {
    with.extras = &extras.value_at(found);
  } else if (rules >= 1) {
    with.extras = &extras[topic];
    for (auto const& each : find_topic(topic)->records)
      with.extras->index_bytes += synod::detail::index_bytes(each.second);
  }
  if (auto const found = details.find(topic); found != details.end()) {
    with.details = &details.value_at(found);
  } else if (rules >= 2) {
    with.details = &details[topic];
    for (auto const& [offset, due] : with.extras->due_at) {
      auto const& record = find_topic(topic)->record(offset);
      with.details->add_delayed(offset, due, synod::detail::queued_bytes(record),
                                synod::detail::index_bytes(record));
    }
  }
  return with;
}

SYNOD_LAZY_INLINE auto queue_machine::find_topic(std::string const& name) const
    -> topic_state const* {
  auto const found = topics.find(name);
  return found != topics.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE auto queue_machine::find_group(std::string const& topic_name,
                                                 std::string const& name) const
    -> group_state const* {
  topic_state const* const topic = find_topic(topic_name);
  if (topic == nullptr) return nullptr;
  auto const found = topic->groups.find(name);
  return found != topic->groups.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE synod::detail::queue_receive const* queue_machine::receive_of(
    receipt const& one) const {
  auto const found = receives.open.find({one.holder.value, one.request});
  return found != receives.open.end() ? &found->second : nullptr;
}

SYNOD_LAZY_INLINE fallible<> queue_machine::check_name(std::string const& name) const {
  if (name.empty()) return call_status::invalid_argument;
  if (name.size() > max_name_bytes) return call_status::name_too_long;
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::check_topic(std::string const& name,
                                                        topic_settings const& with) const {
  if (with.max_messages == 0 || with.max_bytes == 0 || with.visibility_timeout.count() <= 0 ||
      with.min_age.count() < 0 || (with.max_age.count() != 0 && with.max_age < with.min_age))
    return call_status::invalid_argument;
  if (topics.contains(name)) return {};
  if (topics.size() >= max_names) return call_status::too_many_names;
  return check_name(name);
}

SYNOD_LAZY_INLINE fallible<> queue_machine::check_receive(context const& in,
                                                          queue_calls::receive const& call) const {
  if (!in.has_lease(call.lease)) return call_status::lease_expired;
  if (call.limit == 0) return call_status::invalid_argument;
  if (receives.open.contains({call.lease.value, call.request})) return call_status::already_exists;
  auto const has_less_than = [&](std::uint64_t share) {
    group_state const* const group = find_group(call.topic, call.group);
    return (group != nullptr ? group->waiters.size() + group->holds.size() : 0) < share ||
           synod::detail::lease_has_less(
               receives.open, call.lease, share, [](auto const& one) { return 1 + one.held; });
  };
  if (!synod::detail::has_room(in, receives.open.size() + receives.held, max_waiters,
                               has_less_than))
    return call_status::too_many_waiters;
  if (find_group(call.topic, call.group) != nullptr) return {};
  if (!call.create) return call_status::not_found;
  topic_state const* const topic = find_topic(call.topic);
  if (in.version >= 3 && topic != nullptr && topic->missed(offset_gaps.skipped_in(call.topic)) != 0)
    return call_status::late_group;
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::check_receipts(std::vector<receipt> all) const {
  if (all.size() > max_operations) return call_status::too_many_operations;
  for (receipt const& one : all) {
    auto const* const from = receive_of(one);
    if (from == nullptr || from->ticket != one.ticket) return call_status::stale_receipt;
    if (!find_group(from->topic, from->group)->held_by({one.holder.value, one.request}, one.offset))
      return call_status::stale_receipt;
  }
  std::sort(all.begin(), all.end(), [](receipt const& a, receipt const& b) {
    return a.ticket != b.ticket ? a.ticket < b.ticket : a.offset < b.offset;
  });
  if (std::adjacent_find(all.begin(), all.end()) != all.end()) return call_status::invalid_argument;
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::check_messages(
    context const& in, std::span<outgoing const> all, std::span<receipt const> acknowledged) const {
  if (all.size() > max_operations) return call_status::too_many_operations;
  std::map<std::string, usage> added;
  for (outgoing const& one : all) {
    if (one.key.size() + one.body.size() > std::min(max_value_bytes, largest_response))
      return call_status::value_too_large;
    count(added[one.topic], one);
  }
  std::map<std::string, usage> freed = freed_by(in, acknowledged);
  std::uint64_t names = topics.size();
  for (auto& [name, needed] : added) {
    topic_state const* const topic = find_topic(name);
    topic_settings const& limits = settings_of(topic);
    if (auto const valid = check_topic(name, limits); !valid) return valid;
    if (topic == nullptr && ++names > max_names) return call_status::too_many_names;
    std::uint64_t const groups = topic != nullptr ? topic->charged_groups(extras_of(name)) : 0;
    needed.bytes += groups * needed.index_bytes;
    if (topic != nullptr && !limits.drop_oldest) {
      usage const& gone = freed[name];
      needed.messages += topic->records.size() - gone.messages;
      needed.bytes +=
          topic->charged_bytes(extras_of(name)) - gone.bytes - groups * gone.index_bytes;
    } else if (auto const* const more = details_of(name)) {  // what is not due cannot make room
      needed.messages += extras_of(name)->due_at.size();
      needed.bytes += more->pending_bytes + groups * more->pending_index_bytes;
    }
    if (needed.messages > limits.max_messages || needed.bytes > limits.max_bytes)
      return call_status::queue_full;
  }
  return {};
}

SYNOD_LAZY_INLINE auto queue_machine::freed_by(context const& in,
                                               std::span<receipt const> all) const
    -> std::map<std::string, usage> {
  std::map<std::string, usage> freed;
  for (receipt const& one : all) {
    auto const& from = *receive_of(one);
    topic_state const& topic = *find_topic(from.topic);
    if (topic.is_freed_by(*find_group(from.topic, from.group), one.offset, in.now))
      count(freed[from.topic], topic.record(one.offset));
  }
  return freed;
}

SYNOD_LAZY_INLINE std::vector<std::uint64_t> queue_machine::append(context const& in,
                                                                   std::span<outgoing const> all,
                                                                   duration delay) {
  std::vector<std::uint64_t> offsets;
  offsets.reserve(all.size());
  std::set<std::string> changed;
  for (outgoing const& one : all) {
    topic_state& topic = open_topic(one.topic);
    offsets.push_back(
        topic.append(scope_of(in, one.topic, delay != duration{} ? 1 : 0), one, delay));
    changed.insert(one.topic);
  }
  for (std::string const& name : changed) dispatch(in, name);
  return offsets;
}

SYNOD_LAZY_INLINE std::vector<message> queue_machine::messages_of(
    receive_id id, synod::detail::queue_receive const& from) const {
  topic_state const& topic = *find_topic(from.topic);
  group_state const& group = *find_group(from.topic, from.group);
  std::vector<message> held;
  held.reserve(from.offsets.size());
  for (std::uint64_t const offset : from.offsets) {
    if (auto const* const hold = group.held_by(id, offset)) {
      auto const& record = topic.record(offset);
      held.push_back({offset, record.key, record.body, hold->deliveries, group.dropped,
                      receipt{{id.first}, id.second, from.ticket, offset}});
    }
  }
  return held;
}

SYNOD_LAZY_INLINE std::string queue_machine::end_receive(context const& in, receive_id id,
                                                         bool has_failed) {
  synod::detail::queue_receive const ended = receives.open[id];
  auto const with = scope_of(in, ended.topic);
  topic_state& topic = topics[ended.topic];
  group_state& group = topic.groups[ended.group];
  if (ended.offsets.empty()) receives.open.erase(group.wake(in, ended.ticket));
  for (std::uint64_t const offset : ended.offsets) {
    if (group.held_by(id, offset) == nullptr) continue;
    has_failed ? topic.retry(with, group, offset, {failure_cause::consumer_lost})
               : topic_state::release(with, group, offset);
  }
  return ended.topic;
}

SYNOD_LAZY_INLINE void queue_machine::dispatch(context const& in, std::string const& name) {
  auto const with = scope_of(in, name);
  topic_state& topic = topics[name];
  topic.drop_overdue(with);
  for (auto& [group_name, group] : topic.groups) {
    while (!group.waiters.empty() && !group.backlog.ready.empty()) {
      receive_id const id = group.wake(in, group.next_waiter());
      if (in.has_lease({id.first})) {
        topic.assign(with, group, id, result_bytes());
      } else {  // it ended in this entry, and its hook has yet to run
        receives.open.erase(id);
      }
    }
  }
  std::uint64_t const due = topic.next_deadline(with);
  if (due == topic.scheduled) return;
  deadlines.erase({std::exchange(topic.scheduled, due), name});
  if (due != topic_state::none) deadlines.insert({{due, name}, true});
}

SYNOD_LAZY_INLINE void queue_machine::visit_limits(limit_visitor const& visit) {
  visit("queues.max_names", max_names);
  visit("queues.max_groups", max_groups, 1, 4096);
  visit("queues.max_name_bytes", max_name_bytes, 1, 16'384);
  visit("queues.max_value_bytes", max_value_bytes, 1, largest_response);
  visit("queues.max_operations", max_operations, 1, 100'000);
  visit("queues.max_result_bytes", max_result_bytes, 1, largest_response);
  visit("queues.max_waiters", max_waiters);
  visit("queues.max_producers", max_producers);
  visit("queues.producer_ttl_ms", producer_ttl);
  visit("queues.defaults.max_messages", defaults.max_messages);
  visit("queues.defaults.max_bytes", defaults.max_bytes);
  visit("queues.defaults.max_deliveries", defaults.max_deliveries, 0);
}

SYNOD_LAZY_INLINE void queue_machine::era_began(context const&, era const& begun) {
  offset_gaps.begin_era(begun);
  for (auto const& each : decltype(topics){topics}) {
    topic_state& topic = topics[each.first];
    offset_gaps.skip(each.first, topic.produced, begun.advance(topic.produced));
  }
  receives.last_ticket = begun.advance(receives.last_ticket);
  // A producer may have been replaced, or its latest messages lost. It learns that by opening
  // again.
  producers.last_epoch = begun.advance(producers.last_epoch);
  for (auto const& each : decltype(producers.by_name){producers.by_name})
    producers.by_name[each.first].epoch = producers.last_epoch;
}

}  // namespace synod::inline SYNOD_ABI::coordination
