// SPDX-License-Identifier: BSL-1.0
// The command line and the search loops of the node and shard simulations.
#pragma once

#ifndef SYNOD_MUTANTS  // for tools that read this file without its build flags
#define SYNOD_MUTANTS 1
#endif

#include <charconv>
#include <cstdint>
#include <iomanip>
#include <iostream>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "synod/sim/detail/node_world.hpp"
#include "tests/mutants/mutant.hpp"
#include "tests/runtime/sim/search_coverage.hpp"

namespace synod::test::seeds {

using detail::node_sim::run_result;
using detail::node_sim::trace_sink;

struct request {
  std::optional<std::uint64_t> seeds;
  std::optional<std::uint64_t> seed;
  std::uint64_t first = 0;
  char const* mutant = nullptr;
  bool hunts_mutants = false;
};

inline std::optional<request> parse(int argc, char** argv) {
  request asked;
  for (int i = 1; i < argc; ++i) {
    std::string_view const option = argv[i];
    if (option == "--mutants") {
      asked.hunts_mutants = true;
      continue;
    }
    if (++i == argc) return std::nullopt;
    if (option == "--mutant") {
      asked.mutant = argv[i];
      continue;
    }
    std::string_view const text = argv[i];
    std::uint64_t number = 0;
    auto const [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (failed != std::errc{} || end != text.data() + text.size()) return std::nullopt;
    if (option == "--seeds") {
      asked.seeds = number;
    } else if (option == "--first") {
      asked.first = number;
    } else if (option == "--seed") {
      asked.seed = number;
    } else {
      return std::nullopt;
    }
  }
  return asked;
}

inline void print_trace(instant at, std::string const& line) {
  std::cout << std::setw(6) << at.ns / 1'000'000 << " ms  " << line << '\n' << std::flush;
}
inline void print_counts(run_result const& outcome) {
  for (auto const& [what, count] : outcome.counts)
    std::cout << std::setw(10) << count << "  " << what << '\n';
  std::cout << "trace hash " << outcome.hash << '\n';
}

/// For a seed with two runs. The second takes place only if the first passes.
run_result followed_by(run_result first, auto const& run_second) {
  if (!first.violation.empty()) return first;
  run_result const second = run_second();
  first.violation = second.violation;
  first.hash = mix64(first.hash + second.hash);
  for (auto const& [what, count] : second.counts) first.counts[what] += count;
  return first;
}

/// `show` and `search_seeds` return the exit code.
struct simulator {
  run_result (*run)(std::uint64_t seed, trace_sink const&);
  void (*print_verdict)(std::uint64_t seed, std::string const&);
  std::uint64_t (*run_scripts)();  ///< returns how many failed
  coverage_goals goals;

  int show(std::uint64_t seed) const {
    run_result const outcome = run(seed, print_trace);
    print_counts(outcome);
    print_verdict(seed, outcome.violation.empty() ? "passed" : outcome.violation);
    return outcome.violation.empty() ? 0 : 1;
  }

  int search_seeds(std::uint64_t first, std::uint64_t seeds) const {
    constexpr std::uint64_t max_violations = 30;
    run_result total;
    search_coverage coverage{goals};
    std::uint64_t violations = run_scripts();
    std::uint64_t done = 0;
    for (; done < seeds && violations < max_violations; ++done) {
      run_result const outcome = run(first + done, {});
      for (auto const& [what, count] : outcome.counts) total.counts[what] += count;
      coverage.add(outcome);
      total.hash = mix64(total.hash + outcome.hash);
      if (outcome.violation.empty()) continue;
      ++violations;
      print_verdict(first + done, outcome.violation);
    }
    print_counts(total);
    bool const is_covered = coverage.report(std::cout);
    std::cout << done << " seeds, " << violations << " violations\n";
    if (violations != 0) return 1;
    if (mutant::chosen != 0 && mutant::reached == 0) {
      std::cout << "never exercised: the mutant\n";
      return 3;
    }
    return is_covered ? 0 : 3;
  }

  /// A seed counts only if it passes without the mutant, and its violation contains `symptom`.
  bool find_mutant(char const* name, std::uint64_t first, std::uint64_t seeds,
                   std::string_view symptom = {}) const {
    std::cout << name << ": ";
    for (std::uint64_t seed = first; seed - first < seeds; ++seed) {
      mutant::chosen = mutant::id(name);
      std::string const violation = run(seed, {}).violation;
      mutant::chosen = 0;
      if (violation.find(symptom) == std::string::npos) continue;
      if (violation.empty() || !run(seed, {}).violation.empty()) continue;
      print_verdict(seed, violation);
      return true;
    }
    std::cout << "SURVIVED\n";
    return false;
  }
};

}  // namespace synod::test::seeds
