// SPDX-License-Identifier: BSL-1.0
// What the command lines of the tools have in common.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

#include "apps/table/table.hpp"
#include "apps/tool/files.hpp"

namespace tool {

inline constexpr char exit_codes[] =
    "Exit: 0 success, 1 invalid input or failed output, 2 invalid command line.";

/// An option that takes one of a few words; the first is what it is without.
template <class Value>
void add_choice(CLI::App& command, std::string const& name, Value& value, std::string const& help,
                std::vector<std::pair<std::string, Value>> const& choices) {
  std::vector<std::string> words;
  for (auto const& choice : choices) words.push_back(choice.first);
  auto const choose = [&value, choices](std::string const& word) {
    for (auto const& [name_of, value_of] : choices) {
      if (name_of == word) value = value_of;
    }
  };
  command.add_option_function<std::string>(name, choose, help)
      ->check(CLI::IsMember(words))
      ->default_str(words[0]);
}

inline void add_format(CLI::App& command, table::format& how) {
  add_choice(
      command, "--format", how, "output format",
      {{"table", table::format::text}, {"csv", table::format::csv}, {"json", table::format::json}});
}

/// What to do with a command line that is not to be followed: prints the help that it asks for, or
/// what is wrong with it. Returns the exit code.
int refuse(CLI::App& command_line, CLI::ParseError const& wrong);

/// For `Option::check`: an unset shell variable must not silently disable an input file.
inline std::string file_name_error(std::string const& name) {
  return name.empty() ? "the file name is empty" : "";
}

/// Prints warnings to standard error under the program's name.
warning_handler warnings_of(CLI::App const& command_line);

/// Parses the command line, calls `command` and returns the exit status. Reports `bad_input`,
/// `text::read_error`, lack of memory and the first failed write to `std::cout`.
int run(CLI::App& command_line, int count, char** words, std::function<void()> const& command);

}  // namespace tool
