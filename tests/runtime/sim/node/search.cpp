// SPDX-License-Identifier: BSL-1.0
// synod-node-sim: searches seeds of the node simulation for a violation, or traces one.
#ifndef SYNOD_MUTANTS  // for tools that read this file without its build flags
#define SYNOD_MUTANTS 1
#endif

#include <cstdint>
#include <iostream>
#include <iterator>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/contract.hpp"
#include "tests/mutants/mutant.hpp"
#include "tests/runtime/sim/node/access_scripts.hpp"
#include "tests/runtime/sim/node/bootstrap_scripts.hpp"
#include "tests/runtime/sim/node/database_scripts.hpp"
#include "tests/runtime/sim/node/faulty_apply_run.hpp"
#include "tests/runtime/sim/node/first_snapshot_scripts.hpp"
#include "tests/runtime/sim/node/handover_scripts.hpp"
#include "tests/runtime/sim/node/lagging_scripts.hpp"
#include "tests/runtime/sim/node/poison_scripts.hpp"
#include "tests/runtime/sim/node/protocols.hpp"
#include "tests/runtime/sim/node/scenarios.hpp"
#include "tests/runtime/sim/node/simulation.hpp"
#include "tests/runtime/sim/seed_search.hpp"

namespace {

using namespace synod;
using namespace synod::detail::node_sim;

constexpr char const* usage =
    "synod-node-sim [--seeds N] [--first S] [--mutant NAME]\n"
    "    runs the scripts and N seeds from S on (default: 1000 from 0)\n"
    "synod-node-sim --seed K [--mutant NAME]\n"
    "    runs one seed and prints its trace\n"
    "synod-node-sim --mutants [--seeds N] [--first S] [--mutant NAME]\n"
    "    each mutant, or the named one, must be found within N seeds (default: 50000)\n"
    "Exit: 0 passed, 1 a violation or a surviving mutant, 2 usage, 3 something was not exercised\n";

constexpr char const* mutants[] = {"histories_mix",
                                   "rejection_ignores_the_others",
                                   "rejection_ignores_learners",
                                   "request_counts_as_failure",
                                   "alarm_keeps_serving",
                                   "restart_ends_the_alarm",
                                   "alarm_responds_to_logged_commands",
                                   "alarm_outlives_its_members",
                                   "second_history_keeps_serving",
                                   "reverted_disk_votes",
                                   "the_removed_ask_to_join",
                                   "forgets_disks_of_newcomers",
                                   "old_copies_start_again",
                                   "appends_when_cut_off",
                                   "newcomers_bridge_clusters",
                                   "empty_node_takes_any_id",
                                   "calls_forget_attempts",
                                   "session_executes_again",
                                   "quorum_rules_mix",
                                   "platforms_mix"};

struct mutant_with_symptom {
  char const* name;
  char const* symptom;
};
/// These must cause a particular violation.
constexpr mutant_with_symptom history_mutants[] = {
    {"initial_state_is_ignored", "changes its outcome"},
    {"recovery_begins_no_era", "after a restore"},
    {"recovery_begins_no_era", "after a forced recovery"},
    {"era_repeats_indexes", "`context::index`"},
    {"era_repeats_indexes", "the session ID"},
    {"era_skips_hooks", "the counter"},
    {"new_era_grants_locks", "a second holder"},
    {"loading_leader_forgets_commits", "progress"},
    {"loading_node_leads", "liveness"},
    {"partial_restore_opens", ""},
    {"full_snapshot_needs_a_commit", ""},
    {"full_snapshot_waits_for_the_core", "progress"},
    {"late_parts_miss_the_era", ""},
    {"short_calls_reach_the_log", "nobody sent"},
    {"admin_trusts_stale_nodes", "decides from a stale node"},
    {"clients_mix_clusters", "mixes two clusters"},
    {"recovery_forgets_its_lineage", "a client completes no call"},
    {"seal_rejects_nothing", "after the seal"},
    {"snapshot_forgets_the_seal", ""},
    {"era_keeps_sessions", "both the lost history and the new era"}};

/// These must fail a script.
constexpr char const* script_mutants[] = {"reused_ids_lead_early",
                                          "recovered_joiner_never_leads",
                                          "recovered_node_ignores_peers",
                                          "recovered_node_ignores_former_members",
                                          "old_nodes_ignore_a_recovery",
                                          "absent_peers_are_not_greeted",
                                          "other_survivors_start_again",
                                          "plan_takes_any_log",
                                          "joiners_answer_from_options",
                                          "vacancies_follow_the_options",
                                          "elections_reset_the_backoff",
                                          "transfers_before_serving",
                                          "leaving_leader_never_serves",
                                          "yields_to_no_retiring_voter",
                                          "stuck_leader_skips_retiring_voters",
                                          "newcomers_keep_stray_disks",
                                          "zab_ignores_the_veto",
                                          "cluster_id_without_confirmation",
                                          "bootstrap_trusts_hearsay",
                                          "new_cluster_ignores_survivors",
                                          "restart_ends_the_probation",
                                          "joiners_outlast_survivors",
                                          "silent_members_count_as_absent",
                                          "sole_founder_outlasts_survivors",
                                          "cluster_of_one_serves_at_once",
                                          "claims_omit_stored_disks",
                                          "backups_have_no_addresses",
                                          "recoveries_have_no_order",
                                          "new_ids_hide_a_recovery",
                                          "anyone_joins",
                                          "peers_keep_their_lists",
                                          "rules_stay_with_their_node",
                                          "changed_rule_waits_for_nobody",
                                          "successor_ignores_lease",
                                          "zab_awaits_the_unreachable",
                                          "hung_followers_keep_the_leader",
                                          "sole_voter_skips_the_wait",
                                          "marks_die_with_their_witness",
                                          "leaders_leave_no_mark",
                                          "truncation_removes_nodes",
                                          "lagging_peers_fence_reused_ids",
                                          "joiners_elect_obsolete_nodes",
                                          "loading_node_leads",
                                          "load_forgets_held_commits",
                                          "former_members_block_writes",
                                          "outsiders_set_the_quota",
                                          "quota_restarts_transfers",
                                          "checks_hide_a_hung_scan",
                                          "hung_snapshot_keeps_the_leader",
                                          "hung_database_keeps_the_leader",
                                          "backlog_has_no_limit",
                                          "lagging_database_admits",
                                          "database_volume_is_ignored",
                                          "founders_may_differ",
                                          "snapshot_replaces_other_records",
                                          "joiners_replay_an_adopted_log",
                                          "restart_forgets_the_migration",
                                          "restart_ends_the_transfer",
                                          "outage_ends_the_transfer",
                                          "rejections_stay_in_the_log",
                                          "failures_outlive_a_repair",
                                          "recovery_serves_unsaved_state",
                                          "backup_outruns_the_snapshot",
                                          "newcomers_outrun_the_snapshot"};

constexpr std::string_view must_be_exercised[] = {"bootstrap: all",
                                                  "bootstrap: differing initial states",
                                                  "bootstrap: majority",
                                                  "bootstrap: never, after the first start",
                                                  "calls: done",
                                                  "calls: done across a recovery",
                                                  "calls: done, ordered",
                                                  "calls: not done",
                                                  "calls: unknown",
                                                  "change: a removed ID joins again",

                                                  "change: another platform",
                                                  "change: another quorum rule",
                                                  "change: set_limit",

                                                  "fault: restore of the same backup",

                                                  "healing: no calls",
                                                  "healing: only reads",
                                                  "healing: only writes",
                                                  "seen: a failed snapshot",
                                                  "seen: a held upgrade",
                                                  "seen: a node ends during a load",
                                                  "seen: a partial restore does not open",
                                                  "repaired: lost disks need a forced recovery",
                                                  "seen: a snapshot saved in the background",
                                                  "seen: a write rejected by the quota",
                                                  "seen: progress beside lasting faults",
                                                  "seen: `never` rejects an empty disk",
                                                  "seen: a backup",
                                                  "seen: a client opens a session",
                                                  "seen: a client rejects another cluster",
                                                  "seen: a final backup",
                                                  "seen: a membership command beside a stale node",
                                                  "seen: a membership command fails",
                                                  "seen: a write rejected by the seal",
                                                  "seen: a cluster with an ID outlasts a stray",
                                                  "seen: a command at a leader without a quorum",
                                                  "seen: a command under a changed limit",
                                                  "seen: a fenced disk does not start",
                                                  "seen: a joined node adopts the initial state",
                                                  "seen: a joined node serves",
                                                  "seen: a loss that no peer could know",
                                                  "seen: a lost command ends as unknown",
                                                  "seen: a member adopts the initial state",
                                                  "seen: a node joins a recovered cluster",
                                                  "seen: a provisional history stops",
                                                  "seen: a recovered node serves",
                                                  "seen: a restore with a snapshot",
                                                  "seen: a restore without a snapshot",
                                                  "seen: a snapshot installed",
                                                  "seen: a wiped node joins as a new member",
                                                  "seen: a write rejected by the disk reserve",
                                                  "seen: an initial state of several chunks",
                                                  "seen: fenced after losing acknowledged state",
                                                  "seen: fenced on a wiped disk",
                                                  "seen: fenced without --join",
                                                  "seen: forced recovery rejects a non-member",
                                                  "seen: numbers rise across a recovery",
                                                  "seen: progress after healing",
                                                  "seen: stopped by a full disk",
                                                  "seen: stopped by its removal",
                                                  "seen: two histories",
                                                  "seen: a stalled database",
                                                  "seen: a nearly full database volume",
                                                  "bootstrap: adopted databases",
                                                  "seen: unsynced writes lost"};

std::uint64_t current_seed = 0;  // for the contract handler

test::seeds::coverage_goals goals() {
  test::seeds::coverage_goals all{feature_names<plain_features>(),
                                  fault_set::required_coverage(),
                                  {std::begin(must_be_exercised), std::end(must_be_exercised)}};
  std::set<std::string> kinds;
  for (service_kind const& each : test::service_kinds)
    kinds.insert({each.protocol_feature, each.machine_feature});
  all.features.insert(all.features.end(), kinds.begin(), kinds.end());
  all.outcomes.insert(all.outcomes.end(), coordination_users::check::outcomes.begin(),
                      coordination_users::check::outcomes.end());
  all.outcomes.insert(all.outcomes.end(), std::begin(recovery_mistakes::outcomes),
                      std::end(recovery_mistakes::outcomes));
  all.outcomes.insert(all.outcomes.end(), test::faulty_apply_run::outcomes.begin(),
                      test::faulty_apply_run::outcomes.end());
  all.features.insert(all.features.end(),
                      {"feature: one node", "feature: two nodes", "feature: three nodes",
                       "feature: four nodes", "feature: five nodes", "feature: two groups"});
  all.faults.insert(
      all.faults.end(),
      {"change: upgrade", "change: upgrade of the machine",
       "fault: restart with another initial state", "fault: restore", "fault: interrupted backup",
       "fault: interrupted restore", "fault: interrupted recovery"});
  for (char const* machine : {"machine on bytes", "typed machine"})
    all.impossible.emplace(std::string{"feature: "} + machine, "change: upgrade of the machine");
  return all;
}

service_kind const* current_kind = nullptr;

run_result run(std::uint64_t seed, trace_sink const& trace) {
  current_seed = seed;
  current_kind = &test::service_kinds[seed % test::service_kinds.size()];
  run_result outcome = node_simulation{*current_kind, seed, trace}.run();
  if (seed % 7 != 6 || current_kind->machine == machine_kind::bytes) return outcome;
  return test::seeds::followed_by(
      outcome, [&] { return test::faulty_apply_run::run(*current_kind, seed, trace); });
}
void print_verdict(std::uint64_t seed, std::string const& what) {
  constexpr std::size_t prefix = std::string_view{"feature: "}.size();
  std::cout << "seed " << seed << " (" << current_kind->protocol_feature + prefix << ", "
            << current_kind->machine_feature + prefix << "): " << what << '\n'
            << std::flush;
}

struct script_set {
  std::span<test::node_scenario const> scripts;
  std::uint64_t seeds;
  std::size_t first_kind = 0;
};
constexpr script_set script_sets[] = {
    {test::handover_scenarios, 6},        {test::first_snapshot_scenarios, 3, 1},
    {test::lagging_disk_scenarios, 3, 4}, {test::poison_scenarios, 12, 4},
    {test::database_scenarios, 3, 4},     {test::node_scenarios, 24},
    {test::lagging_scenarios, 6},         {test::bootstrap_scenarios, 6},
    {test::access_scenarios, 3},          {test::quorum_scenarios, 1},
    {test::recovery_scenarios, 60}};

/// Runs the script up to its first failure.
bool fails(test::node_scenario const& script, script_set const& set) {
  for (current_seed = 0; current_seed < set.seeds; ++current_seed) {
    world scripted{current_seed, {}};
    std::uint32_t const version =
        2 * current_seed < set.seeds ? protocol_version : oldest_protocol_version;
    current_kind = &test::service_kinds[set.first_kind + current_seed % 3];
    script.run(scripted, *current_kind, version);
    if (!scripted.is_over()) continue;
    std::string const& violation = scripted.outcome().violation;
    std::cout << "script \"" << script.name << "\", ";
    print_verdict(current_seed, violation.empty() ? "no verdict" : violation);
    return true;
  }
  return false;
}
/// Returns how many failed. With a mutant, it stops at the first.
std::uint64_t run_scripts() {
  std::uint64_t failures = 0;
  for (script_set const& set : script_sets) {
    for (test::node_scenario const& script : set.scripts) {
      if (!fails(script, set)) continue;
      if (mutant::chosen != 0) return 1;
      ++failures;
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

}  // namespace

int main(int argc, char** argv) {
  auto const asked = test::seeds::parse(argc, argv);
  if (!asked) {
    std::cerr << usage;
    return 2;
  }
  set_contract_handler([](contract_violation const& broken) noexcept {
    print_verdict(current_seed, broken.error.what);
  });
  if (asked->mutant != nullptr) mutant::chosen = mutant::id(asked->mutant);
  test::seeds::simulator const nodes{run, print_verdict, run_scripts, goals()};
  if (asked->seed) return nodes.show(*asked->seed);
  if (!asked->hunts_mutants) return nodes.search_seeds(asked->first, asked->seeds.value_or(1000));
  std::uint64_t const seeds = asked->seeds.value_or(50'000);
  if (asked->mutant != nullptr)
    return nodes.find_mutant(asked->mutant, asked->first, seeds) ? 0 : 1;
  int status = run_scripts() == 0 ? 0 : 1;
  for (char const* name : script_mutants) {
    if (!fails_a_script(name)) status = 1;
  }
  for (auto const& [name, symptom] : history_mutants) {
    if (!nodes.find_mutant(name, asked->first, seeds, symptom)) status = 1;
  }
  for (char const* name : mutants) {
    if (!nodes.find_mutant(name, asked->first, seeds)) status = 1;
  }
  return status;
}
