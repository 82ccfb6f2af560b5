// SPDX-License-Identifier: BSL-1.0
// Charges a simulated replica for the time that its calls say they take.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/machine_hooks.hpp"
#include "synod/replica/detail/turn_budget.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Of the call that a simulated machine executed last, until a budget takes it.
SYNOD_SHARED inline thread_local duration last_stated_cost;

template <class Call>
void state_cost([[maybe_unused]] Call const& call) {
  last_stated_cost = {};
  if constexpr (states_cost<Call>) last_stated_cost = call.simulated_cost();
}

class stated_cost_budget final : public turn_budget {
 public:
  /// The election timeout of `simulate` is this many times shorter than that of a service.
  static constexpr std::uint64_t scale = 10;

  stated_cost_budget() noexcept : turn_budget({milliseconds(2).ns / scale}) {}

  /// Keeps the node busy for what was charged since the last call.
  void settle(instant at) noexcept {
    if (charged_ == settled_) return;
    busy_until_ = (at < busy_until_ ? busy_until_ : at) + (charged_ - settled_);
    settled_ = charged_;
  }
  instant busy_until() const noexcept { return busy_until_; }

 private:
  instant now() const noexcept override {
    last_stated_cost = {};  // not a call of this replica
    return charged_;
  }
  instant time_after(std::span<std::byte const>) noexcept override {
    return charged_ = charged_ + duration{std::exchange(last_stated_cost, {}).ns / scale};
  }

  instant charged_;
  instant settled_;
  instant busy_until_;
};

/// Whether the calls of a simulated model take time.
template <class Model>
inline constexpr bool charges_time = requires { requires Model::charges_time; };

}  // namespace synod::inline SYNOD_ABI::detail
