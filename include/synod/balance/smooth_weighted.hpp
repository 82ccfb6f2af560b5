// SPDX-License-Identifier: BSL-1.0
// Smooth weighted round robin, in the order of nginx.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "synod/balance/policy.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// nginx's order (since 1.3.1): with each pick every backend gains its weight, the one that has
/// most is picked, the first of equals, and pays the weights of all. Of 5, 1, 1: a a b a c a a. So
/// among as many picks as the weights add up to, each has exactly its weight, well spread.
///
/// Those that may not be picked gain nothing, and continue later where they stopped. Orders are
/// exact for whole weights. What a backend has gained is rescaled when backends or weights change,
/// or when health changes the total weight more than fourfold, so that it stays worth the same part
/// of a request. O(n): for hundreds of backends and more take `earliest_deadline`.
class smooth_weighted : public plain_policy {
 public:
  struct options {
    /// 0: as nginx begins. Anything else draws another beginning: give every client its own,
    /// `random()`, or all call the heaviest backend first.
    std::uint64_t start = 0;
    /// After so many failures in a row a backend's weight is down at 0; it regains 1 with each pick
    /// (nginx's max_fails, which is 1 there). 0: failures do not count.
    std::uint32_t max_fails = 0;
  };

  explicit smooth_weighted(options const& given) noexcept : options_(given), random_(given.start) {}

  bool reserve(std::uint32_t backends) noexcept {
    auto shares = detail::shared_array<share>::allocate(backends);
    auto known = detail::shared_array<origin>::allocate(backends);
    if (!shares || !known) return false;
    for (std::uint32_t i = 0; i < backends; ++i) {
      shares[i] = i < shares_.size() ? shares_[i] : share{};
      known[i] = i < known_.size() ? known_[i] : origin{};
    }
    shares_ = std::move(shares);
    known_ = std::move(known);
    return true;
  }

  void regroup(backend_group const& group, instant now) noexcept {
    double total = 0;
    for (std::uint32_t i = 0; i < group.size; ++i) total += group.backends[group.numbers[i]].weight;
    bool const is_first = present_[group.zone] == 0;
    bool const changed = note_changes(group, total);
    bool rescaled = false;
    // A backend that is alone in the group pays what it gains, so it can keep its unit.
    for (std::uint32_t i = 0; i < group.size && (changed || group.size > 1); ++i) {
      double& unit = known_[group.numbers[i]].unit;
      if (changed || total > 4 * unit || unit > 4 * total) {
        shares_[group.numbers[i]].current *= total / std::exchange(unit, total);
        rescaled = true;
      }
      unit = detail::max(unit, total);
    }
    add_up(group);
    if (is_first && options_.start != 0) begin_elsewhere(group, now);
    if (changed || rescaled) settle(group);
  }

  std::uint32_t pick(backend_group const& group, instant, splitmix64&) noexcept {
    share* const shares = shares_.data();
    bool const weakened = weakened_[group.zone];
    if (weakened) add_up(group);
    auto const gain = [&](auto number_at) {
      std::uint32_t best = 0;
      double most = shares[number_at(0)].current += shares[number_at(0)].effective;
      for (std::uint32_t i = 1; i < group.size; ++i) {
        share& one = shares[number_at(i)];
        double const current = one.current += one.effective;
        if (current > most) {
          most = current;
          best = i;
        }
      }
      return number_at(best);
    };
    // Mostly all are there, so that no number has to be looked up.
    std::uint32_t const first = group.numbers[0];
    bool const in_a_row = group.numbers[group.size - 1] - first == group.size - 1;
    std::uint32_t const picked = in_a_row ? gain([&](std::uint32_t i) { return first + i; })
                                          : gain([&](std::uint32_t i) { return group.numbers[i]; });
    shares[picked].current -= total_[group.zone];
    for (std::uint32_t i = 0; i < group.size && weakened; ++i) {
      double& effective = shares[group.numbers[i]].effective;
      effective = detail::min(group.backends[group.numbers[i]].weight, effective + 1);
    }
    return picked;
  }

  void finished(std::uint32_t number, backend_state const& backend, duration, call_outcome how,
                instant) noexcept {
    if (how != call_outcome::failure || options_.max_fails == 0) return;
    auto const whole = static_cast<std::uint64_t>(backend.weight);
    std::uint64_t const whole_loss = whole / options_.max_fails;  // as nginx divides
    double const loss = static_cast<double>(whole) == backend.weight
                            ? static_cast<double>(whole_loss)
                            : backend.weight / options_.max_fails;
    shares_[number].effective = detail::max(0.0, shares_[number].effective - loss);
    weakened_[backend.zone] = true;
  }

 private:
  struct share {
    double current = 0;
    double effective = 0;  // the weight, less after failures
  };
  /// Whose share it is, and by which weight.
  struct origin {
    std::uint64_t life = 0;
    double weight = 0;
    double unit = 0;  // `current / unit` is how many requests the backend is owed
  };

  // Calls `use(number)` for each backend of the group's zone, in the group or not.
  template <class Use>
  static void each_in_zone(backend_group const& group, Use use) noexcept {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      if (group.backends[i].life != 0 && group.backends[i].zone == group.zone) use(i);
    }
  }

  // Returns whether a backend of the zone was added or removed, or has another weight.
  bool note_changes(backend_group const& group, double total) noexcept {
    bool changed = false;
    std::uint32_t present = 0;
    each_in_zone(group, [&](std::uint32_t number) {
      backend_state const& backend = group.backends[number];
      ++present;
      if (known_[number].life != backend.life) {
        known_[number] = {backend.life, 0, total};
        shares_[number].current = options_.start == 0 ? 0 : (random_.fraction() - 0.5) * total;
      }
      if (known_[number].weight == backend.weight) return;
      shares_[number].effective = known_[number].weight = backend.weight;
      changed = true;
    });
    return std::exchange(present_[group.zone], present) != present || changed;
  }

  void add_up(backend_group const& group) noexcept {
    double total = 0;
    bool weakened = false;
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      total += shares_[number].effective;
      weakened = weakened || shares_[number].effective < group.backends[number].weight;
    }
    total_[group.zone] = total;
    weakened_[group.zone] = weakened;
  }

  // Moves to a random point of the order, at which each backend is next as often as its weight
  // says. There, the requests that the backends are owed have uniformly random fractions, as
  // `note_changes` drew them, and add up to 0. Some picks then correct the whole parts.
  void begin_elsewhere(backend_group const& group, instant now) noexcept {
    double const total = total_[group.zone];
    auto const current = [&](std::uint32_t i) -> double& {
      return shares_[group.numbers[i]].current;
    };
    // Heavy backends begin too low, since they catch up in a few picks. A light one would not.
    constexpr double handicap = 2;
    double missing = handicap;
    for (std::uint32_t i = 1; i < group.size; ++i) missing -= current(i) / total;
    long const whole = SYNOD_STD(lround)(missing);
    current(0) = (missing - static_cast<double>(whole)) * total;
    double const sign = whole < 0 ? -1 : 1;
    for (long left = whole < 0 ? -whole : whole; left > 0; --left) {
      std::uint32_t outermost = 0;
      for (std::uint32_t i = 1; i < group.size; ++i) {
        if (sign * current(i) < sign * current(outermost)) outermost = i;
      }
      current(outermost) += sign * total;
    }
    for (std::uint32_t i = 0; i < group.size; ++i) {
      current(i) -= handicap * shares_[group.numbers[i]].effective;
    }
    for (std::uint64_t left = 64 + random_.below(64); left > 0; --left) pick(group, now, random_);
  }

  // What all are owed adds up to 0, also after a backend has left with its share. Otherwise those
  // that are there would drift away from those that come.
  void settle(backend_group const& group) noexcept {
    double owed = 0;
    each_in_zone(group, [&](std::uint32_t i) { owed += shares_[i].current / known_[i].unit; });
    owed /= present_[group.zone];
    each_in_zone(group, [&](std::uint32_t i) { shares_[i].current -= owed * known_[i].unit; });
  }

  options options_;
  splitmix64 random_;
  detail::shared_array<share> shares_;  // by the number of the backend
  detail::shared_array<origin> known_;
  std::array<double, max_backend_zones> total_{};
  std::array<bool, max_backend_zones> weakened_{};
  std::array<std::uint32_t, max_backend_zones> present_{};  // at the last `regroup`
};

}  // namespace synod::inline SYNOD_ABI
