// SPDX-License-Identifier: BSL-1.0
// Earliest deadline first, in Envoy's order: what the policies share that schedule by weights.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstdint>
#include <utility>

#include "synod/balance/detail/tournament.hpp"
#include "synod/balance/policy.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/min_max.hpp"
#include "synod/base/mutant.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Each backend has a deadline. The earliest one is picked, the time is that deadline from then on,
/// and the backend's next one is 1 / weight later. Of equal deadlines, the one that was set first
/// comes first.
///
/// `weight_of(backend)` is asked when a deadline is set, so that a weight may change with each
/// pick. A tournament for each group: O(log n). The backend that was picked last enters it only
/// with the next pick, so that the tree never waits for the division that gives a deadline.
class deadline_schedule {
 public:
  explicit deadline_schedule(std::uint64_t start) noexcept : start_(start) {}

  bool reserve(std::uint32_t backends) noexcept {
    auto trees = shared_array<entry>::allocate(2 * std::size_t{backends});
    auto numbers = shared_array<std::uint32_t>::allocate(backends);
    auto known = shared_array<entry>::allocate(backends);
    auto lives = shared_array<std::uint64_t>::allocate(backends);
    if (!trees || !numbers || !known || !lives) return false;
    for (std::uint32_t i = 0; i < backends; ++i) {
      known[i] = i < known_.size() ? known_[i] : entry{};
      lives[i] = i < lives_.size() ? lives_[i] : 0;
    }
    trees_ = std::move(trees);
    numbers_ = std::move(numbers);
    known_ = std::move(known);
    lives_ = std::move(lives);
    return true;
  }

  /// A backend that was there keeps its deadline, as entries of Envoy's scheduler do when others
  /// come or expire.
  template <class WeightOf>
  void regroup(backend_group const& group, WeightOf weight_of) noexcept {
    double& time = time_[group.zone];
    double least = max_backend_weight;
    double greatest = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      double const weight = weight_of(group.backends[group.numbers[i]]);
      least = detail::min(least, weight);
      greatest = detail::max(greatest, weight);
    }
    if (time * greatest > 0x1p44) {  // steps of 1 / weight would soon be lost in it
      time = 0;
      for (std::size_t i = 0; i < lives_.size(); ++i) lives_[i] = 0;
    }

    bool const begins = !begun_[group.zone];
    begun_[group.zone] = true;
    if (begins && start_ % most_picks != 0) {
      begin_later(group, weight_of, static_cast<std::uint32_t>(start_ % most_picks));
      return;
    }
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      backend_state const& backend = group.backends[number];
      if (lives_[number] != backend.life || deadline_of(known_[number]) < time) {
        lives_[number] = backend.life;
        known_[number] = make(time + 1 / weight_of(backend));
      } else if (deadline_of(known_[number]) > time + 1 / least) {
        known_[number] = make(time + 1 / least);  // its weight was far less than now
      }
    }
    build(group);
  }

  template <class WeightOf>
  SYNOD_ALWAYS_INLINE std::uint32_t pick(backend_group const& group, WeightOf weight_of) noexcept {
    queue& own = queues_[group.zone];
    entry const waiting = known_[own.last];
    if (waiting < own.others.least()) [[unlikely]] {
      return advance(group, own.last, waiting, weight_of);
    }
    std::swap(own.last, own.numbers[own.others.leaf_of_least()]);
    std::uint32_t const picked = advance(group, own.last, own.others.least(), weight_of);
    own.others.replace_least(waiting);
    return picked;
  }

 private:
  // Deadline and order: the upper 64 and the next 32 bits. Positive doubles are ordered as their
  // bits are. The order counts to 2^32 and begins anew: a tie may be broken the other way then.
  using entry = tournament::key;

  struct queue {
    std::uint32_t last = 0;  // the backend that is not in the tree
    tournament others;
    std::uint32_t* numbers = nullptr;  // of the others, by their leaves
  };

  static constexpr std::uint64_t most_picks = 429'496'729;  // to begin with, as in Envoy

  static double deadline_of(entry which) noexcept {
    return SYNOD_BIT_CAST(double, static_cast<std::uint64_t>(which >> 64));
  }
  entry make(double deadline) noexcept {
    std::uint32_t const order = SYNOD_MUTANT(lb_ties_last_first, order_++, --order_);
    std::uint64_t const rest = std::uint64_t{order} << 32;
    return entry{SYNOD_BIT_CAST(std::uint64_t, deadline)} << 64 | rest;
  }

  // The time becomes the deadline that was due, and its backend gets the next one.
  template <class WeightOf>
  SYNOD_ALWAYS_INLINE std::uint32_t advance(backend_group const& group, std::uint32_t number,
                                            entry due, WeightOf weight_of) noexcept {
    double const now = time_[group.zone] = deadline_of(due);
    known_[number] = make(now + 1 / weight_of(group.backends[number]));
    return number;
  }

  // The first backend begins outside; its leaf is never due.
  void build(backend_group const& group) noexcept {
    std::uint32_t* const numbers = numbers_.data() + group.first;
    for (std::uint32_t i = 0; i < group.size; ++i) numbers[i] = group.numbers[i];
    auto const due = [&](std::uint32_t i) { return i == 0 ? ~entry{} << 32 : known_[numbers[i]]; };
    queues_[group.zone] = {
        numbers[0], {trees_.data() + 2 * std::size_t{group.first}, group.size, due}, numbers};
  }

  // As if so many picks were over, by Envoy's shortcut: each backend has had its part of them, and
  // the few that are left over are really picked. Its epsilon keeps backends whose weights are
  // multiples of each other from ties that rounding would break.
  template <class WeightOf>
  void begin_later(backend_group const& group, WeightOf weight_of, std::uint32_t picks) noexcept {
    constexpr double epsilon = 1e-13;
    double sum = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      sum += weight_of(group.backends[group.numbers[i]]) + epsilon;
    }
    double& time = time_[group.zone];
    std::uint32_t done = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      double const weight = weight_of(group.backends[number]) + epsilon;
      auto own = static_cast<std::uint32_t>(weight * picks / sum);
      if (own > 0 && own / weight >= picks / sum) --own;
      time = detail::max(time, own / weight);
      done += own;
      lives_[number] = group.backends[number].life;
      known_[number] = make((own + 1.0) / weight);
    }
    build(group);
    for (; done < picks; ++done) pick(group, weight_of);
  }

  std::uint64_t start_;
  std::array<queue, max_backend_zones> queues_{};
  shared_array<entry> trees_;  // the memory of all queues
  shared_array<std::uint32_t> numbers_;
  shared_array<entry> known_;  // by the number of the backend, whose `lives_` it is
  shared_array<std::uint64_t> lives_;
  std::array<double, max_backend_zones> time_{};
  std::array<bool, max_backend_zones> begun_{};
  std::uint32_t order_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
