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
  explicit node_budget(node_driver& driver) noexcept : driver_(driver) {}

  load_metrics metrics;

  /// Begins a turn, whose timer was `late` by this much.
  void begin_turn(duration late) noexcept {
    metrics.longest_turn = std::max({metrics.longest_turn, spent(), late});
    renew();
  }

 private:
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
