// SPDX-License-Identifier: BSL-1.0
// The parts of a history take turns, each round longer than the last, so that one that is hard to
// judge keeps none waiting that is certainly wrong.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/check/detail/search.hpp"
#include "synod/check/linearizability_report.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Judges the parts that it is given within one budget, which also bounds what all of them hold.
template <sequential_model Model>
class part_turns {
 public:
  using search = linearizability_search<Model>;

  explicit part_turns(linearizability_budget const& budget) : budget_(budget) {}

  /// The next turn of a part. False where it has no order, which decides the whole history.
  bool take(search part) {
    std::uint64_t const steps = part.steps();
    std::uint64_t const configurations = part.configurations();
    std::uint64_t const steps_left = budget_.steps - std::min(budget_.steps, report.steps);
    std::size_t const bytes_left = budget_.bytes - std::min(budget_.bytes, bytes_paused_);
    search_end const end = part.run(steps + std::min(turn_, steps_left), bytes_left);
    report.steps += part.steps() - steps;
    report.configurations += part.configurations() - configurations;

    if (end == search_end::none) {
      report.verdict = linearizability::not_linearizable;
      report.order = part.order();
      report.stuck = part.stuck();
      return false;
    }
    if (end == search_end::found) {
      std::vector<std::size_t> const order = part.order();
      report.order.insert(report.order.end(), order.begin(), order.end());
    } else if (report.steps <= budget_.steps && part.bytes() <= bytes_left) {
      bytes_paused_ += part.bytes();
      paused_.push_back(std::move(part));
    } else {
      if (report.verdict == linearizability::linearizable) incomplete_ = part.order();
      report.verdict = linearizability::out_of_budget;
    }
    return true;
  }

  /// Goes on with the parts that are not judged, until all are, or one has no order.
  void finish() {
    while (!paused_.empty()) {
      turn_ *= 2;
      for (search& part : std::exchange(paused_, {})) {
        bytes_paused_ -= part.bytes();
        if (!take(std::move(part))) return;
      }
    }
    if (report.verdict == linearizability::out_of_budget) report.order = std::move(incomplete_);
  }

  linearizability_report report;

 private:
  linearizability_budget budget_;
  std::uint64_t turn_ = 1'000;  // steps
  std::vector<search> paused_;
  std::size_t bytes_paused_ = 0;
  std::vector<std::size_t> incomplete_;  // the longest order of a part that ran out of budget
};

}  // namespace synod::inline SYNOD_ABI::detail
