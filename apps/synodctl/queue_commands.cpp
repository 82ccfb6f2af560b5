// SPDX-License-Identifier: BSL-1.0
// synodctl queues.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>
#include "apps/synodctl/session.hpp"

namespace synodctl {

namespace {

struct queue_arguments {
  std::string topic;
  std::string group;
  std::string key;
  std::string body;
  synod::duration delay;
  std::uint64_t from = 0;
  std::uint64_t limit = 10;
  std::vector<std::uint64_t> offsets;

  std::string subject() const {
    return named("topic", topic) + (group.empty() ? "" : ", " + named("group", group));
  }
};

void show_topic(session& in, std::string const& topic, bool may_be_gone, table::writer& out) {
  auto const found = co::queue{in.cluster()}.statistics(topic);
  if (may_be_gone && found.status() == synod::call_status::not_found) return;
  co::topic_statistics all = need(found, named("topic", topic));
  std::map<std::string, synod::duration> ages;
  if (std::ranges::any_of(all.groups,
                          [](auto const& each) { return each.second.backlog() != 0; })) {
    auto const measured = co::admin{in.cluster()}.lag(topic);
    if (measured.status() != synod::call_status::not_found)
      ages = need(measured, named("topic", topic));
  }
  if (all.groups.empty()) all.groups[""].ready = all.messages;
  for (auto const& [group, one] : all.groups) {
    out.row({topic, all.messages, all.bytes, group, one.backlog(),
             static_cast<double>(ages[group].ns) / 1e9, one.in_flight, one.delayed,
             one.dead_letters, one.dropped, one.waiters});
  }
}

void list_topics(session& in, std::string const& only) {
  table::writer out = in.rows({{"topic"},
                               {"depth"},
                               {"bytes"},
                               {"group"},
                               {"backlog"},
                               {"lag_seconds", 1},
                               {"in_flight"},
                               {"delayed"},
                               {"dead_letters"},
                               {"dropped"},
                               {"waiters"}});
  if (!only.empty()) show_topic(in, only, false, out);
  for (std::string after; only.empty();) {
    auto const names = need(co::queue{in.cluster()}.topics(after), "queues");
    if (names.empty()) break;
    for (std::string const& each : names) show_topic(in, each, true, out);
    after = names.back();
  }
  out.end();
}

void show_messages(session const& in, std::vector<co::message> const& all) {
  table::writer out = in.rows({{"offset"}, {"deliveries"}, {"key"}, {"body"}});
  for (co::message const& one : all) out.row({one.offset, one.deliveries, one.key, one.body});
  out.end();
}

void peek(session& in, queue_arguments const& given) {
  std::vector<co::message> all;
  for_all(co::admin{in.cluster()}.peek(given.topic, given.group, given.from), given.subject(),
          [&](co::message const& one) {
            all.push_back(one);
            return all.size() < given.limit;
          });
  show_messages(in, all);
}

void list_dead_letters(session& in, queue_arguments const& given) {
  std::vector<co::message> all;
  for (std::uint64_t after = given.from == 0 ? 0 : given.from - 1; all.size() < given.limit;
       after = all.back().offset) {
    auto const page = need(co::queue{in.cluster()}.dead_letters(given.topic, given.group, after),
                           given.subject());
    if (page.empty()) break;
    for (co::message const& one : page) {
      if (all.size() < given.limit) all.push_back(one);
    }
  }
  show_messages(in, all);
}

void replay(session& in, queue_arguments const& given) {
  std::uint64_t count = given.offsets.size();
  if (count == 0) {
    count = need(co::admin{in.cluster()}.redrive_all(given.topic, given.group), given.subject());
  } else {
    need(co::queue{in.cluster()}.redrive(given.topic, given.group, given.offsets), given.subject());
  }
  in.record({{"replayed", count}});
}

void purge(session& in, queue_arguments const& given) {
  co::topic_statistics const all =
      need(co::queue{in.cluster()}.statistics(given.topic), given.subject());
  in.confirm("Drop the messages and dead letters of " + given.subject() + " (" +
             std::to_string(all.messages) + " stored)?");
  in.record({{"dropped",
              need(co::admin{in.cluster()}.purge(given.topic, given.group), given.subject())}});
}

}  // namespace

void add_queue_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<queue_arguments>();
  CLI::App* const queues = line.add_subcommand("queues", "inspect and repair topics");
  in.on(queues, [&in] { list_topics(in, ""); });
  CLI::App* const list = queues->add_subcommand("list", "show depth and lag (the default)");
  list->add_option("TOPIC", given->topic, "only this topic");
  in.on(list, [&in, given] { list_topics(in, given->topic); });

  auto const add = [&](char const* name, char const* help,
                       void (*action)(session&, queue_arguments const&)) {
    CLI::App* const command = queues->add_subcommand(name, help);
    command->add_option("TOPIC", given->topic)->required();
    in.on(command, [&in, given, action] { action(in, *given); });
    return command;
  };
  // An unset shell variable must not widen a command from one group to all.
  auto const add_group = [&](CLI::App* command, char const* name, char const* help) {
    return command->add_option(name, given->group, help)
        ->check([](std::string const& group) -> std::string {
          return group.empty() ? "it is empty" : "";
        });
  };
  auto const add_range = [&](CLI::App* command) {
    command->add_option("--from", given->from, "the first offset");
    command->add_option("--limit", given->limit, "messages to show")
        ->check(CLI::Range(1, 100'000))
        ->capture_default_str();
  };
  CLI::App* const peeking = add("peek", "show stored messages without receiving them", &peek);
  add_group(peeking, "--group", "only those that this group has yet to finish");
  add_range(peeking);
  CLI::App* const dead = add("dead-letters", "show a group's dead letters", &list_dead_letters);
  add_group(dead, "GROUP", "")->required();
  add_range(dead);
  CLI::App* const replaying = add("replay", "return dead letters to their group", &replay);
  add_group(replaying, "GROUP", "")->required();
  replaying->add_option("OFFSET", given->offsets, "only these");
  add_group(add("purge", "drop all messages that are not in flight", &purge), "--group",
            "only for this group");

  CLI::App* const producing =
      add("produce", "add a message", [](session& to, queue_arguments const& one) {
        auto const offset =
            co::queue{to.cluster()}.produce_after(one.delay, {one.topic, one.key, one.body});
        to.record({{"offset", need(offset, one.subject())}});
      });
  producing->add_option("BODY", given->body)->required();
  producing->add_option("--key", given->key, "messages of one key are delivered in order");
  add_duration(*producing, "--delay", given->delay, "before it can be received");
}

}  // namespace synodctl
