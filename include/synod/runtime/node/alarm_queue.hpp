// SPDX-License-Identifier: BSL-1.0
// The timers of a process, with any number of groups, on the one timer of its driver.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/detail/timer_queue.hpp"
#include "synod/runtime/node/node_driver.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Outlives its groups. A group with no due alarm costs nothing in `poll`.
class alarm_queue {
 public:
  /// A one-shot deadline.
  class alarm {
   public:
    alarm(alarm_queue& queue, std::function<void()> action)
        : queue_(queue), action_(std::move(action)) {}
    alarm(alarm const&) = delete;
    alarm& operator=(alarm const&) = delete;
    ~alarm() { cancel(); }

    /// Fires at `due`, unless it is already set to an earlier time.
    void set(instant due) {
      due = std::max(due, queue_.polled_at_);  // so that it cannot starve other due alarms
      if (is_set_ && key_.first <= due) return;
      unlink();
      key_ = {due, queue_.next_sequence_++};
      queue_.alarms_.add(key_, this);
      is_set_ = true;
      queue_.update_timer();
    }
    bool is_set() const noexcept { return is_set_; }
    void cancel() {
      if (!is_set_) return;
      unlink();
      queue_.update_timer();
    }

   private:
    friend alarm_queue;
    void unlink() {
      if (std::exchange(is_set_, false)) queue_.alarms_.remove(key_);
    }

    alarm_queue& queue_;
    std::function<void()> action_;
    synod::detail::timer_key key_;
    bool is_set_ = false;
  };

  explicit alarm_queue(node_driver& driver) noexcept : driver_(driver) {}
  alarm_queue(alarm_queue const&) = delete;
  alarm_queue& operator=(alarm_queue const&) = delete;

  node_driver& driver() const noexcept { return driver_; }
  instant now() const noexcept { return driver_.now(); }

  /// Fires the alarms that are due. Those set meanwhile wait for the next call.
  void poll() {
    polled_at_ = now();
    synod::detail::timer_key const limit{polled_at_, next_sequence_};
    while (!alarms_.empty() && alarms_.front().first < limit) {
      alarm& due = *alarms_.pop();
      due.is_set_ = false;
      due.action_();
    }
    update_timer();
  }

 private:
  void update_timer() { driver_.set_timer(alarms_.next_deadline()); }

  node_driver& driver_;
  synod::detail::timer_queue<alarm*> alarms_;  // by deadline, then in the order of `set`
  instant polled_at_;
  std::uint64_t next_sequence_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
