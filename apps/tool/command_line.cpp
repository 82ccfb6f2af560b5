// SPDX-License-Identifier: BSL-1.0
#include "apps/tool/command_line.hpp"

namespace tool {
namespace {

// A misspelt subcommand is to CLI11 one that is missing, and a word too many.
std::string what_is_wrong(CLI::App const& command_line, CLI::Error const& wrong) {
  auto const all = command_line.get_subcommands([](CLI::App const*) { return true; });
  if (all.empty() || !command_line.get_subcommands().empty()) return wrong.what();
  auto const words = command_line.remaining();
  if (!words.empty() && words[0].starts_with('-')) return wrong.what();
  std::string names;
  for (CLI::App const* const each : all) names += (names.empty() ? "" : ", ") + each->get_name();
  return (words.empty() ? "a subcommand is missing" : "no subcommand '" + words[0] + "'") +
         "; there are " + names;
}

}  // namespace

int refuse(CLI::App& command_line, CLI::ParseError const& wrong) {
  command_line.failure_message([](CLI::App const* app, CLI::Error const& error) {
    return app->get_name() + ": " + what_is_wrong(*app, error) +
           "\nRun with --help for more information.\n";
  });
  return command_line.exit(wrong) == 0 ? 0 : 2;
}

}  // namespace tool
