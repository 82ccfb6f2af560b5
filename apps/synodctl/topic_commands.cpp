// SPDX-License-Identifier: BSL-1.0
// The commands of `synodctl queues` that create, configure and delete topics and groups.
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>
#include "apps/synodctl/session.hpp"

namespace synodctl {

namespace {

using std::chrono::milliseconds;

struct topic_options {
  co::topic_settings settings;
  co::retry_backoff backoff;
};

struct topic_arguments {
  std::string topic;
  std::string group;
  /// One for each option that was given.
  std::vector<std::function<void(topic_options&)>> changes;

  std::string subject() const {
    return named("topic", topic) + (group.empty() ? "" : ", " + named("group", group));
  }
};

void show_options(session const& in, topic_options const& all) {
  auto const count = [](milliseconds time) { return static_cast<std::uint64_t>(time.count()); };
  in.record({{"max_messages", all.settings.max_messages},
             {"max_bytes", all.settings.max_bytes},
             {"when_full", all.settings.drop_oldest ? "drop-oldest" : "reject"},
             {"visibility_timeout_ms", count(all.settings.visibility_timeout)},
             {"max_deliveries", all.settings.max_deliveries},
             {"backoff_ms", count(all.backoff.initial)},
             {"max_backoff_ms", count(all.backoff.max)},
             {"min_age_ms", count(all.settings.min_age)},
             {"max_age_ms", count(all.settings.max_age)}});
}

/// Those of a new topic. A client may be denied the limits, so this creates the topic if it can.
co::topic_settings default_settings(session& in, topic_arguments const& given) {
  co::queue const topics{in.cluster()};
  auto const created = topics.set_backoff(given.topic, {});
  if (created.status() != synod::call_status::not_understood) {
    need(created, given.subject());
    return need(topics.statistics(given.topic), given.subject()).settings;
  }
  co::topic_settings all;
  for (auto const& each : need(synod::list_limits(in.cluster()), "the limits")) {
    if (each.name == "queues.defaults.max_messages") all.max_messages = each.value;
    if (each.name == "queues.defaults.max_bytes") all.max_bytes = each.value;
    if (each.name == "queues.defaults.max_deliveries") all.max_deliveries = each.value;
  }
  return all;
}

void check_options(topic_options const& all) {
  if (all.settings.visibility_timeout == milliseconds{})
    throw failure{"--visibility-timeout: it must be above 0", 2};
  if (all.settings.max_age != milliseconds{} && all.settings.max_age < all.settings.min_age)
    throw failure{"--max-age: it must be 0, or at least --min-age", 2};
  if (all.backoff.max < all.backoff.initial)
    throw failure{"--max-backoff: it must be at least --backoff", 2};
}

/// The members that a command leaves unchanged, so that it cannot undo a concurrent one.
template <class Settings>
std::uint32_t equal_members(Settings next, Settings const& before) {
  std::uint32_t mask = 0;
  synod::detail::visit_settings(next, before, [&](auto bit, auto const& a, auto const& b) {
    if (a == b) mask |= bit;
  });
  return mask;
}

void configure(session& in, topic_arguments const& given) {
  using synod::call_status;
  co::queue const topics{in.cluster()};
  auto const found = topics.statistics(given.topic);
  bool const is_new = found.status() == call_status::not_found && !given.changes.empty();
  auto const changed = [&](topic_options all) {
    for (auto const& change : given.changes) change(all);
    check_options(all);
    return all;
  };
  if (is_new) changed({});  // so that wrong options create no topic
  topic_options before{is_new ? default_settings(in, given) : need(found, given.subject()).settings,
                       {}};
  if (!is_new) before.backoff = need(topics.backoff(given.topic), given.subject());
  topic_options const next = changed(before);
  if (!is_new && found->messages != 0 && synod::detail::shortens(before.settings, next.settings)) {
    in.confirm("This can drop messages of " + given.subject() + " (" +
               std::to_string(found->messages) + " stored). Continue?");
  }
  if (is_new || !synod::equal(next.settings, before.settings)) {
    need(in.cluster().call(co::queue_calls::configure_topic{
             given.topic, next.settings, equal_members(next.settings, before.settings)}),
         given.subject());
  }
  if (next.backoff != before.backoff) {
    need(in.cluster().call(co::queue_calls::set_backoff{
             given.topic, next.backoff, equal_members(next.backoff, before.backoff)}),
         "the backoff of " + given.subject());
  }
  show_options(in, next);
}

void delete_topic(session& in, topic_arguments const& given) {
  co::queue const topics{in.cluster()};
  std::uint64_t const stored = need(topics.statistics(given.topic), given.subject()).messages;
  in.confirm("Delete " + given.subject() + " with its groups and " + std::to_string(stored) +
             " messages?");
  need(topics.delete_topic(given.topic), given.subject());
  in.record({{"deleted", given.topic}});
}

void create_group(session& in, topic_arguments const& given) {
  need(co::queue{in.cluster()}.create_group(given.topic, given.group), given.subject());
  in.record({{"group", given.group}});
}

void delete_group(session& in, topic_arguments const& given) {
  co::queue const topics{in.cluster()};
  auto const all = need(topics.statistics(given.topic), given.subject()).groups;
  auto const found = all.find(given.group);
  if (found == all.end()) fail(given.subject(), synod::call_status::not_found);
  in.confirm("Delete " + given.subject() + ", which has " +
             std::to_string(found->second.backlog()) + " unfinished messages and " +
             std::to_string(found->second.dead_letters) + " dead letters?");
  need(topics.delete_group(given.topic, given.group), given.subject());
  in.record({{"deleted", given.group}});
}

void add_topic_options(CLI::App& command, std::shared_ptr<topic_arguments> const& given) {
  auto const number = [&](char const* name, std::uint64_t co::topic_settings::* member,
                          char const* help) {
    auto const note = [given, member](std::uint64_t value) {
      given->changes.emplace_back([=](topic_options& all) { all.settings.*member = value; });
    };
    return command.add_option_function<std::uint64_t>(name, note, help);
  };
  auto const time = [&](char const* name, auto member_of, char const* help) {
    add_duration(command, name, help, [given, member_of](synod::duration value) {
      given->changes.emplace_back(
          [=](topic_options& all) { member_of(all) = milliseconds(value.ns / 1'000'000); });
    });
  };
  number("--max-messages", &co::topic_settings::max_messages, "including dead letters")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{INT64_MAX}));
  number("--max-bytes", &co::topic_settings::max_bytes, "likewise")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{INT64_MAX}));
  auto const when_full = [given](std::string const& word) {
    given->changes.emplace_back(
        [=](topic_options& all) { all.settings.drop_oldest = word != "reject"; });
  };
  command.add_option_function<std::string>("--when-full", when_full, "what a new message does")
      ->check(CLI::IsMember({"reject", "drop-oldest"}));
  number("--max-deliveries", &co::topic_settings::max_deliveries,
         "failures that make a dead letter; 0: no limit");
  // clang-format off
  time("--visibility-timeout", [](topic_options& all) -> auto& { return all.settings.visibility_timeout; },
       "for acknowledging a message");
  time("--backoff", [](topic_options& all) -> auto& { return all.backoff.initial; },
       "before the second retry, and then doubled; 0: none");
  time("--max-backoff", [](topic_options& all) -> auto& { return all.backoff.max; },
       "the longest wait for a retry");
  time("--min-age", [](topic_options& all) -> auto& { return all.settings.min_age; },
       "keep acknowledged messages for so long");
  time("--max-age", [](topic_options& all) -> auto& { return all.settings.max_age; },
       "drop messages at this age; 0: never");
  // clang-format on
}

}  // namespace

void add_topic_commands(CLI::App& queues, session& in) {
  auto const given = std::make_shared<topic_arguments>();
  auto const add = [&](char const* name, char const* help,
                       void (*action)(session&, topic_arguments const&)) -> CLI::App& {
    CLI::App* const command = queues.add_subcommand(name, help);
    command->add_option("TOPIC", given->topic)->required();
    in.on(command, [&in, given, action] { action(in, *given); });
    return *command;
  };
  add_topic_options(
      add("configure", "show a topic's settings, or change some; creates the topic", &configure),
      given);
  add("delete", "delete a topic with its messages and groups", &delete_topic);
  add_group(add("create-group", "keep messages for a group from now on", &create_group), "GROUP",
            given->group)
      ->required();
  add_group(add("delete-group", "stop keeping messages for a group", &delete_group), "GROUP",
            given->group)
      ->required();
}

}  // namespace synodctl
