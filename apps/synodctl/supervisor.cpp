// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/supervisor.hpp"
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <system_error>
#include <thread>
#include <utility>
#include "apps/synodctl/session.hpp"

namespace synodctl {

namespace {

using std::chrono::steady_clock;

struct order {
  steady_clock::time_point until{};  // unchanged if it is earlier
  std::uint64_t token = 0;           // starts the command
  std::int64_t signal = 0;
};

void send_order(int socket, order const& next) {
  ::send(socket, &next, sizeof next, MSG_NOSIGNAL | MSG_DONTWAIT);
}

int exit_code_in(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/// Orphans then become children of this process.
void adopt_orphans() {
#ifdef __linux__
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
#endif
}

/// `child` is the only one that is known without /proc; 0: none.
void signal_descendants(pid_t child, int number) {
  std::multimap<pid_t, pid_t> children;
  std::error_code missing;
  for (auto const& entry : std::filesystem::directory_iterator{"/proc", missing}) {
    std::ifstream file{entry.path() / "stat"};
    pid_t id = 0;
    std::string rest;  // " (NAME) STATE PARENT ..."
    if (!(file >> id) || !std::getline(file, rest, '\0')) continue;
    std::istringstream fields{rest.substr(rest.rfind(')') + 1)};
    char state = 0;
    pid_t parent = 0;
    if (fields >> state >> parent && entry.path().filename() == std::to_string(id))
      children.emplace(parent, id);
  }
  if (children.empty() && child != 0) children.emplace(::getpid(), child);
  for (std::vector<pid_t> parents{::getpid()}; !parents.empty();) {
    auto const next = children.extract(parents.back());
    if (!next) {
      parents.pop_back();
      continue;
    }
    ::kill(next.mapped(), number);
    parents.push_back(next.mapped());
  }
}

void kill_descendants(pid_t child) {
  for (pid_t ended = 0; (ended = ::waitpid(-1, nullptr, WNOHANG)) >= 0;) {
    if (ended == child) child = 0;
    if (ended != 0) continue;
    signal_descendants(child, SIGKILL);
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

[[noreturn]] void execute(std::vector<std::string> command) {
  std::vector<char*> words;
  words.reserve(command.size() + 1);
  for (std::string& each : command) words.push_back(each.data());
  words.push_back(nullptr);
  ::execvp(words.front(), words.data());
  session::note(named("command", command.front()) + ": " + std::generic_category().message(errno));
  ::_exit(127);
}

/// Returns the command's exit code. All signals are blocked here; the command gets `usual`.
int supervise(int socket, std::vector<std::string> const& command, sigset_t const& usual) {
  order next;
  if (::recv(socket, &next, sizeof next, MSG_WAITALL) != sizeof next) return 1;
  adopt_orphans();
  ::setenv("SYNOD_LOCK_TOKEN", std::to_string(next.token).c_str(),
           1);  // NOLINT(concurrency-mt-unsafe)
  steady_clock::time_point until = next.until;
  pid_t child = steady_clock::now() < until ? ::fork() : -1;
  if (child < 0) return 127;
  if (child == 0) {
    ::pthread_sigmask(SIG_SETMASK, &usual, nullptr);
    execute(command);
  }
  int code = 128 + SIGKILL;
  while (child != 0 && steady_clock::now() < until) {
    int status = 0;
    if (::waitpid(-1, &status, WNOHANG) == child) {
      code = exit_code_in(status);
      child = 0;
    } else if (pollfd news{socket, POLLIN, 0}; ::poll(&news, 1, 10) == 1) {
      if (::recv(socket, &next, sizeof next, MSG_WAITALL) != sizeof next) break;
      until = std::max(until, next.until);
      if (next.signal != 0) signal_descendants(child, static_cast<int>(next.signal));
    }
  }
  kill_descendants(child);
  return code;
}

}  // namespace

supervisor::supervisor(std::vector<std::string> const& command, std::string const& lock_name) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "socketpair");
  for (int const each : ends) ::fcntl(each, F_SETFD, FD_CLOEXEC);
  std::signal(SIGCHLD, SIG_DFL);
  adopt_orphans();  // in case the supervisor is killed
  sigset_t all;
  sigset_t usual;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &usual);
  pid_ = ::fork();
  if (pid_ == 0) {
    ::close(ends[0]);
    ::setenv("SYNOD_LOCK_NAME", lock_name.c_str(), 1);  // NOLINT(concurrency-mt-unsafe)
    ::_exit(supervise(ends[1], command, usual));
  }
  int const cause = errno;
  ::pthread_sigmask(SIG_SETMASK, &usual, nullptr);
  ::close(ends[1]);
  socket_ = ends[0];
  if (pid_ < 0) throw std::system_error(cause, std::generic_category(), "fork");
}

void supervisor::start(std::uint64_t token, steady_clock::time_point until) const {
  send_order(socket_, {.until = until, .token = token});
}

void supervisor::extend(steady_clock::time_point until) const {
  send_order(socket_, {.until = until});
}

void supervisor::signal(int number) const { send_order(socket_, {.signal = number}); }

std::optional<int> supervisor::exit_code() {
  if (int status = 0; !exit_code_ && ::waitpid(pid_, &status, WNOHANG) == pid_)
    exit_code_ = exit_code_in(status);
  return exit_code_;
}

void supervisor::stop() {
  if (socket_ < 0) return;
  ::close(std::exchange(socket_, -1));
  while (!exit_code_ && ::waitpid(pid_, nullptr, 0) < 0 && errno == EINTR) {
  }
  if (exit_code_ == 128 + SIGKILL) kill_descendants(0);
}

}  // namespace synodctl
