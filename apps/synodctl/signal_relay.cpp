// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/signal_relay.hpp"
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <system_error>

namespace synodctl {

namespace {

using std::chrono::steady_clock;

/// timeout(1) signals its child and then the group, and a service manager one process after the
/// other. Within this time, they count as one signal.
constexpr std::chrono::milliseconds same_signal{100};
constexpr std::array faults{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};

struct receipt {
  int number = 0;
  int is_from_terminal = 0;
};

std::sig_atomic_t volatile latest = 0;
std::sig_atomic_t volatile receipt_pipe = -1;

void on_signal(int number, siginfo_t* about, void*) {
  bool const is_sent = about->si_code == SI_USER || about->si_code == SI_QUEUE;
  bool const is_own = is_sent && about->si_pid == ::getpid();  // as SIGPIPE after a write
  if ((is_own || !is_sent) && std::ranges::count(faults, number) != 0) {
    std::signal(number, SIG_DFL);
    std::raise(number);
  } else if (!is_own) {
    int const before = errno;
    latest = number;
    receipt const one{number, !is_sent && (number == SIGINT || number == SIGQUIT) ? 1 : 0};
    [[maybe_unused]] auto const written = ::write(receipt_pipe, &one, sizeof one);
    errno = before;
  }
}

}  // namespace

std::vector<int> terminating_signals() {
  std::vector<int> all{SIGHUP,  SIGINT,  SIGQUIT, SIGTERM, SIGUSR1,   SIGUSR2,
                       SIGALRM, SIGPIPE, SIGPROF, SIGXCPU, SIGVTALRM, SIGXFSZ};
  for (int const each : faults) all.push_back(each);
#ifdef __linux__
  for (int const each : {SIGIO, SIGPWR}) all.push_back(each);
#endif
#ifdef SIGSTKFLT
  all.push_back(SIGSTKFLT);
#endif
#ifdef SIGEMT
  all.push_back(SIGEMT);
#endif
#ifdef SIGRTMIN
  for (int each = SIGRTMIN; each <= SIGRTMAX; ++each) all.push_back(each);
#endif
  return all;
}

int last_signal() { return latest; }

blocked_signals::blocked_signals() {
  sigset_t all;
  sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &usual_);
}

void blocked_signals::lift() const { ::pthread_sigmask(SIG_SETMASK, &usual_, nullptr); }

signal_relay::signal_relay(int sentinel) : sentinel_(sentinel) {
  std::array<int, 2> ends{};  // open until the process exits, as the handlers stay
  if (::pipe(ends.data()) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
  for (int const each : ends) ::fcntl(each, F_SETFL, O_NONBLOCK);
  receipts_ = ends[0];
  receipt_pipe = ends[1];
  struct sigaction note{};
  note.sa_flags = SA_SIGINFO | SA_RESTART;
  note.sa_sigaction = on_signal;
  sigfillset(&note.sa_mask);
  for (int const each : terminating_signals()) {
    struct sigaction before{};
    ::sigaction(each, nullptr, &before);
    if (before.sa_handler != SIG_IGN) ::sigaction(each, &note, nullptr);  // as under nohup
  }
}

std::vector<int> signal_relay::read_sentinel() {
  std::vector<int> lines;
  while (sentinel_ >= 0) {
    char next = 0;
    auto const count = ::recv(sentinel_, &next, 1, MSG_DONTWAIT);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (count <= 0) {
      sentinel_ = -1;
    } else if (next != '\n') {
      unread_.push_back(next);
    } else {
      std::from_chars(unread_.data(), unread_.data() + unread_.size(), lines.emplace_back());
      unread_.clear();
    }
  }
  return lines;
}

std::vector<signal_relay::caught> signal_relay::take() {
  // In this order, so that the receipt of a signal is not read after the sentinel's report of it.
  std::vector<int> const reports = read_sentinel();
  steady_clock::time_point const now = steady_clock::now();
  std::vector<caught> decided;
  for (receipt one; ::read(receipts_, &one, sizeof one) == sizeof one;) {
    auto const seen = seen_by_sentinel_first_.extract(one.number);
    bool const reached_group =
        (seen && now < seen.mapped() + same_signal) || (sentinel_ < 0 && one.is_from_terminal != 0);
    reached_group ? decided.push_back({one.number, true, now})
                  : undecided_.push_back({one.number, false, now});
  }
  auto const decide_first = [&] {
    if (undecided_.front().number != 0) decided.push_back(undecided_.front());
    undecided_.pop_front();
    if (asked_ != 0) --asked_;
  };
  for (int const number : reports) {
    if (number == 0) {  // it has reported every signal that came before the question
      if (asked_ != 0) decide_first();
    } else if (auto const first = std::ranges::find(undecided_, number, &caught::number);
               first != undecided_.end()) {
      decided.push_back({number, true, first->at});
      for (caught& each : undecided_) {
        if (each.number == number) each.number = 0;  // keeps its place for the answer
      }
    } else {
      seen_by_sentinel_first_[number] = now;
    }
  }
  while (sentinel_ < 0 && !undecided_.empty()) decide_first();
  while (asked_ < undecided_.size() && now >= undecided_[asked_].at + same_signal &&
         ::send(sentinel_, "\n", 1, MSG_NOSIGNAL | MSG_DONTWAIT) == 1)
    ++asked_;
  return decided;
}

}  // namespace synodctl
