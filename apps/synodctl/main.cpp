// SPDX-License-Identifier: BSL-1.0
// synodctl: inspects and operates running services.
#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <exception>
#include <string>
#include <string_view>
#include <vector>
#include "apps/daemon/process.hpp"
#include "apps/synodctl/session.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/decimal_options.hpp"
#include "apps/tool/out_of_memory.hpp"
#include "synod/version.hpp"

namespace {

/// CLI11 takes "++" for the end of a subcommand. No word of a command line has a NUL.
constexpr std::string_view hidden_plus{"++\0", 3};

/// Also lets a name that equals a subcommand be an argument of another one.
void keep_words_as_given(CLI::App& command) {
  for (CLI::Option* const option : command.get_options()) {
    if (option->get_items_expected_max() == 0) continue;
    option->transform([](std::string const& word) { return word == hidden_plus ? "++" : word; });
  }
  command.require_subcommand(command.get_require_subcommand_min(), 1);
  for (CLI::App* const each : command.get_subcommands([](CLI::App*) { return true; }))
    keep_words_as_given(*each);
}

void parse_words(CLI::App& line, char** first, char** end) {
  std::vector<std::string> reversed;
  while (end > first) {
    std::string_view const word = *--end;
    reversed.emplace_back(word == "++" ? hidden_plus : word);
  }
  line.parse(reversed);
}

/// The words after `lock NAME --` bypass the parser, which would rewrite some, such as "[a,b]".
void parse(CLI::App& line, int count, char** words, synodctl::session& in) {
  char** const end = words + count;
  char** const dashes = std::find(words, end, std::string_view{"--"});
  try {
    parse_words(line, words + 1, dashes);
    if (dashes == end) return;
    if (line.got_subcommand("lock")) return in.locked_command.assign(dashes + 1, end);
  } catch (CLI::ParseError const&) {
    if (dashes == end || line.got_subcommand("lock")) throw;
  }
  parse_words(line, words + 1, end);
}

}  // namespace

int main(int count, char** words) try {
  bool const has_input = ::fcntl(STDIN_FILENO, F_GETFD) != -1;
  if (!synod_daemon::open_standard_streams()) return 1;
  tool::exit_when_out_of_memory();
  CLI::App line{"Inspects and operates a running synod service.", "synodctl"};
  line.fallthrough()->require_subcommand(1);
  line.set_version_flag("--version", std::string{"synodctl "} + synod::version_string);
  synodctl::session in{line};
  in.has_input = has_input;
  add_service_commands(line, in);
  add_shard_commands(line, in);
  add_recover_commands(line, in);
  add_lock_commands(line, in);
  add_run_command(line, in);
  add_queue_commands(line, in);
  add_store_commands(line, in);
  line.footer(
      "Exit: 0 success, 1 not done, 2 invalid command line, 3 unknown whether it was done.");
  tool::require_decimal_numbers(line);
  keep_words_as_given(line);
  try {
    parse(line, count, words, in);
  } catch (CLI::ParseError const& wrong) {
    return tool::refuse(line, wrong);
  }
  int const code = in.run();
  if (code == 128 + SIGINT && synodctl::was_interrupted()) {  // so that a shell's loop ends too
    std::signal(SIGINT, SIG_DFL);
    std::raise(SIGINT);
  }
  return code;
} catch (std::exception const& wrong) {
  synodctl::session::note(wrong.what());
  return 1;
}
