// SPDX-License-Identifier: BSL-1.0
// Whether a search without violations has proved anything: what it reached, and what it excused.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <ostream>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/sim/detail/node_world.hpp"

namespace synod::test::seeds {

struct coverage_goals {
  std::vector<std::string> features;
  std::vector<std::string> faults;
  std::vector<std::string> outcomes;
  /// Pairs of a feature and a fault that exclude each other.
  std::set<std::pair<std::string, std::string>> impossible{};
};

/// The smaller a search, the less it must reach.
class search_coverage {
 public:
  static constexpr std::uint64_t runs_for_outcomes = 500;
  static constexpr std::uint64_t runs_for_pairs = 20'000;

  explicit search_coverage(coverage_goals goals) : goals_(std::move(goals)) {}

  void add(detail::node_sim::run_result const& run) {
    ++runs_;
    bool has_no_verdict = false;
    bool skips_progress = false;
    bool is_repaired = false;
    for (auto const& each : run.counts) {
      seen_.insert(each.first);
      has_no_verdict = has_no_verdict || each.first.starts_with("exempt: ");
      skips_progress = skips_progress || each.first.starts_with("exempt from progress: ");
      is_repaired = is_repaired || each.first.starts_with("repaired: ");
    }
    without_verdict_ += has_no_verdict ? 1U : 0U;
    repaired_ += is_repaired ? 1U : 0U;
    without_progress_ += skips_progress ? 1U : 0U;
    for (std::string_view const feature : goals_.features) {
      if (!run.counts.contains(feature)) continue;
      for (std::string_view const fault : goals_.faults) {
        if (run.counts.contains(fault)) pairs_.emplace(feature, fault);
      }
    }
  }

  /// Prints the figures, and each shortfall. Returns whether there is none.
  bool report(std::ostream& out) const {
    bool is_enough = report_pairs(out);
    auto const require = [&](std::vector<std::string> const& names, bool is_due) {
      for (std::string_view const what : names) {
        if (seen_.contains(what)) continue;
        out << (is_due ? "never exercised: " : "not reached: ") << what << '\n';
        is_enough = is_enough && !is_due;
      }
    };
    require(goals_.features, true);
    require(goals_.faults, true);
    require(goals_.outcomes, runs_ >= runs_for_outcomes);
    auto const limit = [&](std::uint64_t count, std::uint64_t percent, char const* what) {
      bool const is_over = 100 * count > percent * runs_;
      out << (is_over ? "too many: " : "") << count << " runs " << what << " (at most " << percent
          << "%)\n";
      is_enough = is_enough && !is_over;
    };
    limit(without_verdict_, 1, "end without a verdict");
    limit(without_progress_, 5, "skip the progress check");
    limit(repaired_, 25, "make progress only after a forced recovery");
    return is_enough;
  }

 private:
  bool report_pairs(std::ostream& out) const {
    std::size_t missing = 0;
    bool is_list_right = true;
    for (std::string const& feature : goals_.features) {
      for (std::string const& fault : goals_.faults) {
        bool const is_reached = pairs_.contains({feature, fault});
        if (goals_.impossible.contains({feature, fault})) {
          if (is_reached) out << "listed as impossible: " << feature << " with " << fault << '\n';
          is_list_right = is_list_right && !is_reached;
        } else if (!is_reached) {
          ++missing;
          if (runs_ >= runs_for_pairs)
            out << "never paired: " << feature << " with " << fault << '\n';
        }
      }
    }
    out << pairs_.size() << " of " << pairs_.size() + missing
        << " pairs of a feature and a fault\n";
    return is_list_right && (missing == 0 || runs_ < runs_for_pairs);
  }

  coverage_goals goals_;
  std::set<std::string_view> seen_;
  std::set<std::pair<std::string_view, std::string_view>> pairs_;
  std::uint64_t runs_ = 0;
  std::uint64_t without_verdict_ = 0;
  std::uint64_t without_progress_ = 0;
  std::uint64_t repaired_ = 0;
};

}  // namespace synod::test::seeds
