// SPDX-License-Identifier: BSL-1.0
// Earliest deadline first, in Envoy's order: what the policies share that schedule by weights.
#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "synod/balance/detail/tournament.hpp"
#include "synod/balance/policy.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Each zone has a virtual time, and each backend a deadline in it. A pick takes the earliest
/// deadline, advances the time to it, and sets that backend's next deadline one step later. A step
/// is 1 / `weight_of(backend)`. Of equal deadlines, the one that was set first wins.
///
/// Across changes, a backend keeps the fraction of its step that it still has to wait. So a new
/// weight counts immediately, and frequent changes do not starve light backends.
///
/// Each zone has a tournament tree: O(log n). The backend that was picked last enters it only with
/// the next pick, so that the tree never waits for the division that gives a deadline.
class deadline_schedule {
 public:
  /// The factor above which a wait counts as long, or a change as large.
  static constexpr std::uint32_t many = 16;

  /// `weight_of` may rise for the time `ramp` after a backend turns healthy.
  deadline_schedule(std::uint64_t start, duration ramp) noexcept
      : start_(start), random_(start), ramp_(ramp) {}

  bool reserve(std::uint32_t backends) noexcept {
    auto trees = shared_array<entry>::allocate(2 * std::size_t{backends});
    auto numbers = shared_array<std::uint32_t>::allocate(backends);
    auto known = shared_array<entry>::allocate(backends);
    auto records = shared_array<record>::allocate(backends);
    if (!trees || !numbers || !known || !records) return false;
    for (std::uint32_t i = 0; i < backends; ++i) {
      known[i] = i < known_.size() ? known_[i] : entry{};
      records[i] = i < records_.size() ? records_[i] : record{};
    }
    trees_ = std::move(trees);
    numbers_ = std::move(numbers);
    known_ = std::move(known);
    records_ = std::move(records);
    return true;
  }

  /// Adapts all deadlines to the current members and weights. O(capacity).
  template <class WeightOf>
  void regroup(backend_group const& group, instant now, WeightOf weight_of) noexcept {
    zone& own = zones_[group.zone];
    // Also for those that leave the group: their wait is paused until they return.
    for (std::uint32_t i = 0; i < group.count && own.plan != 0; ++i) {
      if (records_[i].plan == own.plan) records_[i].wait = wait_of(i, own) * records_[i].weight;
    }
    double total = 0;
    own.review_at = never;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      backend_state const& backend = group.backends[group.numbers[i]];
      total += backend.weight;
      if (backend.healthy_since != instant{} && now - backend.healthy_since < ramp_) {
        own.review_at = now + duration{ramp_.ns / reviews_per_ramp};
      }
    }
    bool const is_first = own.plan == 0;
    bool const rewinds = own.time * total > 0x1p32;  // before steps are lost to rounding
    if (rewinds) own.time = 0;
    std::uint64_t const continued = rewinds ? 0 : own.plan;
    own.plan = ++plans_;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      backend_state const& backend = group.backends[number];
      record const next{backend.life, own.plan, backend.weight, backend.weight / total};
      double const step = 1 / weight_of(backend);
      if (records_[number].life == backend.life) {
        double const deadline = adapted(number, next, own.time, continued);
        known_[number] = bits_of(detail::min(deadline, own.time + step)) |
                         static_cast<std::uint64_t>(known_[number]);
      } else {  // clients with different starts reach a new backend at different times
        known_[number] = make(own.time + (start_ == 0 ? step : step * random_.fraction()));
      }
      records_[number] = next;
    }
    if (is_first && start_ % most_picks != 0) {
      begin_later(group, weight_of, static_cast<std::uint32_t>(start_ % most_picks));
    } else {
      build(group);
    }
    own.order_at_plan = order_;
  }

  /// Reports that `weight_of` has risen to `weight` since the backend's last pick. If that leaves
  /// it waiting for many steps, the deadlines are adapted.
  void weight_rose(std::uint32_t number, std::uint32_t in_zone, double weight) noexcept {
    zone& own = zones_[in_zone];
    if (wait_of(number, own) * weight > many) own.review_at = {};
  }

  template <class WeightOf>
  SYNOD_ALWAYS_INLINE std::uint32_t pick(backend_group const& group, instant now,
                                         WeightOf weight_of) noexcept {
    if (now.ns >= zones_[group.zone].review_at.ns) [[unlikely]] {
      review(group, now, weight_of);
    }
    return take(group, weight_of);
  }

 private:
  // Deadline and order: the upper 64 and the next 32 bits. Positive doubles are ordered as their
  // bits are. The order wraps at 2^32, where a tie may be broken the other way.
  using entry = tournament::key;

  // What a backend's deadline was planned with.
  struct record {
    std::uint64_t life = 0;
    std::uint64_t plan = 0;  // the last `regroup` that included it
    double weight = 0;
    double share = 0;  // of the group's weight
    double wait = 0;   // until its deadline, in units of 1 / weight; set by the next `regroup`
  };

  struct zone {
    std::uint32_t last = 0;  // the backend that is not in the tree
    std::uint32_t order_at_plan = 0;
    tournament others;
    std::uint32_t* numbers = nullptr;  // of the others, by their leaves
    double time = 0;
    instant review_at;       // from then on, deadlines may be too late for the weights
    std::uint64_t plan = 0;  // its last `regroup`; 0: none
  };

  static constexpr std::uint64_t most_picks = 429'496'729;  // to begin with, as in Envoy
  static constexpr std::uint64_t reviews_per_ramp = 128;
  static constexpr instant never{~std::uint64_t{0}};

  static double deadline_of(entry which) noexcept {
    return SYNOD_BIT_CAST(double, static_cast<std::uint64_t>(which >> 64));
  }
  static entry bits_of(double deadline) noexcept {
    return entry{SYNOD_BIT_CAST(std::uint64_t, deadline)} << 64;
  }
  entry make(double deadline) noexcept {
    std::uint32_t const order = order_++;
    return bits_of(deadline) | std::uint64_t{order} << 32;
  }
  double wait_of(std::uint32_t number, zone const& own) const noexcept {
    return detail::max(0.0, deadline_of(known_[number]) - own.time);
  }

  // A known backend's deadline under its `next` record. Deadlines of the plan `continued` are still
  // valid, and are kept bit for bit where possible, since ties decide the order.
  double adapted(std::uint32_t number, record const& next, double time,
                 std::uint64_t continued) const noexcept {
    record const& old = records_[number];
    // Equal backends are all due together. If they have just become standbys, they must not all
    // be picked first.
    if (old.wait < 0x1p-16 && next.share * many < old.share) return time + 1 / (many * next.weight);
    if (old.plan == continued && old.weight == next.weight) return deadline_of(known_[number]);
    return time + old.wait / next.weight;
  }

  // Waits for enough picks that the cost per pick stays constant.
  template <class WeightOf>
  SYNOD_COLD SYNOD_NOINLINE void review(backend_group const& group, instant now,
                                        WeightOf weight_of) noexcept {
    std::uint32_t const picks = order_ - zones_[group.zone].order_at_plan;
    if (picks >= group.count / many) regroup(group, now, weight_of);
  }

  template <class WeightOf>
  SYNOD_ALWAYS_INLINE std::uint32_t take(backend_group const& group, WeightOf weight_of) noexcept {
    zone& own = zones_[group.zone];
    entry const waiting = known_[own.last];
    if (waiting < own.others.least()) [[unlikely]] {
      return advance(group, own.last, waiting, weight_of);
    }
    std::swap(own.last, own.numbers[own.others.leaf_of_least()]);
    std::uint32_t const picked = advance(group, own.last, own.others.least(), weight_of);
    own.others.replace_least(waiting);
    return picked;
  }

  // The time becomes the deadline that was due, and its backend gets the next one.
  template <class WeightOf>
  SYNOD_ALWAYS_INLINE std::uint32_t advance(backend_group const& group, std::uint32_t number,
                                            entry due, WeightOf weight_of) noexcept {
    double const now = zones_[group.zone].time = deadline_of(due);
    known_[number] = make(now + 1 / weight_of(group.backends[number]));
    return number;
  }

  // The first backend begins outside; its leaf is never due.
  void build(backend_group const& group) noexcept {
    std::uint32_t* const numbers = numbers_.data() + group.first;
    for (std::uint32_t i = 0; i < group.size; ++i) numbers[i] = group.numbers[i];
    auto const due = [&](std::uint32_t i) { return i == 0 ? ~entry{} << 32 : known_[numbers[i]]; };
    zone& own = zones_[group.zone];
    own.last = numbers[0];
    own.others = {trees_.data() + 2 * std::size_t{group.first}, group.size, due};
    own.numbers = numbers;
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
    double& time = zones_[group.zone].time;
    std::uint32_t done = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      double const weight = weight_of(group.backends[number]) + epsilon;
      auto own = static_cast<std::uint32_t>(weight * picks / sum);
      if (own > 0 && own / weight >= picks / sum) --own;
      time = detail::max(time, own / weight);
      done += own;
      known_[number] = make((own + 1.0) / weight);
    }
    build(group);
    for (; done < picks; ++done) take(group, weight_of);
  }

  std::uint64_t start_;
  splitmix64 random_;
  duration ramp_;
  std::array<zone, max_backend_zones> zones_{};
  shared_array<entry> trees_;  // the memory of all zones' trees
  shared_array<std::uint32_t> numbers_;
  shared_array<entry> known_;  // this and the next: by the number of the backend
  shared_array<record> records_;
  std::uint64_t plans_ = 0;
  std::uint32_t order_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail
