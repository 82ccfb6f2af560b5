// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/supervisor.hpp"
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <system_error>
#include <utility>
#include "apps/synodctl/sentinel.hpp"
#include "apps/synodctl/signal_relay.hpp"
#include "apps/text/escape.hpp"
#include "synod/adapters/detail/lease_clock.hpp"

namespace synodctl {

namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

constexpr nanoseconds never = nanoseconds::max();
/// For a process that the command leaves behind to end unnoticed.
constexpr milliseconds settling_time{1000};

struct order {
  enum kind : std::int64_t { start, extend, expire, signal, signal_to_group, stop_remainder };
  kind what = extend;
  std::uint64_t number = 0;  // a token or a signal
  nanoseconds until{};       // unchanged if it is earlier
};

template <class Message>
void send_to(int socket, Message const& message) {
  ::send(socket, &message, sizeof message, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/// False if the other end is closed.
template <class Message>
bool receive(int socket, Message& message) {
  return ::recv(socket, &message, sizeof message, MSG_WAITALL) == sizeof message;
}

bool is_ready(int descriptor, short event, int wait_ms) {
  pollfd news{descriptor, event, 0};
  return ::poll(&news, 1, wait_ms) == 1;
}

std::array<int, 2> socket_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) != 0)
    throw std::system_error(errno, std::generic_category(), "socketpair");
  for (int const each : ends) ::fcntl(each, F_SETFD, FD_CLOEXEC);
  return ends;
}

/// Drops the line if the standard error is full, since waiting could miss a deadline.
void say(std::string const& line, int wait_ms = 0) {
  std::string const whole = "synodctl: " + text::escaped(line) + "\n";
  if (!is_ready(STDERR_FILENO, POLLOUT, wait_ms)) return;
  [[maybe_unused]] auto const written = ::write(STDERR_FILENO, whole.data(), whole.size());
}

void report_survivors(std::vector<pid_t> const& left) {
  say("cannot stop " + describe(left) + "; it may run beside the next holder", 1000);
}

/// Waits for the token. Signals to the process group stay pending until then, so none is missed.
[[noreturn]] void execute(job what, int gate, blocked_signals const& blocked) {
  signal_at_death_of_parent(SIGKILL);
  std::uint64_t token = 0;
  if (!receive(gate, token)) ::_exit(127);
  // NOLINTBEGIN(concurrency-mt-unsafe)
  ::setenv("SYNOD_LOCK_NAME", what.lock_name.c_str(), 1);
  ::setenv("SYNOD_LOCK_TOKEN", std::to_string(token).c_str(), 1);
  // NOLINTEND(concurrency-mt-unsafe)
  std::vector<char*> words;
  words.reserve(what.command.size() + 1);
  for (std::string& each : what.command) words.push_back(each.data());
  words.push_back(nullptr);
  blocked.lift();
  ::execvp(words.front(), words.data());
  std::string const reason = std::generic_category().message(errno);
  say("command " + text::excerpt(what.command.front()) + ": " + reason, -1);
  ::_exit(127);
}

/// The supervisor's process. All signals are blocked in it.
class supervision {
 public:
  supervision(job const& what, int socket) : job_(what), socket_(socket), grace_(what.grace) {}

  void run(blocked_signals const& blocked) {
    std::array<int, 2> const gate = socket_pair();
    tree_.command = ::fork();
    if (tree_.command < 0) throw std::system_error(errno, std::generic_category(), "fork");
    if (tree_.command == 0) {
      ::close(gate[0]);
      execute(job_, gate[1], blocked);
    }
    ::setsid();
    state_.supervisor = ::getpid();
    state_.command = tree_.command;
    send_to(socket_, state_);
    if (order first; receive(socket_, first)) {
      until_ = first.until;
      resume_by(until_ - job_.grace);
      state_.is_expired = uptime() >= until_ - job_.grace;
      if (!state_.is_expired) send_to(gate[0], first.number);
    }
    ::close(gate[0]);
    while (reap()) {
      read_orders();
      look_at_remainder();
      if (!enforce()) break;
    }
    state_.is_over = true;
    send_to(socket_, state_);
  }

 private:
  /// False once no process is left.
  bool reap() {
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(-1, &status, WNOHANG)) > 0) {
      if (ended != tree_.command) continue;
      tree_.command = 0;
      state_.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
      next_look_ = uptime() + settling_time;
      send_to(socket_, state_);
    }
    return ended == 0;
  }

  void read_orders() {
    for (int wait_ms = 10; is_ready(socket_, POLLIN, wait_ms); wait_ms = 0) {
      order next;
      if (!receive(socket_, next)) {
        socket_ = -1;
        grace_ = job_.orphan_grace;
        state_.is_expired = true;
        return;
      }
      until_ = std::max(until_, next.until);
      if (next.what == order::expire) state_.is_expired = true;
      if (next.what == order::stop_remainder) is_remainder_unwanted_ = true;
      if (next.what == order::signal ||
          (next.what == order::signal_to_group && ::getpgid(tree_.command) != group_))
        forward(static_cast<int>(next.number));
    }
  }

  void forward(int number) const {
    if (tree_.command == 0 || ::kill(tree_.command, number) == 0) return;
    std::string const reason = std::generic_category().message(errno);
    say("cannot pass signal " + std::to_string(number) + " to the command: " + reason);
  }

  /// What the command has left behind may still write its output. A daemon does not, and would
  /// keep the lock for ever.
  void look_at_remainder() {
    if (uptime() < next_look_ || kill_at_ != never) return;
    next_look_ = uptime() + settling_time;
    std::vector<pid_t> const left = tree_.members();
    auto const is_detached = [this](pid_t each) { return is_daemon(each, session_); };
    if (is_remainder_unwanted_ || (!left.empty() && std::ranges::all_of(left, is_detached))) {
      if (!left.empty()) say("the command has ended; stopping " + describe(left));
      begin_grace();
    } else if (!left.empty() && ++looks_ == 3) {
      say("the command has ended; keeping the lock for " + describe(left));
    }
  }

  void begin_grace() {
    kill_at_ = uptime() + grace_;
    if (uptime() >= std::min(kill_at_, until_)) return;
    for (pid_t const each : tree_.members()) {
      ::kill(each, SIGTERM);
      ::kill(each, SIGCONT);
    }
  }

  /// False once nothing more can be done.
  bool enforce() {
    if (uptime() >= until_ - job_.grace) state_.is_expired = true;
    if (state_.is_expired && kill_at_ == never) begin_grace();
    nanoseconds const end = std::min(kill_at_, until_);
    resume_by(state_.is_expired ? end : until_ - job_.grace);
    if (uptime() < end || (has_killed_ && !state_.is_expired)) return true;
    has_killed_ = true;
    std::vector<pid_t> const left = tree_.kill();
    if (!reap()) return false;
    if (!state_.is_expired) {
      say("cannot stop " + describe(left) + "; keeping the lock until it ends");
      return true;
    }
    state_.has_survivors = true;
    report_survivors(left);
    return false;
  }

  /// SIGSTOP cannot be blocked, but a timer can undo it.
  void resume_by([[maybe_unused]] nanoseconds when) {
#ifdef __linux__
    if (!timer_) {
      sigevent resume{};
      resume.sigev_notify = SIGEV_SIGNAL;
      resume.sigev_signo = SIGCONT;
      timer_t made{};
      if (::timer_create(synod::adapters::detail::lease_clock_id, &resume, &made) != 0) return;
      timer_ = made;
    }
    itimerspec due{};
    due.it_value.tv_nsec = static_cast<long>(
        std::clamp<nanoseconds>(when - uptime(), milliseconds(15), milliseconds(250)).count());
    ::timer_settime(*timer_, 0, &due, nullptr);
#endif
  }

  job const& job_;
  int socket_;  // -1 once synodctl is gone
  nanoseconds grace_;
  pid_t group_ = ::getpgrp();
  pid_t session_ = ::getsid(0);
  process_tree tree_;
  supervisor::progress state_;
  nanoseconds until_{};
  nanoseconds kill_at_ = never;
  nanoseconds next_look_ = never;
  std::uint64_t looks_ = 0;
  bool is_remainder_unwanted_ = false;
  bool has_killed_ = false;
#ifdef __linux__
  std::optional<timer_t> timer_;
#endif
};

/// Starts the supervisor, and becomes the sentinel.
[[noreturn]] void start_helpers(job const& what, int socket, int sentinel_socket,
                                blocked_signals const& blocked) try {
  adopt_orphans();
  std::array<int, 2> const lifeline = socket_pair();
  pid_t const child = ::fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (child != 0) become_sentinel(sentinel_socket, lifeline[0]);
  ::close(sentinel_socket);
  supervision{what, socket}.run(blocked);
  send_to(lifeline[1], '\n');
  ::_exit(0);
} catch (std::exception const& wrong) {
  say(wrong.what());
  ::_exit(1);
}

}  // namespace

nanoseconds uptime() { return nanoseconds{synod::adapters::detail::lease_clock_now().ns}; }

supervisor::supervisor(job const& what) {
  std::array<int, 2> const orders = socket_pair();
  std::array<int, 2> const signals = socket_pair();
  std::signal(SIGCHLD, SIG_DFL);
  {
    blocked_signals const blocked;
    sentinel_ = ::fork();
    if (sentinel_ < 0) throw std::system_error(errno, std::generic_category(), "fork");
    if (sentinel_ == 0) {
      ::close(orders[0]);
      ::close(signals[0]);
      start_helpers(what, orders[1], signals[1], blocked);
    }
  }
  ::close(orders[1]);
  ::close(signals[1]);
  socket_ = orders[0];
  sentinel_socket_ = signals[0];
  if (!receive(socket_, known_))
    throw std::system_error(ECHILD, std::generic_category(), "the supervisor did not start");
  std::array<char, 2> ready{};
  if (!receive(sentinel_socket_, ready)) {
    say("cannot run /bin/sh: a signal to the process group reaches the command twice, and its "
        "descendants survive if both synodctl processes are killed");
  }
}

supervisor::~supervisor() {
  if (!known_.is_over && until_) take_over();
  ::close(socket_);
  ::close(sentinel_socket_);
  if (sentinel_ == 0) return;
  ::kill(sentinel_, SIGKILL);
  ::waitpid(sentinel_, nullptr, 0);
  // It is a child by now, unless it has been reaped, and ends as soon as it runs.
  while (::waitpid(known_.supervisor, nullptr, WNOHANG) == 0) {
    ::kill(known_.supervisor, SIGCONT);
    ::poll(nullptr, 0, 1);
  }
}

void supervisor::start(std::uint64_t token, nanoseconds until) {
  until_ = until;
  send_to(socket_, order{order::start, token, until});
}

void supervisor::extend(nanoseconds until) {
  if (!until_ || until < *until_ + milliseconds(1)) return;
  until_ = until;
  send_to(socket_, order{order::extend, 0, until});
}

void supervisor::expire() const { send_to(socket_, order{order::expire}); }

void supervisor::signal(int number, bool reached_group) const {
  send_to(socket_, order{reached_group ? order::signal_to_group : order::signal,
                         static_cast<std::uint64_t>(number)});
}

void supervisor::stop_remainder() const { send_to(socket_, order{order::stop_remainder}); }

supervisor::progress const& supervisor::check() {
  if (sentinel_ != 0) ::kill(sentinel_, SIGCONT);  // no signal is passed on while it is stopped
  while (!known_.is_over && is_ready(socket_, POLLIN, 0)) {
    if (receive(socket_, known_)) continue;
    take_over();
    known_.exit_code = 128 + SIGKILL;
    say("the supervising process has died, so the command was killed", 1000);
  }
  if (!known_.is_over && until_ && uptime() > *until_ + milliseconds(20)) {
    take_over();
    known_.is_expired = true;
  }
  return known_;
}

void supervisor::take_over() {
  if (known_.exit_code < 0) tree_.command = known_.command;
  ::kill(std::exchange(sentinel_, 0), SIGKILL);
  std::vector<pid_t> const left = tree_.kill();
  known_.is_over = true;
  known_.has_survivors = !left.empty();
  if (known_.has_survivors) report_survivors(left);
}

}  // namespace synodctl
