// SPDX-License-Identifier: BSL-1.0
// synod-shard-sim: searches seeds of the sharded service for a violation, or traces one.
#ifndef SYNOD_MUTANTS  // for tools that read this file without its build flags
#define SYNOD_MUTANTS 1
#endif

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "tests/runtime/sim/seed_search.hpp"
#include "tests/runtime/sim/shard/faulty_apply_run.hpp"
#include "tests/runtime/sim/shard/recovery_search.hpp"
#include "tests/runtime/sim/shard/scenarios.hpp"

namespace {

using namespace synod;
using namespace synod::test::shard_sim;

constexpr char const* usage =
    "synod-shard-sim [--seeds N] [--first S] [--mutant NAME]\n"
    "    runs the scripts and N seeds from S on (default: 1000 from 0)\n"
    "synod-shard-sim --seed K [--mutant NAME]\n"
    "    runs one seed and prints its trace\n"
    "synod-shard-sim --mutants [--seeds N] [--first S] [--mutant NAME]\n"
    "    each mutant, or the named one, must be found within N seeds (default: 20000)\n"
    "synod-shard-sim --recoveries ...\n"
    "    the same, with runs that lose disks at any moment and recover by force\n"
    "synod-shard-sim --zone-loss\n"
    "    100 nodes with 4096 shards lose one of four zones\n"
    "Exit: 0 passed, 1 a violation or a surviving mutant, 2 usage, 3 something was not exercised\n";

constexpr char const* mutants[] = {"rejection_ignores_the_others",
                                   "alarm_keeps_serving",
                                   "txn_ignores_locks",
                                   "new_era_grants_locks",
                                   "txn_query_ignores_locks",
                                   "txn_prepared_times_out",
                                   "txn_forgets_outcome_early",
                                   "txn_resolve_does_not_fence",
                                   "txn_commits_without_record",
                                   "txn_skips_read_validation",
                                   "txn_unknown_is_aborted",
                                   "txn_snapshot_drops_locks",
                                   "txn_expiry_ignores_locks",
                                   "sleep_stops_replicated_time",
                                   "follower_deletes_unknown_replica",
                                   "move_reuses_generation",
                                   "tombstone_is_ignored",
                                   "shard_initial_state_is_local",
                                   "wiped_disk_is_admitted",
                                   "reverted_disk_votes",
                                   "stray_shards_keep_serving",
                                   "shards_bootstrap_with_a_majority",
                                   "mesh_admits_lost_node",
                                   "upgrade_ignores_the_hold",
                                   "shard_recovery_begins_no_era",
                                   "shared_log_discards_needed_batch"};

std::vector<std::string> must_be_exercised() {
  std::vector<std::string> all{"healing: no calls",
                               "healing: only reads",
                               "healing: only writes",
                               "seen: a backup",
                               "seen: a restore",
                               "seen: a failed snapshot",
                               "seen: a held upgrade",
                               "seen: a snapshot saved in the background",
                               "seen: progress beside lasting faults",
                               "seen: unsynced writes lost",
                               name_of(call_status::over_quota),
                               "change: rejected",
                               "change: replace a fenced node",
                               "done: audit",
                               "done: read",
                               "done: read-only transaction",
                               "done: transaction",
                               "done: transaction of the store",
                               "done: write",
                               "fault: a node is lost for good",
                               "fault: a lost node returns",
                               "fault: another initial state",
                               "fault: client crash",
                               "fault: delayed request",
                               "seen: `never` rejects an empty disk",
                               "seen: a cancelled move",
                               "seen: a fenced disk does not start",
                               "seen: a group returns to a node",
                               "seen: a loss that no peer could know",
                               "seen: a replica wakes",
                               "seen: a run with expiry",
                               "seen: a run with moves",
                               "seen: a sleeping leader crashes",
                               "seen: fenced after losing acknowledged state",
                               "seen: fenced on a wiped disk",
                               "seen: locks restored from a snapshot",
                               "seen: outcomes restored from a snapshot",
                               "seen: progress after a forced recovery",
                               "seen: progress after the loss of a disk",
                               "seen: stopped by a full disk",
                               "seen: stopped without --join",
                               "seen: two histories",
                               "unknown: had no effect",
                               "unknown: took effect",
                               name_of(call_status::aborted),
                               name_of(call_status::cancelled),
                               name_of(call_status::disk_full),
                               name_of(call_status::shard_unavailable),
                               name_of(call_status::timed_out)};
  for (std::size_t i = 0; i < step_names.size(); ++i) {
    all.emplace_back("crash: leader, after ").append(step_names[i]);
    if (i >= client_steps) continue;
    for (char const* crash : {"leader, during ", "client, before ", "client, during "})
      all.emplace_back("crash: ").append(crash).append(step_names[i]);
  }
  return all;
}

test::seeds::coverage_goals goals() {
  test::seeds::coverage_goals all{detail::node_sim::feature_names<shard_features>(),
                                  fault_set::required_coverage(), must_be_exercised()};
  all.faults.insert(all.faults.end(),
                    {"change: upgrade", "fault: interrupted backup", "fault: interrupted restore"});
  all.outcomes.insert(all.outcomes.end(), coordination_users::check::outcomes.begin(),
                      coordination_users::check::outcomes.end());
  all.outcomes.insert(all.outcomes.end(), faulty_apply_run::outcomes.begin(),
                      faulty_apply_run::outcomes.end());
  all.impossible = {{"feature: coordination", "change: upgrade"}};
  return all;
}

std::uint64_t current_seed = 0;  // for the contract handler

run_result run(std::uint64_t seed, trace_sink const& trace) {
  current_seed = seed;
  run_result outcome = seeded_run{seed, trace}.run();
  if (seed % 4 != 3) return outcome;
  return test::seeds::followed_by(outcome, [&] { return faulty_apply_run{seed, trace}.run(); });
}
void print_verdict(std::uint64_t seed, std::string const& what) {
  std::cout << "seed " << seed << ": " << what << '\n' << std::flush;
}

bool passes(char const* name, run_result const& outcome) {
  std::cout << name << ": " << (outcome.violation.empty() ? "passed" : outcome.violation) << '\n';
  return outcome.violation.empty();
}

struct script {
  char const* name;
  run_result (scripted_run::*body)();
  sharded_cluster_options shape;
  std::vector<char const*> mutants{};  ///< each must fail it
  std::uint64_t seeds = 1;             ///< more, if the timing decides whether it reaches its case

  run_result run() const {
    for (sharded_cluster_options seeded = shape;; ++seeded.seed) {
      run_result outcome = (scripted_run{seeded, {}}.*body)();
      if (!outcome.violation.empty())
        outcome.violation += " (seed " + std::to_string(seeded.seed) + ")";
      if (!outcome.violation.empty() || seeded.seed >= seeds) return outcome;
    }
  }
};
std::vector<script> scripts() {
  sharded_cluster_options const zoned{.nodes = 12, .shards = 32, .zones = 4};
  sharded_cluster_options const patient{
      .nodes = 3, .shards = 32, .configure = [](sharded_options& options) {
        options.election_timeout = seconds(10);
        options.call_timeout = seconds(60);
        options.max_moves = 64;
      }};
  sharded_cluster_options const drowsy{
      .nodes = 3, .shards = 1, .configure = [](sharded_options& options) {
        options.election_timeout = seconds(2);
        options.sleep_after = milliseconds(50);
      }};
  return {{"transfer to a slow replica",
           &scripted_run::transfer_to_slow_replica,
           drowsy,
           {"sleep_hides_lag"}},
          {"loss of a zone", &scripted_run::lose_zone, zoned},
          {"loss of the metadata group", &scripted_run::lose_metadata, zoned},
          {"loss of a sleeping leader",
           &scripted_run::lose_sleeping_leader,
           zoned,
           {"sleeper_ignores_lost_leader"}},
          {"loss of a participant",
           &scripted_run::lose_participant,
           zoned,
           {"txn_collects_unacknowledged"}},
          {"delayed moves",
           &scripted_run::delay_moves,
           patient,
           {"move_promotes_before_catch_up"},
           12}};
}
bool scripts_find_mutants() {
  bool are_all_found = true;
  for (script const& each : scripts()) {
    for (char const* name : each.mutants) {
      mutant::chosen = mutant::id(name);
      std::string const violation = each.run().violation;
      mutant::chosen = 0;
      bool const is_found = !violation.empty() && each.run().violation.empty();
      std::cout << name << ": " << (is_found ? violation : "SURVIVED") << '\n';
      are_all_found = are_all_found && is_found;
    }
  }
  return are_all_found;
}
std::uint64_t run_scripts() {
  std::uint64_t failures = 0;
  for (script const& each : scripts()) {
    if (!passes(each.name, each.run())) ++failures;
  }
  run_result repeated = run(0, {});
  if (repeated.hash != run(0, {}).hash) repeated.violation = "two runs of one seed differ";
  if (!passes("determinism", repeated)) ++failures;
  return failures;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && std::string_view{argv[1]} == "--zone-loss") {
    scripted_run large{{.nodes = 100, .shards = 4096, .zones = 4}, test::seeds::print_trace};
    return passes("loss of a zone", large.lose_zone()) ? 0 : 1;
  }
  bool const recovers = argc > 1 && std::string_view{argv[1]} == "--recoveries";
  auto const asked =
      recovers ? test::seeds::parse(argc - 1, argv + 1) : test::seeds::parse(argc, argv);
  if (!asked) {
    std::cerr << usage;
    return 2;
  }
  set_contract_handler([](contract_violation const& broken) noexcept {
    print_verdict(current_seed, broken.error.what);
  });
  test::seeds::simulator shards{run, print_verdict, run_scripts, goals()};
  if (recovers) {
    shards = {[](std::uint64_t seed, trace_sink const& trace) {
                return run_recoveries(current_seed = seed, trace);
              },
              print_verdict, [] { return std::uint64_t{0}; }, recovery_goals()};
  }
  if (asked->mutant != nullptr) mutant::chosen = mutant::id(asked->mutant);
  if (asked->seed) return shards.show(*asked->seed);
  if (!asked->hunts_mutants) return shards.search_seeds(asked->first, asked->seeds.value_or(1000));
  auto const survives = [&](char const* name) {
    return !shards.find_mutant(name, asked->first, asked->seeds.value_or(20'000));
  };
  if (asked->mutant != nullptr) return survives(asked->mutant) ? 1 : 0;
  if (recovers) return std::ranges::count_if(recovery_mutants, survives) == 0 ? 0 : 1;
  bool const scripts_pass = scripts_find_mutants();
  return std::ranges::count_if(mutants, survives) == 0 && scripts_pass ? 0 : 1;
}
