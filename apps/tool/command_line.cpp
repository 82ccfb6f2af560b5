// SPDX-License-Identifier: BSL-1.0
#include "apps/tool/command_line.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <new>
#include <system_error>

#include "apps/text/escape.hpp"
#include "apps/tool/decimal_options.hpp"
#include "apps/tool/out_of_memory.hpp"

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

// Keeps a file from taking the number of a closed standard stream and receiving its output. The
// placeholder is opened in the wrong direction, so using the stream still fails.
void reserve_standard_streams() {
  for (int const stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) >= 0) continue;
    ::open("/dev/null", (stream == STDIN_FILENO ? O_WRONLY : O_RDONLY) | O_CLOEXEC);
  }
}

// While this lives, a failed write to std::cout throws.
struct checked_output {
  checked_output() { std::cout.exceptions(std::ios::badbit); }
  ~checked_output() { std::cout.exceptions(std::ios::goodbit); }
};

}  // namespace

int refuse(CLI::App& command_line, CLI::ParseError const& wrong) {
  command_line.failure_message([](CLI::App const* app, CLI::Error const& error) {
    return app->get_name() + ": " + text::escaped(what_is_wrong(*app, error)) +
           "\nRun with --help for more information.\n";
  });
  return command_line.exit(wrong) == 0 ? 0 : 2;
}

warning_handler warnings_of(CLI::App const& command_line) {
  return [&command_line](std::string const& message) {
    std::cerr << command_line.get_name() << ": warning: " << text::escaped(message) << '\n';
  };
}

int run(CLI::App& command_line, int count, char** words, std::function<void()> const& command) {
  tool::exit_when_out_of_memory();
  reserve_standard_streams();
  std::signal(SIGXFSZ, SIG_IGN);  // report a file size limit as a failed write
  command_line.footer(exit_codes);
  require_decimal_numbers(command_line);
  bad_input failure;
  try {
    checked_output const checked;
    int status = 0;
    try {
      command_line.parse(count, words);
      command();
    } catch (CLI::ParseError const& wrong) {
      status = refuse(command_line, wrong);
    }
    std::cout.flush();
    return status;
  } catch (bad_input const& wrong) {
    failure = wrong;
  } catch (text::read_error const& wrong) {
    failure.what = wrong.what();
  } catch (std::bad_alloc const&) {
    failure.what = "out of memory";
  } catch (std::ios::failure const&) {
    failure.what =
        "the standard output cannot be written: " + std::generic_category().message(errno);
  }
  std::cerr << command_line.get_name() << ": " << text::escaped(failure.what) << '\n'
            << failure.context;
  return 1;
}

}  // namespace tool
