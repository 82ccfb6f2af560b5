// SPDX-License-Identifier: BSL-1.0
// From a run that went wrong to the little of it that matters.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/sim/detail/faults.hpp"
#include "synod/sim/detail/setup.hpp"
#include "synod/sim/detail/simulation.hpp"

namespace synod::inline SYNOD_ABI {

/// Leaves out faults and requests of a failing run, first all faults (with messages and disks at
/// their best, if it fails then, too), then many at a time, then one by one, as long as the same
/// oracle reports something (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
/// Input", 2002). Gives the setup of the smallest run found: without any one of its faults and
/// requests nothing fails, unless `most_runs` were too few.
template <class Model>
sim_setup shrink(sim<Model>& simulator, sim_report const& found, sim_setup setup,
                 std::uint64_t most_runs = 3000) {
  std::string_view const oracle = found.verdict.oracle();
  // What is demanded of every run is broken by many: there the words must agree.
  auto const same = [&](sim_verdict const& v) {
    return v.broken() && v.oracle() == oracle &&
           (oracle != "O-LIVE" || v.what() == found.verdict.what());
  };
  setup.only_oracle = found.verdict.oracle();
  setup.steps_most = 4 * found.steps + 1000;
  std::uint64_t runs = 0;
  // Faults come first, then requests.
  auto const fails = [&](std::vector<std::uint64_t> const& left) {
    setup.only.emplace(found.happenings, false);
    setup.requests.emplace();
    for (std::uint64_t const n : left) {
      if (n < found.happenings) {
        (*setup.only)[n] = true;
      } else {
        setup.requests->push_back(found.requests[n - found.happenings]);
      }
    }
    ++runs;
    return same(simulator.run(setup).verdict);
  };

  std::vector<std::uint64_t> left(static_cast<std::size_t>(found.happenings) +
                                  found.requests.size());
  for (std::size_t n = 0; n < left.size(); ++n) left[n] = n;
  std::vector<std::uint64_t> const calm(
      left.begin() + static_cast<std::ptrdiff_t>(found.happenings), left.end());
  std::optional<fault_mix> const drawn = setup.faults;
  setup.faults = fault_mix::none(sim<Model>::election_timeout);
  if (fails(calm)) {
    left = calm;
  } else {
    setup.faults = drawn;
    if (fails(calm)) left = calm;
  }
  std::size_t part = std::max<std::size_t>(left.size() / 2, 1);
  while (runs < most_runs) {
    bool smaller = false;
    for (std::size_t begin = 0; begin < left.size() && runs < most_runs;) {
      auto const first = left.begin() + static_cast<std::ptrdiff_t>(begin);
      auto const last =
          left.begin() + static_cast<std::ptrdiff_t>(std::min(begin + part, left.size()));
      std::vector<std::uint64_t> fewer(left.begin(), first);
      fewer.insert(fewer.end(), last, left.end());
      if (fails(fewer)) {
        left = std::move(fewer);
        smaller = true;
      } else {
        begin += part;
      }
    }
    if (part == 1 && !smaller) break;
    part = std::max<std::size_t>(part / 2, 1);
  }
  (void)fails(left);  // leaves its setup behind
  return setup;
}

}  // namespace synod::inline SYNOD_ABI
