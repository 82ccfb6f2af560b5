// SPDX-License-Identifier: BSL-1.0
// The metrics and the status table of a `queue_machine`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/coordination/detail/queue_topic.hpp"
#include "synod/coordination/queue_calls.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The age of the group's oldest message that is ready, in flight or waiting for a retry. For a
/// null group, that of the topic's oldest due message. Zero if there is none. `Topic` is
/// `queue_topic`.
template <class Topic>
duration queue_lag(Topic const& topic, queue_details const* details, queue_group const* group,
                   instant now) {
  instant oldest = now;
  // Only delayed messages can be younger than those behind them. It looks past a bounded number.
  auto const look_at = [&](auto const& by_offset) {
    int left = 1000;
    for (auto const& each : by_offset) {
      oldest = std::min(oldest, topic.start_of(details, each.first));
      if (details == nullptr || !details->starts.contains(each.first) || --left == 0) return;
    }
  };
  look_at((group != nullptr ? group->backlog : topic.unread).ready);
  if (group != nullptr) look_at(group->holds);
  return now - oldest;
}

/// `to` is a `status_report`. Only some groups get labels and rows: those with the highest lag and
/// the most dead letters, which alerts need, and those with the most unfinished messages. A topic
/// without groups counts as one with an unnamed group.
void report_queues(auto const& machine, auto& to) {
  struct row {
    std::string const* topic;
    std::string group;
    coordination::group_statistics counts;
    std::uint64_t lag_seconds;

    std::uint64_t size() const noexcept { return counts.backlog() + counts.dead_letters; }
  };
  std::vector<row> rows;
  std::uint64_t groups = 0, messages = 0, bytes = 0, backlog = 0, dead_letters = 0;
  auto const keep_largest = [&] {
    std::stable_sort(rows.begin(), rows.end(),
                     [](row const& a, row const& b) { return a.size() > b.size(); });
    if (rows.size() <= to.max_rows) return;
    auto const keep_highest = [&](std::size_t place, auto const& of) {  // in the last rows
      auto const last = rows.begin() + static_cast<std::ptrdiff_t>(place);
      std::iter_swap(last, std::max_element(last, rows.end(), [&](row const& a, row const& b) {
                       return of(a) < of(b);
                     }));
    };
    keep_highest(to.max_rows - 2, [](row const& one) { return one.lag_seconds; });
    keep_highest(to.max_rows - 1, [](row const& one) { return one.counts.dead_letters; });
    rows.resize(to.max_rows);
  };
  for (auto const& [name, topic] : machine.topics) {
    coordination::topic_statistics all = topic.statistics(machine.extras_of(name), 0);
    messages += all.messages;
    bytes += all.bytes;
    if (all.groups.empty()) all.groups[""].ready = all.messages;
    groups += all.groups.size();
    for (auto const& [group, counts] : all.groups) {
      backlog += counts.backlog();
      dead_letters += counts.dead_letters;
      auto const found = topic.groups.find(group);
      duration const lag =
          queue_lag(topic, machine.details_of(name),
                    found != topic.groups.end() ? &found->second : nullptr, to.now);
      rows.push_back({&name, group, counts, lag.ns / 1'000'000'000});
    }
    if (rows.size() > 4 * to.max_rows) keep_largest();
  }
  keep_largest();
  to.add("queue_topics", "Topics.", machine.topics.size());
  to.add("queue_messages", "Stored messages of all topics.", messages);
  to.add("queue_bytes", "Bytes that count against max_bytes, in all topics.", bytes);
  to.add("queue_backlog", "Unfinished messages of all groups.", backlog);
  to.add("queue_in_flight", "Messages that consumers hold.", machine.receives.held);
  to.add("queue_dead_letters", "Dead letters of all groups.", dead_letters);
  auto& table = to.table(
      "Queues",
      {"topic", "group", "backlog", "lag (s)", "in flight", "delayed", "dead letters", "waiters"},
      groups);
  for (auto const& [topic, group, counts, lag_seconds] : rows) {
    to.label({{"topic", *topic}, {"group", group}});
    to.add("queue_group_backlog", "Unfinished messages of a group.", counts.backlog());
    to.add("queue_group_lag_seconds",
           "Age of a group's oldest message that is ready, in flight or waiting for a retry.",
           lag_seconds);
    to.add("queue_group_in_flight", "Messages that a group's consumers hold.", counts.in_flight);
    to.add("queue_group_dead_letters", "Dead letters of a group.", counts.dead_letters);
    to.add("queue_group_acknowledged_total", "Messages that a group has acknowledged.",
           counts.acknowledged);
    to.add("queue_group_dropped_total", "Messages that a group has lost to retention or a purge.",
           counts.dropped);
    table.add(*topic, group, counts.backlog(), lag_seconds, counts.in_flight, counts.delayed,
              counts.dead_letters, counts.waiters);
  }
  to.label({});
}

}  // namespace synod::inline SYNOD_ABI::detail
