// SPDX-License-Identifier: BSL-1.0
// A process that hosts any number of groups on one driver and one timer.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/time.hpp"
#include "synod/node/detail/node_driver.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Outlives its groups. A group with no due alarm costs nothing in `poll`.
class cluster_node {
 public:
  class alarm;

 private:
  using alarm_queue = std::map<std::pair<instant, std::uint64_t>, alarm*>;

 public:
  /// A one-shot deadline. It allocates only when it is first set.
  class alarm {
   public:
    alarm(cluster_node& node, std::function<void()> action)
        : node_(node), action_(std::move(action)) {}
    alarm(alarm const&) = delete;
    alarm& operator=(alarm const&) = delete;
    ~alarm() { cancel(); }

    /// Fires at `due`, unless it is already set to an earlier time.
    void set(instant due) {
      due = std::max(due, node_.polled_at_);  // so that it cannot starve other due alarms
      if (is_set_ && position_->first.first <= due) return;
      unlink();
      alarm_queue::key_type const key{due, node_.next_sequence_++};
      if (spare_) spare_.key() = key;
      position_ = spare_ ? node_.alarms_.insert(std::exchange(spare_, {})).position
                         : node_.alarms_.emplace(key, this).first;
      is_set_ = true;
      node_.update_timer();
    }
    void cancel() {
      if (!is_set_) return;
      unlink();
      node_.update_timer();
    }

   private:
    friend cluster_node;
    void unlink() {
      if (std::exchange(is_set_, false)) spare_ = node_.alarms_.extract(position_);
    }

    cluster_node& node_;
    std::function<void()> action_;
    alarm_queue::iterator position_;
    alarm_queue::node_type spare_;
    bool is_set_ = false;
  };

  explicit cluster_node(node_driver& driver) noexcept : driver_(driver) {}
  cluster_node(cluster_node const&) = delete;
  cluster_node& operator=(cluster_node const&) = delete;

  node_driver& driver() const noexcept { return driver_; }
  instant now() const noexcept { return driver_.now(); }

  /// Fires the alarms that are due. Those set meanwhile wait for the next call.
  void poll() {
    polled_at_ = now();
    alarm_queue::key_type const limit{polled_at_, next_sequence_};
    while (!alarms_.empty() && alarms_.begin()->first < limit) {
      alarm& due = *alarms_.begin()->second;
      due.unlink();
      due.action_();
    }
    update_timer();
  }

 private:
  void update_timer() {
    driver_.set_timer(alarms_.empty() ? std::nullopt : std::optional{alarms_.begin()->first.first});
  }

  node_driver& driver_;
  alarm_queue alarms_;  // by deadline, then in the order of `set`
  instant polled_at_;
  std::uint64_t next_sequence_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
