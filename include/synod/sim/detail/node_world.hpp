// SPDX-License-Identifier: BSL-1.0
// Virtual time, randomness and the result of one run of the node simulation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <queue>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct run_result {
  std::string violation;                             ///< the first one; empty if none
  std::map<std::string_view, std::uint64_t> counts;  ///< what the run exercised
  std::uint64_t hash = 0;                            ///< of the times of all events
};

using trace_sink = std::function<void(instant, std::string const&)>;

/// Never draw twice among the operands of one expression: compilers order them differently.
class world {
 public:
  world(std::uint64_t seed, trace_sink trace, std::uint64_t max_events = 1'000'000)
      : max_events_(max_events), random_(mix64(seed)), trace_(std::move(trace)) {}

  instant now() const noexcept { return now_; }
  std::uint64_t bits() noexcept { return random_(); }
  std::size_t below(std::size_t bound) noexcept {
    return static_cast<std::size_t>(random_.below(bound));
  }
  bool one_in(std::size_t n) noexcept { return below(n) == 0; }
  duration up_to(duration longest) noexcept { return {1 + random_.below(longest.ns)}; }

  void at(instant due, std::function<void()> action) {
    if (free_.empty()) {
      free_.push_back(actions_.size());
      actions_.emplace_back();
    }
    actions_[free_.back()] = std::move(action);
    queue_.push({due > now_ ? due : now_ + duration{1000}, scheduled_++, free_.back()});
    free_.pop_back();
  }
  void after(duration delay, std::function<void()> action) { at(now_ + delay, std::move(action)); }

  void run_for(duration span) {
    instant const end = now_ + span;
    while (step(end)) {
    }
    now_ = end;
  }
  /// Runs the next event, if one is due by `end`.
  bool step(instant end) { return !is_over_ && step_regardless(end); }
  /// Also once the run has its result, so that a blocking operation can end.
  bool step_regardless(instant end) {
    if (queue_.empty() || end < queue_.top().at) return false;
    event const due = queue_.top();
    queue_.pop();
    now_ = due.at;
    result_.hash = mix64(result_.hash + now_.ns);
    free_.push_back(due.action);
    std::exchange(actions_[free_.back()], nullptr)();
    if (++events_ == max_events_) fail("busy loop: too many events");
    return true;
  }

  bool is_traced() const noexcept { return trace_ != nullptr; }
  void trace(std::string const& line) const {
    if (trace_) trace_(now_, line);
  }
  /// `what` is a literal.
  void count(std::string_view what) { ++result_.counts[what]; }
  void fail(std::string const& violation) {
    if (!std::exchange(is_over_, true)) result_.violation = violation;
  }
  /// Ends the run without a verdict.
  void exempt(std::string_view reason) {
    if (!std::exchange(is_over_, true)) count(reason);
  }
  bool is_over() const noexcept { return is_over_; }
  run_result const& outcome() const noexcept { return result_; }

 private:
  struct event {
    instant at;
    std::uint64_t sequence;
    std::size_t action;

    bool operator>(event const& other) const noexcept {
      return at.ns != other.at.ns ? at.ns > other.at.ns : sequence > other.sequence;
    }
  };

  std::uint64_t max_events_;
  splitmix64 random_;
  trace_sink trace_;
  instant now_ = instant{} + seconds(1);
  std::priority_queue<event, std::vector<event>, std::greater<>> queue_;
  std::uint64_t scheduled_ = 0;
  std::vector<std::function<void()>> actions_;
  std::vector<std::size_t> free_;
  std::uint64_t events_ = 0;
  run_result result_;
  bool is_over_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
