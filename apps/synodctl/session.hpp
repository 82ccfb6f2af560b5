// SPDX-License-Identifier: BSL-1.0
// What all commands of synodctl share: the global options, the connection and the output.
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>
#include "apps/table/table.hpp"
#include "synod/client.hpp"
#include "synod/coordination.hpp"
#include "synod/shard/transaction.hpp"

namespace synodctl {

namespace co = synod::coordination;

/// Ends the program with a message.
struct failure {
  std::string text;
  int exit_code = 1;
  bool is_timeout = false;
};
inline constexpr int exit_unknown = 3;

/// Throws `failure`, with `what` in front of the reason.
[[noreturn]] void fail(std::string const& what, synod::call_status why, int exit_code = 1);
/// The value of a reply, or `fail`.
template <class T>
T need(synod::reply<T> outcome, std::string const& what) {
  if (outcome.status() != synod::call_status::done) fail(what, outcome.status());
  return std::move(outcome).value();
}

/// Visits the items until `visit` returns false. A page that fails throws `failure`.
template <class Item>
void for_all(synod::paged_view<Item> const& all, std::string const& what, auto const& visit) {
  struct enough {};
  try {
    need(all.for_each([&](Item const& one) {
      if (!visit(one)) throw enough{};
    }),
         what);
  } catch (enough const&) {  // NOLINT(bugprone-empty-catch): it only ends the loop
  }
}

class session {
 public:
  /// Adds the global options.
  explicit session(CLI::App& line);

  /// Makes `action` the one to run if `command` is chosen.
  void on(CLI::App* command, std::function<void()> action);
  /// After parsing. Returns the exit code.
  int run();

  /// Throws `failure` if the TLS options are incomplete.
  synod::client_options client_options() const;
  /// Connects on first use.
  synod::client<co::machine>& cluster();
  synod::duration timeout() const { return timeout_; }

  bool prints_json() const noexcept { return json_; }
  /// They are printed only if the command succeeds.
  table::writer rows(std::vector<table::column> columns) const;
  /// One JSON object on one line, or a line for each field.
  void record(std::vector<std::pair<std::string, table::cell>> const& fields) const;
  /// A line for people, on the standard error.
  static void note(std::string const& line);
  /// Notes it if locks wait after a restore or a recovery.
  void note_lock_wait() const;
  /// Asks, unless --yes was given. Throws `failure` on a no, and without a terminal.
  void confirm(std::string const& question) const;

  std::vector<std::string> locked_command;  ///< what `lock` runs
  bool has_input = true;  ///< the standard input was open when the program started
  int exit_code = 0;

 private:
  int run_action();

  std::string servers_ = "127.0.0.1:8379";
  std::string cluster_name_ = "synod";
  std::string certificate_;
  std::string key_;
  std::string authorities_;
  synod::duration timeout_ = synod::seconds(10);
  bool json_ = false;
  bool yes_ = false;
  std::function<void()> action_;
  mutable std::ostringstream rows_;
  std::optional<synod::client<co::machine>> cluster_;
};

/// An option such as "500ms", "10s", "5m", "2h" or "7d". A bare number is seconds.
CLI::Option* add_duration(CLI::App& command, std::string const& name, synod::duration& value,
                          std::string const& help);
CLI::Option* add_duration(CLI::App& command, std::string const& name, std::string const& help,
                          std::function<void(synod::duration)> const& take);
/// A name from the command line, for a message.
std::string named(std::string const& kind, std::string const& name);

/// Checks the name of a file for which the standard streams cannot stand in. Returns the error.
std::string not_a_file_name(std::string const& name);
std::string id_text(synod::transaction id);
void add_era_floor(CLI::App& command, std::uint64_t& floor);

std::string joined(auto const& items, char const* separator, auto const& text_of) {
  std::string all;
  for (auto const& each : items) all.append(all.empty() ? "" : separator).append(text_of(each));
  return all;
}
std::string number_list(auto const& numbers) {
  return joined(numbers, ",", [](std::uint64_t each) { return std::to_string(each); });
}

void add_recover_commands(CLI::App& line, session& in);
void add_shard_commands(CLI::App& line, session& in);
void add_service_commands(CLI::App& line, session& in);
void add_lock_commands(CLI::App& line, session& in);
void add_run_command(CLI::App& line, session& in);
/// Whether `lock` has caught SIGINT.
bool was_interrupted();
void add_queue_commands(CLI::App& line, session& in);
/// The subcommands of `queues` that create, configure and delete topics and groups.
void add_topic_commands(CLI::App& queues, session& in);
/// Rejects an empty name: an unset shell variable must not widen a command from one group to all.
CLI::Option* add_group(CLI::App& command, std::string const& name, std::string& group,
                       std::string const& help = "");
void add_store_commands(CLI::App& line, session& in);

}  // namespace synodctl
