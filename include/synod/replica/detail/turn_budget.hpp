// SPDX-License-Identifier: BSL-1.0
// Bounds the time that commands and queries take out of one turn of an event loop.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/replica/detail/apply_costs.hpp"

namespace synod::inline SYNOD_ABI {

/// Derive from it, define `now`, and return it from the `budget()` of a replica's handler. The
/// replicas of one thread can share it. Once it is spent, they leave commands and queries for later
/// and their `next_deadline` is due: serve the sockets, call `renew`, and then `poll`.
class turn_budget {
 public:
  explicit turn_budget(duration per_turn = milliseconds(2)) noexcept : per_turn_(per_turn) {}

  void renew() noexcept { spent_ = {}; }
  bool is_spent() const noexcept { return spent_ >= per_turn_; }
  /// Since `renew`.
  duration spent() const noexcept { return spent_; }
  /// What the latest command or query took. Valid in the handler's `applied`.
  duration last_step() const noexcept { return last_step_; }
  /// When that one ended.
  instant last_step_end() const noexcept { return step_began_; }
  /// How many replicas have entries to apply. They share the work that may wait in their logs.
  void set_busy_replicas(std::uint64_t count) noexcept { busy_replicas_ = count; }

  // --- for the replica ---

  std::uint64_t busy_replicas() const noexcept { return busy_replicas_; }
  detail::apply_costs& costs() noexcept { return costs_; }
  void begin_steps() noexcept { step_began_ = now(); }
  /// Also begins the next step.
  duration end_step(std::span<std::byte const> call) noexcept {
    instant const ended = time_after(call);
    last_step_ = ended - step_began_;
    step_began_ = ended;
    spent_.ns += last_step_.ns;
    return last_step_;
  }
  /// So many calls have waited this long for the log or for their turn.
  virtual void on_queue_wait(duration, std::uint64_t /*calls*/) noexcept {}
  /// A request was refused as `overloaded`.
  virtual void on_overload() noexcept {}

 protected:
  ~turn_budget() = default;
  void set_per_turn(duration per_turn) noexcept { per_turn_ = per_turn; }

 private:
  /// A monotonic clock.
  virtual instant now() const noexcept = 0;
  /// A simulation charges for the call here.
  virtual instant time_after(std::span<std::byte const>) noexcept { return now(); }

  duration per_turn_;
  duration spent_;
  duration last_step_;
  instant step_began_;
  std::uint64_t busy_replicas_ = 1;
  detail::apply_costs costs_;
};

namespace detail {

template <class Handler>
concept has_budget = requires(Handler& handler) {
  { handler.budget() } -> std::convertible_to<turn_budget*>;
};

/// Null: no limit.
template <class Handler>
turn_budget* budget_of([[maybe_unused]] Handler& handler) noexcept {
  if constexpr (has_budget<Handler>) return handler.budget();
  return nullptr;
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
