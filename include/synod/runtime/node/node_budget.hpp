// SPDX-License-Identifier: BSL-1.0
// The `turn_budget` that all replicas of a node share.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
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

  /// Begins a turn, whose timer was `late` by this much. After a spent turn, it gets half the time
  /// that the loop has used for other work since, up to `longest`.
  void begin_turn(duration late, duration longest) noexcept {
    metrics.longest_turn = std::max({metrics.longest_turn, spent(), late});
    duration share;
    if (longest > shortest && is_spent()) share.ns = (now() - last_step_end()).ns / 2;
    set_per_turn(std::max(shortest, std::min(share, longest)));
    renew();
  }

 private:
  static constexpr duration shortest = milliseconds(2);

  instant now() const noexcept override { return driver_.now(); }
  instant time_after(std::span<std::byte const> call) noexcept override {
    return driver_.time_after(call);
  }
  void on_queue_wait(duration wait, std::uint64_t calls) noexcept override {
    metrics.queue_wait.add(wait, calls);
  }
  void on_overload() noexcept override { ++metrics.returned_requests; }

  node_driver& driver_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
