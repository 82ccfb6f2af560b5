// SPDX-License-Identifier: BSL-1.0
// Smooth weighted round robin, in the order of nginx.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstdint>
#include <utility>

#include "synod/balance/policy.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/call_outcome.hpp"
#include "synod/base/min_max.hpp"
#include "synod/base/mutant.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// nginx's order (since 1.3.1): with each pick every backend gains its weight, the one that has
/// most is picked, the first of equals, and pays the weights of all. Of 5, 1, 1: a a b a c a a. So
/// among as many picks as the weights add up to, each has exactly its weight, well spread.
///
/// Those that may not be picked gain nothing and go on later where they stopped. Orders are exact
/// for whole weights. O(n): for hundreds of backends and more take `earliest_deadline`.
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

  explicit smooth_weighted(options const& given) noexcept : options_(given) {}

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

  void regroup(backend_group const& group, instant) noexcept {
    for (std::uint32_t i = 0; i < group.size; ++i) {
      std::uint32_t const number = group.numbers[i];
      backend_state const& backend = group.backends[number];
      if (known_[number].life != backend.life) shares_[number].current = 0;
      if (known_[number] != origin{backend.life, backend.weight}) {
        shares_[number].effective = backend.weight;
      }
      known_[number] = {backend.life, backend.weight};
    }
    add_up(group);
    if (options_.start != 0 && !begun_[group.zone]) begin_elsewhere(group);
    begun_[group.zone] = true;
    settle(group);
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
        if (SYNOD_MUTANT(lb_last_of_equals, current > most, current >= most)) {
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

    friend constexpr bool operator==(origin const&, origin const&) = default;
  };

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

  // As if each had last been picked at a moment of its own.
  void begin_elsewhere(backend_group const& group) noexcept {
    splitmix64 random{options_.start};
    for (std::uint32_t i = 0; i < group.size; ++i) {
      shares_[group.numbers[i]].current = random.fraction() * total_[group.zone];
    }
  }

  // What all have adds up to 0, also after a backend has left with its share: otherwise those that
  // are there would drift away from those that come.
  void settle(backend_group const& group) noexcept {
    double sum = 0;
    std::uint32_t there = 0;
    auto const each = [&](auto use) {
      for (std::uint32_t i = 0; i < group.count; ++i) {
        backend_state const& backend = group.backends[i];
        if (backend.life == 0 || backend.zone != group.zone) continue;
        if (known_[i].life == backend.life) use(shares_[i].current);
      }
    };
    each([&](double current) { sum += current, ++there; });
    if (sum != 0) each([&](double& current) { current -= sum / there; });
  }

  options options_;
  detail::shared_array<share> shares_;  // by the number of the backend
  detail::shared_array<origin> known_;
  std::array<double, max_backend_zones> total_{};
  std::array<bool, max_backend_zones> weakened_{};
  std::array<bool, max_backend_zones> begun_{};
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
