// SPDX-License-Identifier: BSL-1.0
// synod-node-sim: searches seeds of the node simulation for a violation, or traces one.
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

#include "synod/base/contract.hpp"
#include "synod/base/mutant.hpp"
#include "synod/sim/detail/node_simulation.hpp"
#include "tests/sim/node_protocols.hpp"
#include "tests/sim/node_scenarios.hpp"

namespace {

using namespace synod;
using namespace synod::detail::node_sim;

constexpr char const* usage =
    "synod-node-sim [--seeds N] [--first S] [--mutant NAME]\n"
    "    runs the scripts and N seeds from S on (default: 1000 from 0); Raft, Paxos and Zab take "
    "turns\n"
    "synod-node-sim --seed K [--mutant NAME]\n"
    "    runs one seed and prints its trace\n"
    "synod-node-sim --mutants [--seeds N] [--first S]\n"
    "    each mutant must be found within N seeds (default: 50000)\n"
    "Exit: 0 passed, 1 a violation or a surviving mutant, 2 usage, 3 something was not exercised\n";

constexpr char const* mutants[] = {"histories_mix",
                                   "second_history_keeps_serving",
                                   "reverted_disk_votes",
                                   "the_removed_ask_to_join",
                                   "forgets_disks_of_newcomers",
                                   "old_copies_start_again",
                                   "appends_when_cut_off",
                                   "bootstrap_trusts_hearsay",
                                   "reused_ids_lead_early",
                                   "newcomers_bridge_clusters",
                                   "cluster_id_without_confirmation",
                                   "calls_forget_attempts",
                                   "session_executes_again"};

/// These must fail a script.
constexpr char const* script_mutants[] = {"reused_ids_lead_early", "recovered_joiner_never_leads",
                                          "marks_die_with_their_witness", "leaders_leave_no_mark"};

constexpr std::string_view required_coverage[] = {"bootstrap: all",
                                                  "bootstrap: majority",
                                                  "bootstrap: never, after the first start",
                                                  "calls: done",
                                                  "calls: done, ordered",
                                                  "calls: not done",
                                                  "calls: unknown",
                                                  "change: join",
                                                  "change: remove",
                                                  "change: replace",
                                                  "change: a removed ID joins again",
                                                  "fault: broken link",
                                                  "fault: crash",
                                                  "fault: forgotten --join",
                                                  "fault: full disk",
                                                  "fault: late initial member",
                                                  "fault: nearly full disk",
                                                  "fault: partition",
                                                  "fault: restart",
                                                  "fault: reverted disk",
                                                  "fault: slow link",
                                                  "fault: wiped disk",
                                                  "runs with two groups",
                                                  "seen: `never` rejects an empty disk",
                                                  "seen: a cluster with an ID outlasts a stray",
                                                  "seen: a command at a leader without a quorum",
                                                  "seen: a fenced disk does not start",
                                                  "seen: a joined node serves",
                                                  "seen: a loss that no peer could know",
                                                  "seen: a provisional history stops",
                                                  "seen: a snapshot installed",
                                                  "seen: a write rejected by the disk reserve",
                                                  "seen: fenced after losing acknowledged state",
                                                  "seen: fenced on a wiped disk",
                                                  "seen: fenced without --join",
                                                  "seen: progress after healing",
                                                  "seen: stopped by a full disk",
                                                  "seen: stopped by its removal",
                                                  "seen: two histories",
                                                  "seen: unsynced writes lost"};

struct request {
  std::optional<std::uint64_t> seeds;
  std::optional<std::uint64_t> seed;
  std::uint64_t first = 0;
  char const* mutant = nullptr;
  bool hunts_mutants = false;
};

std::optional<request> parse(int argc, char** argv) {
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

std::uint64_t current_seed = 0;  // for the contract handler

test::node_protocol const& protocol_of(std::uint64_t seed) {
  return test::node_protocols[static_cast<std::size_t>(seed % test::node_protocols.size())];
}
run_result run(std::uint64_t seed, trace_sink const& trace = {}) {
  current_seed = seed;
  return node_simulation{protocol_of(seed).start, seed, trace}.run();
}
void print_verdict(std::uint64_t seed, std::string const& what) {
  std::cout << "seed " << seed << " (" << protocol_of(seed).name << "): " << what << '\n'
            << std::flush;
}
void print_counts(run_result const& outcome) {
  for (auto const& [what, count] : outcome.counts)
    std::cout << std::setw(10) << count << "  " << what << '\n';
  std::cout << "trace hash " << outcome.hash << '\n';
}

int show(std::uint64_t seed) {
  run_result const outcome = run(seed, [](instant at, std::string const& line) {
    std::cout << std::setw(6) << at.ns / 1'000'000 << " ms  " << line << '\n';
  });
  print_counts(outcome);
  print_verdict(seed, outcome.violation.empty() ? "passed" : outcome.violation);
  return outcome.violation.empty() ? 0 : 1;
}

/// Runs each script up to its first failure. Returns how many failed.
std::uint64_t run_scripts() {
  constexpr std::uint64_t seeds = 12;
  std::uint64_t failures = 0;
  for (test::node_scenario const& script : test::node_scenarios) {
    for (current_seed = 0; current_seed < seeds; ++current_seed) {
      world scripted{current_seed, {}};
      (test::scripted_group{scripted, protocol_of(current_seed).start}.*script.run)();
      if (!scripted.is_over()) continue;
      std::string const& violation = scripted.outcome().violation;
      std::cout << "script \"" << script.name << "\", ";
      print_verdict(current_seed, violation.empty() ? "no verdict" : violation);
      ++failures;
      break;
    }
  }
  return failures;
}
bool fails_a_script(char const* name) {
  std::cout << name << ": ";
  mutant::chosen = mutant::id(name);
  bool const is_found = run_scripts() != 0;
  mutant::chosen = 0;
  if (!is_found) std::cout << "SURVIVED\n";
  return is_found;
}

int search_seeds(std::uint64_t first, std::uint64_t seeds) {
  constexpr std::uint64_t max_violations = 30;
  run_result total;
  std::uint64_t violations = run_scripts();
  std::uint64_t done = 0;
  for (; done < seeds && violations < max_violations; ++done) {
    run_result const outcome = run(first + done);
    for (auto const& [what, count] : outcome.counts) total.counts[what] += count;
    total.hash = mix64(total.hash + outcome.hash);
    if (outcome.violation.empty()) continue;
    ++violations;
    print_verdict(first + done, outcome.violation);
  }
  print_counts(total);
  std::cout << done << " seeds, " << violations << " violations\n";
  if (violations != 0) return 1;
  if (mutant::chosen != 0 && mutant::reached == 0) {
    std::cout << "never exercised: the mutant\n";
    return 3;
  }
  int status = 0;
  for (std::string_view const what : required_coverage) {
    if (total.counts.contains(what)) continue;
    std::cout << "never exercised: " << what << '\n';
    status = 3;
  }
  return status;
}

/// A seed counts only if it passes without the mutant.
bool find_mutant(char const* name, std::uint64_t first, std::uint64_t seeds) {
  std::cout << name << ": ";
  for (std::uint64_t seed = first; seed - first < seeds; ++seed) {
    mutant::chosen = mutant::id(name);
    std::string const violation = run(seed).violation;
    mutant::chosen = 0;
    if (violation.empty() || !run(seed).violation.empty()) continue;
    print_verdict(seed, violation);
    return true;
  }
  std::cout << "SURVIVED\n";
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  auto const asked = parse(argc, argv);
  if (!asked) {
    std::cerr << usage;
    return 2;
  }
  set_contract_handler([](contract_violation const& broken) noexcept {
    print_verdict(current_seed, broken.error.what);
  });
  if (asked->mutant != nullptr) mutant::chosen = mutant::id(asked->mutant);
  if (asked->seed) return show(*asked->seed);
  if (!asked->hunts_mutants) return search_seeds(asked->first, asked->seeds.value_or(1000));
  int status = run_scripts() == 0 ? 0 : 1;
  for (char const* name : script_mutants) {
    if (!fails_a_script(name)) status = 1;
  }
  for (char const* name : mutants) {
    if (!find_mutant(name, asked->first, asked->seeds.value_or(50'000))) status = 1;
  }
  return status;
}
