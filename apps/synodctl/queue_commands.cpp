// SPDX-License-Identifier: BSL-1.0
// synodctl queues.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "apps/synodctl/session.hpp"
#include "synod/service/detail/status_report.hpp"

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
  bool means_all = false;

  std::string subject() const {
    return named("topic", topic) + (group.empty() ? "" : ", " + named("group", group));
  }
};

void show_topic(session& in, std::string const& topic, bool may_be_gone, table::writer& out) {
  auto const found = co::queue{in.cluster()}.statistics(topic);
  if (may_be_gone && found.status() == synod::call_status::not_found) return;
  co::topic_statistics all = need(found, named("topic", topic));
  if (all.groups.empty()) all.groups[""].ready = all.messages;
  std::map<std::string, synod::duration> ages;
  if (std::ranges::any_of(all.groups,
                          [](auto const& each) { return each.second.backlog() != 0; })) {
    auto const measured = co::admin{in.cluster()}.lag(topic);
    if (measured.status() != synod::call_status::not_found)
      ages = need(measured, named("topic", topic));
  }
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

/// The first `limit` items, and the offset of the next one, if any.
template <class Item>
struct first_items {
  std::vector<Item> items;
  std::optional<std::uint64_t> next;

  bool take(Item const& one, std::uint64_t offset, std::uint64_t limit) {
    if (items.size() == limit) next = offset;
    if (!next) items.push_back(one);
    return !next;
  }
  void note_rest(std::string const& of_total = "") const {
    if (!next) return;
    session::note("showing " + std::to_string(items.size()) + of_total +
                  "; for more, raise --limit or use --from " + std::to_string(*next));
  }
};

void peek(session& in, queue_arguments const& given) {
  first_items<co::message> first;
  for_all(co::admin{in.cluster()}.peek(given.topic, given.group, given.from), given.subject(),
          [&](co::message const& one) { return first.take(one, one.offset, given.limit); });
  table::writer out = in.rows({{"offset"}, {"deliveries"}, {"key"}, {"body"}});
  for (co::message const& one : first.items)
    out.row({one.offset, one.deliveries, one.key, one.body});
  out.end();
  first.note_rest();
}

void list_dead_letters(session& in, queue_arguments const& given) {
  first_items<co::dead_letter_info> first;
  for (std::uint64_t from = std::max<std::uint64_t>(given.from, 1); !first.next;) {
    auto const page = need(in.cluster().call(co::queue_calls::describe_dead_letters{
                               given.topic, given.group, from}),
                           given.subject())
                          .items;
    if (page.empty()) break;
    for (co::dead_letter_info const& one : page) {
      if (!first.take(one, one.message.offset, given.limit)) break;
    }
    from = page.back().message.offset + 1;
  }
  table::writer out =
      in.rows({{"offset"}, {"deliveries"}, {"key"}, {"body"}, {"time"}, {"cause"}, {"reason"}});
  for (auto const& [one, failed] : first.items) {
    out.row({one.offset, one.deliveries, one.key, one.body,
             synod::detail::status_report::time_text(failed.unix_ms), name_of(failed.cause),
             failed.reason});
  }
  out.end();
  if (!first.next) return;
  auto all = need(co::queue{in.cluster()}.statistics(given.topic), given.subject());
  first.note_rest(" of " + std::to_string(all.groups[given.group].dead_letters));
}

/// Returns how many dead letters it has discarded or replayed.
std::uint64_t resolve(session& in, queue_arguments const& given, bool discards) {
  co::admin const operating{in.cluster()};
  if (given.offsets.empty()) {
    return need(discards ? operating.discard_all(given.topic, given.group)
                         : operating.redrive_all(given.topic, given.group),
                given.subject());
  }
  need(in.cluster().call(co::queue_calls::resolve_dead_letters{given.topic, given.group,
                                                               given.offsets, discards}),
       given.subject());
  return std::set(given.offsets.begin(), given.offsets.end()).size();
}

void replay(session& in, queue_arguments const& given) {
  in.record({{"replayed", resolve(in, given, false)}});
}

void discard(session& in, queue_arguments const& given) {
  if (given.offsets.empty() != given.means_all)
    throw failure{"queues discard: pass either offsets or --all", 2};
  in.confirm(std::string{"Delete "} + (given.offsets.empty() ? "all" : "these") +
             " dead letters of " + given.subject() + "?");
  in.record({{"discarded", resolve(in, given, true)}});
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

CLI::Option* add_group(CLI::App& command, std::string const& name, std::string& group,
                       std::string const& help) {
  return command.add_option(name, group, help)->check([](std::string const& given) -> std::string {
    return given.empty() ? "it is empty" : "";
  });
}

void add_queue_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<queue_arguments>();
  CLI::App* const queues = line.add_subcommand("queues", "inspect, configure and repair topics");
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
  auto const add_range = [&](CLI::App* command) {
    command->add_option("--from", given->from, "the first offset");
    command->add_option("--limit", given->limit, "messages to show")
        ->check(CLI::Range(1, 100'000))
        ->capture_default_str();
  };
  CLI::App* const peeking = add("peek", "show stored messages without receiving them", &peek);
  add_group(*peeking, "--group", given->group, "only those that this group has yet to finish");
  add_range(peeking);
  CLI::App* const dead = add("dead-letters", "show a group's dead letters", &list_dead_letters);
  add_group(*dead, "GROUP", given->group)->required();
  add_range(dead);
  CLI::App* const replaying = add("replay", "return dead letters to their group", &replay);
  CLI::App* const discarding = add("discard", "delete dead letters", &discard);
  discarding->add_flag("--all", given->means_all, "instead of offsets");
  for (CLI::App* const each : {replaying, discarding}) {
    add_group(*each, "GROUP", given->group)->required();
    each->add_option("OFFSET", given->offsets, "only these");
  }
  add_group(*add("purge", "drop all messages that are not in flight", &purge), "--group",
            given->group, "only for this group");
  add_topic_commands(*queues, in);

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
