// SPDX-License-Identifier: BSL-1.0
// The state machine of message queues. Its handles are in queue.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/coordination/detail/queue_producers.hpp"
#include "synod/coordination/detail/queue_topic.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/machine/blocking.hpp"
#include "synod/machine/lease_table.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Use it as `with_leases<queue_machine>`, or as a `part` next to a `lease_table`.
struct queue_machine {
  using calls = synod::calls<
      queue_calls::settle, queue_calls::acknowledge, queue_calls::nack, queue_calls::extend,
      queue_calls::receive, queue_calls::assigned, queue_calls::withdraw,
      queue_calls::open_producer, queue_calls::produce_in_sequence, queue_calls::delete_producer,
      queue_calls::list_dead_letters, queue_calls::resolve_dead_letters,
      queue_calls::configure_topic, queue_calls::create_group, queue_calls::delete_group,
      queue_calls::delete_topic, queue_calls::describe_topic, queue_calls::list_topics>;
  static constexpr bool snapshot_by_copy = true;

  std::uint64_t max_names = 10'000;  ///< topics
  std::uint64_t max_groups = 64;     ///< per topic
  std::uint64_t max_name_bytes = 256;
  std::uint64_t max_value_bytes = 1'000'000;  ///< key plus body; cannot be raised
  /// Messages or receipts per command. A producer may repeat this many of its latest messages.
  std::uint64_t max_operations = 1000;
  std::uint64_t max_result_bytes = 256 << 10;  ///< cuts a batch short, but not below one message
  std::uint64_t max_waiters = 100'000;         ///< open receives plus messages in flight
  std::uint64_t max_producers = 10'000;
  duration producer_ttl = hours(168);  ///< since its last use
  topic_settings defaults{};           ///< for topics that are created by their first use

  cow_map<std::string, synod::detail::queue_topic> topics{};
  cow_map<std::pair<std::uint64_t, std::string>, bool> deadlines{};  ///< nanoseconds, then topic
  synod::detail::queue_receives receives{};
  synod::detail::queue_producers producers{};

  // --- producing ---

  /// `apply` rejects the command exactly if this does.
  fallible<> validate(context const& in, queue_calls::settle const& call) const {
    if (auto const valid = check_receipts(call.acknowledge); !valid) return valid;
    return check_messages(in, call.produce, call.acknowledge);
  }
  fallible<std::vector<std::uint64_t>> apply(context const& in, queue_calls::settle const& call) {
    auto const valid =
        SYNOD_MUTANT(queue_settles_in_part, validate(in, call), check_messages(in, call.produce));
    if (!valid) return valid.status();
    (void)apply(in, queue_calls::acknowledge{call.acknowledge});
    return append(in, call.produce);
  }
  fallible<queue_calls::producer_position> apply(context const& in,
                                                 queue_calls::open_producer const& call) {
    if (auto const valid = check_name(call.name); !valid) return valid.status();
    if (producers.by_name.size() >= max_producers && !producers.by_name.contains(call.name))
      return call_status::too_many_producers;
    auto& opened = producers.keep_until(call.name, in.now + producer_ttl);
    opened.epoch = SYNOD_MUTANT(queue_reuses_epochs, ++producers.last_epoch, opened.epoch + 1);
    return queue_calls::producer_position{opened.epoch, opened.next_sequence};
  }
  fallible<std::vector<std::uint64_t>> apply(context const& in,
                                             queue_calls::produce_in_sequence const& call) {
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
      if (SYNOD_MUTANT(queue_numbers_batches, true, offsets.empty()))
        sender.remember(call.messages[offsets.size()], offset, max_operations);
      offsets.push_back(offset);
    }
    return offsets;
  }
  fallible<> apply(queue_calls::delete_producer const& call) {
    if (!producers.by_name.contains(call.name)) return call_status::not_found;
    producers.erase(call.name);
    return {};
  }

  // --- consuming ---

  fallible<std::optional<std::vector<message>>> apply(context const& in,
                                                      queue_calls::receive const& call) {
    if (auto const valid = check_receive(in, call); !valid) return valid.status();
    if (auto const created = apply(queue_calls::create_group{call.topic, call.group}); !created)
      return created.status();
    topic_state& topic = topics[call.topic];
    group_state& group = topic.groups[call.group];
    if (group.backlog.ready.empty() && !call.wait) return std::vector<message>{};
    receive_id const id{call.lease.value, call.request};
    receives.open[id] = {call.topic, call.group, std::min(call.limit, max_operations),
                         call.visibility_timeout, ++receives.last_ticket};
    if (group.backlog.ready.empty()) {
      group.waiters[receives.last_ticket] = id;
      return std::nullopt;
    }
    topic.assign(receives, group, id, result_bytes(), in.now);
    dispatch(in, call.topic);
    return messages_of(id, receives.open[id]);
  }
  blocking<std::vector<message>> query(queue_calls::assigned const& call) const {
    auto const found = receives.open.find({call.lease.value, call.request});
    if (found == receives.open.end()) return std::vector<message>{};
    if (found->second.offsets.empty())
      return wait_on(synod::detail::queue_wake_space, found->second.ticket);
    return messages_of(found->first, found->second);
  }
  void apply(context const& in, queue_calls::withdraw const& call) {
    receive_id const id{call.lease.value, call.request};
    if (receives.open.contains(id))
      dispatch(in, end_receive(in, id, SYNOD_MUTANT(queue_counts_withdrawals, false, true)));
  }
  fallible<> apply(context const& in, queue_calls::acknowledge const& call) {
    return for_each_receipt(in, call.receipts, [&](auto& topic, auto& group, std::uint64_t offset) {
      topic.acknowledge(receives, group, offset, in.now);
    });
  }
  fallible<> apply(context const& in, queue_calls::nack const& call) {
    return for_each_receipt(in, call.receipts, [&](auto& topic, auto& group, std::uint64_t offset) {
      topic.retry(receives, group, offset, in.now, call.delay, call.dead_letter);
    });
  }
  fallible<> apply(context const& in, queue_calls::extend const& call) {
    if (call.timeout == duration{}) return call_status::invalid_argument;
    return for_each_receipt(in, call.receipts, [&](auto&, auto& group, std::uint64_t offset) {
      group.move_deadline(offset, in.now + call.timeout);
    });
  }

  // --- dead letters ---

  fallible<std::vector<message>> query(queue_calls::list_dead_letters const& call) const {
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
  fallible<> apply(context const& in, queue_calls::resolve_dead_letters const& call) {
    if (call.offsets.size() > max_operations) return call_status::too_many_operations;
    if (find_group(call.topic, call.group) == nullptr) return call_status::not_found;
    topic_state& topic = topics[call.topic];
    group_state& group = topic.groups[call.group];
    for (std::uint64_t const offset : call.offsets) {
      if (!group.dead.contains(offset)) return call_status::not_found;
    }
    for (auto const offset : std::set<std::uint64_t>(call.offsets.begin(), call.offsets.end())) {
      if (call.discard) {
        topic.acknowledge(receives, group, offset, in.now);
      } else {
        group.dead.erase(offset);
        group.backlog.add(topic.record(offset).key, offset);
      }
    }
    dispatch(in, call.topic);
    return {};
  }

  // --- topics and groups ---

  fallible<> apply(context const& in, queue_calls::configure_topic const& call) {
    if (auto const valid = check_topic(call.topic, call.settings); !valid) return valid;
    topic_state& topic = open_topic(call.topic);
    // Otherwise the next produce would have to drop any number of messages.
    if (call.settings.drop_oldest && topic.exceeds(call.settings)) return call_status::queue_full;
    topic.settings = call.settings;
    dispatch(in, call.topic);
    return {};
  }
  fallible<> apply(queue_calls::create_group const& call) {
    if (find_group(call.topic, call.group) != nullptr) return {};
    topic_state const* const topic = find_topic(call.topic);
    if (auto const valid = check_name(call.group); !valid) return valid;
    if (auto const valid = check_topic(call.topic, settings_of(topic)); !valid) return valid;
    if ((topic != nullptr ? topic->groups.size() : 0) >= max_groups)
      return call_status::too_many_names;
    open_topic(call.topic).add_group(call.group);
    return {};
  }
  fallible<> apply(context const& in, queue_calls::delete_group const& call) {
    if (find_group(call.topic, call.group) == nullptr) return call_status::not_found;
    topic_state& topic = topics[call.topic];
    topic.groups[call.group].end_receives(in, receives);
    topic.groups.erase(call.group);
    topic.sweep_from = 0;
    std::uint64_t budget = expiry_budget;
    topic.expire(receives, in.now, budget);
    dispatch(in, call.topic);
    return {};
  }
  fallible<> apply(context const& in, queue_calls::delete_topic const& call) {
    if (!topics.contains(call.topic)) return call_status::not_found;
    topic_state& topic = topics[call.topic];
    for (auto& each : topic.groups) each.second.end_receives(in, receives);
    deadlines.erase({topic.scheduled, call.topic});
    topics.erase(call.topic);
    return {};
  }
  fallible<topic_statistics> query(queue_calls::describe_topic const& call) const {
    topic_state const* const topic = find_topic(call.topic);
    if (topic == nullptr) return call_status::not_found;
    return topic->statistics();
  }
  std::vector<std::string> query(queue_calls::list_topics const& call) const {
    std::vector<std::string> names;
    synod::detail::queue_page page{max_operations, result_bytes()};
    for (auto at = topics.upper_bound(call.after);
         at != topics.end() && page.admit(at->first.size() + sizeof(std::uint32_t)); ++at)
      names.push_back(at->first);
    return names;
  }

  // --- time ---

  void lease_ended(context const& in, lease_id ended) {
    std::set<std::string> changed;
    for (;;) {
      auto const next = receives.open.lower_bound({ended.value, 0});
      if (next == receives.open.end() || next->first.first != ended.value) break;
      changed.insert(end_receive(in, next->first, true));
    }
    for (std::string const& name : changed) dispatch(in, name);
  }
  std::optional<instant> next_deadline() const {
    std::uint64_t const first = std::min(first_of(deadlines), first_of(producers.deadlines));
    if (first == topic_state::none) return std::nullopt;
    return instant{first};
  }
  void expire(context const& in) {
    std::uint64_t budget = expiry_budget;
    auto const is_due = [&](auto const& all) {
      return budget != 0 && !all.empty() && first_of(all) <= in.now.ns;
    };
    for (; is_due(producers.deadlines); --budget)
      producers.erase(producers.deadlines.begin()->first.second);
    while (is_due(deadlines)) {
      std::string const name = deadlines.begin()->first.second;
      topics[name].expire(receives, in.now, budget);
      dispatch(in, name);
    }
  }

 private:
  using topic_state = synod::detail::queue_topic;
  using group_state = synod::detail::queue_group;
  using receive_id = synod::detail::receive_id;
  struct usage {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
  };

  static constexpr std::uint64_t expiry_budget = 4096;          // messages per entry
  static constexpr std::uint64_t largest_response = 1'000'000;  // a service sends up to 1 MiB

  static std::uint64_t first_of(cow_map<std::pair<std::uint64_t, std::string>, bool> const& all) {
    return all.empty() ? topic_state::none : all.begin()->first.first;
  }
  std::uint64_t result_bytes() const { return std::min(max_result_bytes, largest_response); }
  topic_settings const& settings_of(topic_state const* topic) const {
    return topic != nullptr ? topic->settings : defaults;
  }
  topic_state const* find_topic(std::string const& name) const {
    auto const found = topics.find(name);
    return found != topics.end() ? &found->second : nullptr;
  }
  group_state const* find_group(std::string const& topic_name, std::string const& name) const {
    topic_state const* const topic = find_topic(topic_name);
    if (topic == nullptr) return nullptr;
    auto const found = topic->groups.find(name);
    return found != topic->groups.end() ? &found->second : nullptr;
  }
  synod::detail::queue_receive const* receive_of(receipt const& one) const {
    auto const found = receives.open.find({one.holder.value, one.request});
    return found != receives.open.end() ? &found->second : nullptr;
  }

  fallible<> check_name(std::string const& name) const {
    if (name.empty()) return call_status::invalid_argument;
    if (name.size() > max_name_bytes) return call_status::name_too_long;
    return {};
  }
  fallible<> check_topic(std::string const& name, topic_settings const& with) const {
    if (with.max_messages == 0 || with.max_bytes == 0 || with.visibility_timeout.count() <= 0 ||
        with.min_age.count() < 0 || (with.max_age.count() != 0 && with.max_age < with.min_age))
      return call_status::invalid_argument;
    if (topics.size() >= max_names && !topics.contains(name)) return call_status::too_many_names;
    return check_name(name);
  }
  fallible<> check_receive(context const& in, queue_calls::receive const& call) const {
    if (!in.has_lease(call.lease)) return call_status::lease_expired;
    if (call.limit == 0) return call_status::invalid_argument;
    if (receives.open.contains({call.lease.value, call.request}))
      return call_status::already_exists;
    if (receives.open.size() + receives.held >= max_waiters) return call_status::too_many_waiters;
    if (!call.create && find_group(call.topic, call.group) == nullptr)
      return call_status::not_found;
    return {};
  }
  fallible<> check_receipts(std::vector<receipt> all) const {
    if (all.size() > max_operations) return call_status::too_many_operations;
    for (receipt const& one : all) {
      auto const* const from = receive_of(one);
      if (from == nullptr || SYNOD_MUTANT(queue_ignores_tickets, from->ticket != one.ticket, false))
        return call_status::stale_receipt;
      if (!find_group(from->topic, from->group)
               ->held_by({one.holder.value, one.request}, one.offset))
        return call_status::stale_receipt;
    }
    std::sort(all.begin(), all.end(), [](receipt const& a, receipt const& b) {
      return a.ticket != b.ticket ? a.ticket < b.ticket : a.offset < b.offset;
    });
    if (std::adjacent_find(all.begin(), all.end()) != all.end())
      return call_status::invalid_argument;
    return {};
  }
  /// The space that `acknowledged` will free counts, so a full topic can feed itself.
  fallible<> check_messages(context const& in, std::span<outgoing const> all,
                            std::span<receipt const> acknowledged = {}) const {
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
      if (topic != nullptr && !limits.drop_oldest) {
        needed.messages += topic->records.size() - freed[name].messages;
        needed.bytes += topic->bytes - freed[name].bytes;
      }
      if (needed.messages > limits.max_messages || needed.bytes > limits.max_bytes)
        return call_status::queue_full;
    }
    return {};
  }
  std::map<std::string, usage> freed_by(context const& in, std::span<receipt const> all) const {
    std::map<std::string, usage> freed;
    for (receipt const& one : all) {
      auto const& from = *receive_of(one);
      topic_state const& topic = *find_topic(from.topic);
      if (topic.is_freed_by(*find_group(from.topic, from.group), one.offset, in.now))
        count(freed[from.topic], topic.record(one.offset));
    }
    return freed;
  }
  static void count(usage& sum, auto const& one) {
    ++sum.messages;
    sum.bytes += synod::detail::queued_bytes(one);
  }

  topic_state& open_topic(std::string const& name) {
    if (!topics.contains(name)) topics[name].settings = defaults;
    return topics[name];
  }
  std::vector<std::uint64_t> append(context const& in, std::span<outgoing const> all) {
    std::vector<std::uint64_t> offsets;
    offsets.reserve(all.size());
    std::set<std::string> changed;
    for (outgoing const& one : all) {
      offsets.push_back(open_topic(one.topic).append(receives, one, in.now));
      changed.insert(one.topic);
    }
    for (std::string const& name : changed) dispatch(in, name);
    return offsets;
  }
  template <class Action>
  fallible<> for_each_receipt(context const& in, std::vector<receipt> const& all, Action action) {
    if (auto const valid = check_receipts(all); !valid) return valid;
    std::set<std::string> changed;
    for (receipt const& one : all) {
      auto const& from = *receive_of(one);
      changed.insert(from.topic);
      topic_state& topic = topics[from.topic];
      action(topic, topic.groups[from.group], one.offset);
    }
    for (std::string const& name : changed) dispatch(in, name);
    return {};
  }
  std::vector<message> messages_of(receive_id id, synod::detail::queue_receive const& from) const {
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
  /// Returns the topic, which needs a `dispatch`.
  std::string end_receive(context const& in, receive_id id, bool has_failed) {
    synod::detail::queue_receive const ended = receives.open[id];
    topic_state& topic = topics[ended.topic];
    group_state& group = topic.groups[ended.group];
    if (ended.offsets.empty()) receives.open.erase(group.wake(in, ended.ticket));
    for (std::uint64_t const offset : ended.offsets) {
      if (group.held_by(id, offset) == nullptr) continue;
      if (has_failed) {
        topic.retry(receives, group, offset, in.now);
      } else {
        group.backlog.ready.insert({offset, group.end_hold(receives, offset).deliveries - 1});
      }
    }
    return ended.topic;
  }
  /// Follows every change to a topic: serves its waiters and updates its deadline.
  void dispatch(context const& in, std::string const& name) {
    topic_state& topic = topics[name];
    for (auto& [group_name, group] : topic.groups) {
      while (!group.waiters.empty() && !group.backlog.ready.empty()) {
        receive_id const id = group.wake(in, group.next_waiter());
        if (in.has_lease({id.first})) {
          topic.assign(receives, group, id, result_bytes(), in.now);
        } else {  // it ended in this entry, and its hook has yet to run
          receives.open.erase(id);
        }
      }
    }
    std::uint64_t const due = topic.next_deadline();
    if (due == topic.scheduled) return;
    deadlines.erase({std::exchange(topic.scheduled, due), name});
    if (due != topic_state::none) deadlines.insert({{due, name}, true});
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
