// SPDX-License-Identifier: BSL-1.0
// synodctl lock NAME -- COMMAND: runs a command while holding a lock.
#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <vector>
#include "apps/synodctl/session.hpp"

extern char** environ;  // NOLINT(readability-redundant-declaration): not on every platform

namespace synodctl {

namespace {

constexpr int exit_not_acquired = 75;
constexpr int exit_lost = 76;
constexpr int exit_not_started = 127;
constexpr std::array forwarded_signals{SIGTERM, SIGINT, SIGHUP, SIGQUIT};
constexpr std::chrono::milliseconds tick{10};

struct run_arguments {
  std::string name;
  synod::duration ttl = synod::seconds(10);
  synod::duration wait{UINT64_MAX};
};

std::sig_atomic_t volatile received_signal = 0;

void catch_signals() {
  struct sigaction note{};
  note.sa_handler = [](int number) { received_signal = number; };
  for (int const each : forwarded_signals) {
    struct sigaction before{};
    ::sigaction(each, nullptr, &before);
    if (before.sa_handler != SIG_IGN) ::sigaction(each, &note, nullptr);  // as under nohup
  }
}
int take_signal() {
  int const number = received_signal;
  if (number != 0) received_signal = 0;
  return number;
}

std::vector<char*> pointers_to(std::vector<std::string>& words) {
  std::vector<char*> all;
  all.reserve(words.size() + 1);
  for (std::string& each : words) all.push_back(each.data());
  all.push_back(nullptr);
  return all;
}

/// The command, in a process group of its own. A guard process kills the group if this process
/// dies, or stops calling `keep_for` because it is suspended.
class child {
 public:
  child(std::vector<std::string> command, co::fencing_token const& token, synod::duration time) {
    std::vector<std::string> variables{"SYNOD_LOCK_NAME=" + token.name,
                                       "SYNOD_LOCK_TOKEN=" + std::to_string(token.value)};
    for (char** each = environ; *each != nullptr; ++each) {
      if (!std::string_view{*each}.starts_with("SYNOD_LOCK_")) variables.emplace_back(*each);
    }
    std::vector<char*> const arguments = pointers_to(command);
    std::vector<char*> environment = pointers_to(variables);
    std::string const complaint =
        "synodctl: cannot run " + named("command", command.front()) + "\n";
    start_guard(time);
    has_terminal_ = ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
    if (has_terminal_) give_terminal_to(guard_);
    pid_ = ::fork();
    if (pid_ == 0) {
      ::setpgid(0, guard_);
      environ = environment.data();
      ::execvp(arguments.front(), arguments.data());
      [[maybe_unused]] auto const written =
          ::write(STDERR_FILENO, complaint.data(), complaint.size());
      ::_exit(exit_not_started);
    }
    if (pid_ > 0) ::setpgid(pid_, guard_);
    if (pid_ < 0) status_ = exit_not_started;
  }
  child(child const&) = delete;
  child& operator=(child const&) = delete;
  /// Nothing of the group outlives the lock.
  ~child() {
    if (has_terminal_) give_terminal_to(::getpgrp());
    signal(SIGKILL);
    ::close(pipe_[0]);
    ::close(pipe_[1]);
    if (!status_) ::waitpid(pid_, nullptr, 0);
    ::waitpid(guard_, nullptr, 0);
  }

  void signal(int number) const { ::kill(-guard_, number); }
  void keep_for(synod::duration time) const {
    int const milliseconds = milliseconds_in(time);
    [[maybe_unused]] auto const written = ::write(pipe_[1], &milliseconds, sizeof milliseconds);
  }
  /// As a shell reports it; empty while the command runs.
  std::optional<int> exit_code() {
    int status = 0;
    if (!status_ && ::waitpid(pid_, &status, WNOHANG) == pid_)
      status_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return status_;
  }

 private:
  static int milliseconds_in(synod::duration time) {
    return static_cast<int>(std::min<std::uint64_t>(time.ns / 1'000'000, 1'000'000'000));
  }
  static void give_terminal_to(pid_t group) {
    auto const before = std::signal(SIGTTOU, SIG_IGN);
    ::tcsetpgrp(STDIN_FILENO, group);
    std::signal(SIGTTOU, before);
  }
  void start_guard(synod::duration time) {
    if (::pipe(pipe_.data()) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
    for (int const each : pipe_) ::fcntl(each, F_SETFD, FD_CLOEXEC);
    ::fcntl(pipe_[1], F_SETFL, O_NONBLOCK);
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    guard_ = ::fork();
    if (guard_ == 0) guard(milliseconds_in(time));
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (guard_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
    ::setpgid(guard_, guard_);
  }
  [[noreturn]] void guard(int milliseconds) const {
    ::setpgid(0, 0);
    ::close(pipe_[1]);
    pollfd news{pipe_[0], POLLIN, 0};
    while (::poll(&news, 1, milliseconds) == 1 &&
           ::read(pipe_[0], &milliseconds, sizeof milliseconds) == sizeof milliseconds) {
    }
    ::kill(0, SIGKILL);
    ::_exit(1);
  }

  std::array<int, 2> pipe_{-1, -1};
  pid_t guard_ = -1;
  pid_t pid_ = -1;
  bool has_terminal_ = false;
  std::optional<int> status_;
};

co::lock_guard acquire(session& in, run_arguments const& given) {
  co::mutex const wanted{in.cluster(), given.name, {.ttl = given.ttl}};
  synod::call_options options{.cancel = synod::cancellation{}};
  bool const waits = given.wait != synod::duration{};
  if (waits && given.wait.ns != UINT64_MAX) options.timeout = given.wait;
  auto const promise = std::make_shared<std::promise<synod::reply<co::lock_guard>>>();
  auto outcome = promise->get_future();
  auto const then = [promise](synod::reply<co::lock_guard> got) {
    promise->set_value(std::move(got));
  };
  waits ? wanted.lock(options, then) : wanted.try_lock(options, then);
  while (outcome.wait_for(tick) != std::future_status::ready) {
    if (received_signal != 0) options.cancel->cancel();
  }
  auto got = outcome.get();
  if (int const number = take_signal()) throw failure{"interrupted", 128 + number};
  if (!got) throw failure{named("lock", given.name) + ": " + got.what(), exit_not_acquired};
  return *std::move(got);
}

int run_locked(session& in, run_arguments const& given) {
  if (in.locked_command.empty()) throw failure{"lock: expected NAME -- COMMAND...", 2};
  catch_signals();
  co::lock_guard const held = acquire(in, given);
  // A holder notices a loss a tenth of the TTL before the cluster can grant the lock again.
  synod::duration const grace{given.ttl.ns / 20};
  auto const allowed = [&] { return synod::duration{held.remaining().ns + grace.ns}; };
  child running{in.locked_command, held.token(), allowed()};
  for (; held.is_held(); std::this_thread::sleep_for(tick)) {
    if (auto const code = running.exit_code()) return *code;
    if (synod::duration const time = allowed(); time > grace) running.keep_for(time);
    if (int const number = take_signal()) running.signal(number);
  }
  running.signal(SIGTERM);
  auto const end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(grace.ns);
  while (!running.exit_code() && std::chrono::steady_clock::now() < end)
    std::this_thread::sleep_for(tick);
  throw failure{named("lock", given.name) + " was lost, so the command was stopped", exit_lost};
}

}  // namespace

void add_run_command(CLI::App& line, session& in) {
  auto const given = std::make_shared<run_arguments>();
  CLI::App* const lock =
      line.add_subcommand("lock", "run a command while holding a lock: lock NAME -- COMMAND...");
  lock->add_option("NAME,--name", given->name)->required();
  add_duration(*lock, "--ttl", given->ttl, "how long the lock outlives this process (default 10s)");
  add_duration(*lock, "--wait", given->wait,
               "give up after this time; 0: do not wait (default: no limit)");
  lock->footer(
      "The command gets SYNOD_LOCK_NAME and SYNOD_LOCK_TOKEN.\n"
      "Exit: that of the command; 75 not acquired, 76 lost, 127 the command did not start.");
  in.on(lock, [&in, given] { in.exit_code = run_locked(in, *given); });
}

}  // namespace synodctl
