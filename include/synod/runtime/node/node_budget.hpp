// SPDX-License-Identifier: BSL-1.0
// The `turn_budget` that all replicas of a node share.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/turn_budget.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/service/detail/load_metrics.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class node_budget final : public turn_budget {
 public:
  explicit node_budget(node_driver& driver) noexcept : turn_budget(shortest), driver_(driver) {}

  load_metrics metrics;

  /// Begins a turn, whose timer was `late` by this much.
  void begin_turn(duration late) noexcept {
    metrics.longest_turn = std::max({metrics.longest_turn, spent(), late});
    set_per_turn(shortest);
    renew();
  }

  // Committed entries cannot be shed, and renewals wait behind them. So the loop's other work, such
  // as reading a flood of requests, must not starve the machine.

  /// Committed entries wait for the next turn. `is_urgent`: they hold up a renewal.
  void on_lag(bool is_urgent) noexcept {
    if (!is_spent()) return;  // they can still run in this turn
    if (!lag_began_) lag_began_ = now();
    is_urgent_ |= is_urgent;
  }
  bool is_starved() const noexcept { return owed() > shortest; }
  /// Lengthens this turn in proportion to the time that they have waited.
  void catch_up(duration longest) noexcept {
    if (!lag_began_) return;
    set_per_turn(std::max(shortest, std::min(owed(), longest)));
    lag_began_.reset();
    is_urgent_ = false;
  }

 private:
  static constexpr duration shortest = milliseconds(2);

  duration owed() const noexcept {
    return {lag_began_ ? (now() - *lag_began_).ns / (is_urgent_ ? 1 : 2) : 0};
  }

  instant now() const noexcept override { return driver_.now(); }
  instant time_after(std::span<std::byte const> call) noexcept override {
    return driver_.time_after(call);
  }
  void on_queue_wait(duration wait, std::uint64_t calls) noexcept override {
    metrics.queue_wait.add(wait, calls);
  }
  void on_overload() noexcept override { ++metrics.returned_requests; }

  node_driver& driver_;
  std::optional<instant> lag_began_;
  bool is_urgent_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
