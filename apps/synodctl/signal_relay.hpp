// SPDX-License-Identifier: BSL-1.0
// Catches the signals that would end this process, and finds out who else got them.
#pragma once

#include <chrono>
#include <csignal>
#include <deque>
#include <map>
#include <string>
#include <vector>

namespace synodctl {

/// Those that can be caught, and end a process by default.
std::vector<int> terminating_signals();
/// The last one that a `signal_relay` has caught; 0: none.
int last_signal();

/// Blocks all signals in this thread, and so in the threads and processes that it starts.
class blocked_signals {
 public:
  blocked_signals();
  blocked_signals(blocked_signals const&) = delete;
  blocked_signals& operator=(blocked_signals const&) = delete;
  ~blocked_signals() { lift(); }
  void lift() const;

 private:
  sigset_t usual_{};
};

/// A process cannot tell whether a signal was sent to it alone or to its process group, so this
/// asks the sentinel (sentinel.hpp). There can be only one, and other threads must block signals.
class signal_relay {
 public:
  struct caught {
    int number = 0;
    bool reached_group = false;
    std::chrono::steady_clock::time_point at{};
  };

  /// `sentinel` is its socket. Ignored signals stay ignored. Throws `std::system_error`.
  explicit signal_relay(int sentinel);
  /// The signals whose recipients have become known. Call it every few milliseconds.
  std::vector<caught> take();

 private:
  std::vector<int> read_sentinel();

  int sentinel_;  // -1 once it has ended
  int receipts_ = -1;
  std::string unread_;
  std::deque<caught> undecided_;
  std::size_t asked_ = 0;  // of the first in `undecided_`
  std::map<int, std::chrono::steady_clock::time_point> seen_by_sentinel_first_;
};

}  // namespace synodctl
