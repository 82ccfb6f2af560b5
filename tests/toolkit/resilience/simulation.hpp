// SPDX-License-Identifier: BSL-1.0
// Callers and servers with queues in virtual time, small enough to be read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <queue>
#include <utility>
#include <vector>

#include "synod/base/detail/time.hpp"
#include "synod/resilience/resilient.hpp"

namespace synod::test {

/// What happens when, in that order; what happens at one time in the order it was planned.
class virtual_time {
 public:
  instant now() const { return now_; }
  void at(instant when, std::function<void()> what) {
    events_.push({when, planned_++, std::move(what)});
  }
  /// What comes next happens; false, and nothing does, where that is later than `end`.
  bool step(instant end = {~std::uint64_t{0}}) {
    if (events_.empty() || end < events_.top().when) return false;
    event const next = events_.top();
    events_.pop();
    now_ = next.when;
    next.what();
    return true;
  }
  /// Until nothing is left to happen.
  void run() {
    while (step()) {
    }
  }
  void run_until(instant end) {
    while (step(end)) {
    }
    now_ = end;
  }

 private:
  struct event {
    instant when;
    std::uint64_t number;
    std::function<void()> what;

    bool operator<(event const& other) const {  // the greatest comes first
      return when != other.when ? when > other.when : number > other.number;
    }
  };

  instant now_{};
  std::uint64_t planned_ = 0;
  std::priority_queue<event> events_;
};

/// Serves one request after another, also those whose callers have gone: it does not know.
class queueing_server {
 public:
  queueing_server(virtual_time& time, duration service, std::size_t room)
      : time_(time), service_(service), room_(room) {}

  /// Does nothing until then.
  void stall(instant until) { free_at_ = until; }

  /// False, and at once, where the queue is full.
  bool serve(std::function<void()> answer) {
    ++requests_;
    if (waiting_ >= room_) return false;
    ++waiting_;
    if (free_at_ < time_.now()) free_at_ = time_.now();
    free_at_ = free_at_ + service_;
    time_.at(free_at_, [this, answer = std::move(answer)] {
      --waiting_;
      answer();
    });
    return true;
  }

  std::uint64_t requests() const { return requests_; }

 private:
  virtual_time& time_;
  duration service_;
  std::size_t room_;
  std::size_t waiting_ = 0;
  std::uint64_t requests_ = 0;
  instant free_at_{};
};

/// A host for one call: does what the call says. `send(attempt, answer)` sends an attempt and calls
/// `answer(true)` or `answer(false)` when it has ended; `done(how)` hears of the end.
template <class Call, class Send, class Done>
class simulated_call : public std::enable_shared_from_this<simulated_call<Call, Send, Done>> {
 public:
  simulated_call(virtual_time& time, Call call, Send send, Done done)
      : time_(time), call_(std::move(call)), send_(std::move(send)), done_(std::move(done)) {}

  void start(duration timeout) { follow(call_.start(time_.now(), time_.now() + timeout)); }

 private:
  void follow(call_steps const& steps) {
    for (call_step const& step : steps) {
      switch (step.what) {
        case call_action::send:
          send_(step.attempt, [self = this->shared_from_this(), n = step.attempt](bool well) {
            instant const now = self->time_.now();
            self->follow(well ? self->call_.answered(n, now) : self->call_.failed(n, now));
          });
          break;
        case call_action::cancel: break;  // the server does not hear of it
        case call_action::wait:
          time_.at(step.at, [self = this->shared_from_this(), timer = ++timer_] {
            if (timer == self->timer_) self->follow(self->call_.timer(self->time_.now()));
          });
          break;
        default: done_(step.what);
      }
    }
  }

  virtual_time& time_;
  Call call_;
  Send send_;
  Done done_;
  std::uint64_t timer_ = 0;
};

template <class Call, class Send, class Done>
void simulate_call(virtual_time& time, duration timeout, Call call, Send send, Done done) {
  std::make_shared<simulated_call<Call, Send, Done>>(time, std::move(call), std::move(send),
                                                     std::move(done))
      ->start(timeout);
}

}  // namespace synod::test
