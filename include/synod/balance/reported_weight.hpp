// SPDX-License-Identifier: BSL-1.0
// A backend's weight from what it says of its load, by the rules of gRPC (A58).
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/balance/backend.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// What a backend says of itself.
struct load_report {
  double requests_per_second = 0;
  double errors_per_second = 0;
  /// 1.0: fully used.
  double utilization = 0;
};

/// requests / (utilization + errors / requests x penalty), as of the last report; 0, not known,
/// until reports have come for a while and after they have stopped. To be given to a
/// `load_balancer` of `static_stride` now and then, in gRPC once a second.
class reported_weight {
 public:
  struct options {
    /// Reports must have come for so long before they count: what has just started is not itself
    /// yet.
    any_duration blackout = seconds(10);
    /// Without a report for so long the weight is not known any more.
    any_duration expiration = minutes(3);
    /// What errors add to the utilization.
    double error_penalty = 1.0;
  };

  constexpr reported_weight() noexcept = default;
  /// A penalty that is negative or no number counts as 0.
  constexpr explicit reported_weight(options const& given) noexcept : options_(given) {}

  /// Reports that say nothing (no requests, no utilization) or no number are ignored.
  constexpr void update(load_report const& report, instant now) noexcept {
    double used = report.utilization;
    if (report.requests_per_second > 0 && options_.error_penalty > 0 && used > 0) {
      double const errors = report.errors_per_second / report.requests_per_second;
      if (errors > 0) used += errors * options_.error_penalty;
    }
    double const weight = report.requests_per_second / used;
    if (!is_backend_weight(weight)) return;
    since_ = detail::min(since_, now);
    last_ = now;
    weight_ = weight;
  }

  /// The connection is there anew: the blackout begins again with the next report.
  constexpr void restart() noexcept { since_ = never; }

  /// 0 while it is not known.
  constexpr double at(instant now) noexcept {
    if (now - last_ >= options_.expiration) {
      restart();
      return 0;
    }
    bool const young = now - since_ < options_.blackout;
    return young ? 0 : weight_;
  }

 private:
  static constexpr instant never{~std::uint64_t{0}};

  options options_;
  instant since_ = never;  // the first report of this run of them
  instant last_;
  double weight_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
