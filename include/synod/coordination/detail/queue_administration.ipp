// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/queue_machine.hpp that manage and inspect topics and groups.
#pragma once

#include "synod/coordination/queue_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<std::vector<message>> queue_machine::query(
    queue_calls::list_dead_letters const& call) const {
  group_state const* const group = find_group(call.topic, call.group);
  if (group == nullptr) return call_status::not_found;
  topic_state const& topic = *find_topic(call.topic);
  std::vector<message> letters;
  synod::detail::queue_page page{max_operations, result_bytes()};
  for (auto at = group->dead.upper_bound(call.after); at != group->dead.end(); ++at) {
    auto const& record = topic.record(at->first);
    if (!page.admit(synod::detail::queued_bytes(record))) break;
    letters.push_back({at->first, record.key, record.body, at->second, group->dropped});
  }
  return letters;
}

SYNOD_LAZY_INLINE fallible<page<dead_letter_info, std::uint64_t>> queue_machine::query(
    queue_calls::describe_dead_letters const& call) const {
  group_state const* const group = find_group(call.topic, call.group);
  if (group == nullptr) return call_status::not_found;
  topic_state const& topic = *find_topic(call.topic);
  auto const* const more = details_of(call.topic);
  page<dead_letter_info, std::uint64_t> found;
  synod::detail::queue_page room{max_operations, result_bytes()};
  for (auto at = group->dead.lower_bound(call.cursor.value_or(0));
       at != group->dead.end() && !found.next; ++at) {
    auto const& record = topic.record(at->first);
    delivery_failure failure;
    if (more != nullptr) {
      auto const noted = more->failures.find({at->first, call.group});
      if (noted != more->failures.end()) failure = noted->second;
    }
    if (room.admit(synod::detail::queued_bytes(record) + 32 + failure.reason.size())) {
      found.items.push_back(
          {{at->first, record.key, record.body, at->second, group->dropped}, std::move(failure)});
    } else {
      found.next = at->first;
    }
  }
  return found;
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::resolve_dead_letters const& call) {
  if (call.offsets.size() > max_operations) return call_status::too_many_operations;
  if (find_group(call.topic, call.group) == nullptr) return call_status::not_found;
  topic_state& topic = topics[call.topic];
  group_state& group = topic.groups[call.group];
  for (std::uint64_t const offset : call.offsets) {
    if (!group.dead.contains(offset)) return call_status::not_found;
  }
  for (auto const offset : std::set<std::uint64_t>(call.offsets.begin(), call.offsets.end())) {
    auto const with = scope_of(in, call.topic);
    if (with.details != nullptr) with.details->failures.erase({offset, call.group});
    if (call.discard) {
      topic.acknowledge(with, group, offset);
    } else {
      group.dead.erase(offset);
      group.backlog.add(topic.record(offset).key, offset);
    }
  }
  dispatch(in, call.topic);
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::configure_topic const& call) {
  topic_settings const next = settings_after(call);
  if (auto const valid = check_topic(call.topic, next); !valid) return valid;
  topic_state& topic = open_topic(call.topic);
  // Otherwise the next produce would have to drop any number of messages.
  if (next.drop_oldest &&
      (topic.records.size() > next.max_messages || topic.bytes > next.max_bytes))
    return call_status::queue_full;
  topic.settings = next;
  dispatch(in, call.topic);
  return {};
}

SYNOD_LAZY_INLINE bool queue_machine::allowed_when_full(
    queue_calls::configure_topic const& call) const {
  return topics.contains(call.topic);
}

SYNOD_LAZY_INLINE topic_settings
queue_machine::settings_after(queue_calls::configure_topic const& call) const {
  return synod::detail::merged_settings(call.settings, call.unchanged,
                                        settings_of(find_topic(call.topic)));
}

SYNOD_LAZY_INLINE bool queue_machine::shortens_retention(
    queue_calls::configure_topic const& call) const {
  topic_state const* const topic = find_topic(call.topic);
  return topic != nullptr && !topic->records.empty() &&
         synod::detail::shortens(topic->settings, settings_after(call));
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::set_backoff const& call) {
  auto const* const more = details_of(call.topic);
  retry_backoff const next = synod::detail::merged_settings(
      call.backoff, call.unchanged, more != nullptr ? more->backoff : retry_backoff{});
  if (next.initial.count() < 0 || next.max < next.initial) return call_status::invalid_argument;
  if (auto const valid = check_topic(call.topic, settings_of(find_topic(call.topic))); !valid)
    return valid;
  open_topic(call.topic);
  scope_of(in, call.topic, 2).details->backoff = next;
  dispatch(in, call.topic);
  return {};
}

SYNOD_LAZY_INLINE fallible<retry_backoff> queue_machine::query(
    queue_calls::get_backoff const& call) const {
  if (!topics.contains(call.topic)) return call_status::not_found;
  auto const* const more = details_of(call.topic);
  return more != nullptr ? more->backoff : retry_backoff{};
}

SYNOD_LAZY_INLINE bool queue_machine::allowed_when_full(
    queue_calls::set_backoff const& call) const {
  return topics.contains(call.topic);
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(queue_calls::create_group const& call) {
  if (find_group(call.topic, call.group) != nullptr) return {};
  topic_state const* const topic = find_topic(call.topic);
  if (auto const valid = check_name(call.group); !valid) return valid;
  if (auto const valid = check_topic(call.topic, settings_of(topic)); !valid) return valid;
  if ((topic != nullptr ? topic->groups.size() : 0) >= max_groups)
    return call_status::too_many_names;
  if (auto const* const more = extras_of(call.topic); more != nullptr && !topic->groups.empty()) {
    if ((topic->charged_bytes(more) + more->index_bytes) / max_overshoot >
        std::max(topic->settings.max_bytes, topic->bytes))
      return call_status::queue_full;
  }
  open_topic(call.topic).add_group(call.group, offset_gaps.skipped_in(call.topic));
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::delete_group const& call) {
  if (find_group(call.topic, call.group) == nullptr) return call_status::not_found;
  auto const with = scope_of(in, call.topic);
  topic_state& topic = topics[call.topic];
  topic.erase_group(in, with, call.group);
  std::uint64_t budget = expiry_budget;
  topic.expire(with, budget);
  dispatch(in, call.topic);
  return {};
}

SYNOD_LAZY_INLINE fallible<> queue_machine::apply(context const& in,
                                                  queue_calls::delete_topic const& call) {
  if (!topics.contains(call.topic)) return call_status::not_found;
  topic_state& topic = topics[call.topic];
  for (auto& each : topic.groups) each.second.end_receives(in, receives);
  deadlines.erase({topic.scheduled, call.topic});
  if (synod::detail::has_history_rules) offset_gaps.erase(call.topic, topic.produced);
  topics.erase(call.topic);
  extras.erase(call.topic);
  details.erase(call.topic);
  return {};
}

SYNOD_LAZY_INLINE fallible<topic_statistics> queue_machine::query(
    queue_calls::describe_topic const& call) const {
  topic_state const* const topic = find_topic(call.topic);
  if (topic == nullptr) return call_status::not_found;
  return topic->statistics(extras_of(call.topic), offset_gaps.skipped_in(call.topic));
}

SYNOD_LAZY_INLINE std::vector<std::string> queue_machine::query(
    queue_calls::list_topics const& call) const {
  std::vector<std::string> names;
  synod::detail::queue_page page{max_operations, result_bytes()};
  for (auto at = topics.upper_bound(call.after);
       at != topics.end() && page.admit(at->first.size() + sizeof(std::uint32_t)); ++at)
    names.push_back(at->first);
  return names;
}

SYNOD_LAZY_INLINE fallible<page<message, std::uint64_t>> queue_machine::query(
    queue_calls::peek const& call) const {
  topic_state const* const topic = find_topic(call.topic);
  group_state const* const group = find_group(call.topic, call.group);
  if (topic == nullptr || (group == nullptr && !call.group.empty())) return call_status::not_found;
  page<message, std::uint64_t> found;
  synod::detail::queue_page room{max_operations, result_bytes()};
  auto at = topic->records.lower_bound(call.cursor.value_or(0));
  for (auto budget = expiry_budget; at != topic->records.end() && budget != 0; ++at, --budget) {
    auto const& [offset, record] = *at;
    if (group != nullptr && (group->done.contains(offset) || group->dead.contains(offset)))
      continue;
    if (!room.admit(synod::detail::queued_bytes(record))) break;
    found.items.push_back({offset, record.key, record.body});
    if (group != nullptr) found.items.back().deliveries = group->deliveries_of(offset);
  }
  if (at != topic->records.end()) found.next = at->first;
  return found;
}

SYNOD_LAZY_INLINE fallible<std::map<std::string, duration>> queue_machine::apply(
    context const& in, queue_calls::measure_lag const& call) {
  topic_state const* const topic = find_topic(call.topic);
  if (topic == nullptr) return call_status::not_found;
  std::map<std::string, duration> ages;
  auto const* const more = details_of(call.topic);
  for (auto const& [name, group] : topic->groups)
    ages[name] = synod::detail::queue_lag(*topic, more, &group, in.now);
  if (ages.empty() && in.version >= 2)
    ages[""] = synod::detail::queue_lag(*topic, more, nullptr, in.now);
  return ages;
}

SYNOD_LAZY_INLINE fallible<queue_calls::purge_result> queue_machine::apply(
    context const& in, queue_calls::purge const& call) {
  if (call.group.empty() ? !topics.contains(call.topic)
                         : find_group(call.topic, call.group) == nullptr)
    return call_status::not_found;
  auto const with = scope_of(in, call.topic);
  topic_state& topic = topics[call.topic];
  group_state* const group = call.group.empty() ? nullptr : &topic.groups[call.group];
  queue_calls::purge_result progress;
  queue_calls::purge rest{call.topic, call.group, call.first, std::min(call.last, topic.produced)};
  for (std::uint64_t budget = expiry_budget; !progress.rest; --budget) {
    auto const next = topic.records.lower_bound(rest.first);
    if (next == topic.records.end() || next->first > rest.last) break;
    std::uint64_t const offset = next->first;
    rest.first = offset + 1;
    if (topic.purge(with, group, offset)) ++progress.dropped;
    if (budget == 1) progress.rest = rest;
  }
  dispatch(in, call.topic);
  return progress;
}

}  // namespace synod::inline SYNOD_ABI::coordination
