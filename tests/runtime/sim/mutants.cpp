// SPDX-License-Identifier: BSL-1.0
// synod-mutants: puts known wrong rules into the protocols, one at a time, and demands that an
// oracle notices. Then the right ones run the same seeds and must pass.
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string_view>

#include "tests/runtime/sim/protocols.hpp"

#if !defined(SYNOD_MUTANTS)
#error "mutants.cpp is compiled with SYNOD_MUTANTS"
#endif

namespace {

using namespace synod;

constexpr char const* usage =
    "synod-mutants [--only R05] [--seconds N]\n"
    "    N: the most CPU time for one mutant (default 60)\n"
    "Exit: 0 all killed, 1 one survives or its place is never reached, 2 usage\n";

struct placed {
  char const* name;
  char const* rule;
  char const* only_oracle = nullptr;  // null: any may notice
};
constexpr placed in_paxos[] = {
    {"P01", "a promise leaves before it is durable"},
    {"P02", "accepting does not raise the promise"},
    {"P03", "the first value that is reported is adopted, not that of the highest number"},
    {"P04", "a proposer takes the same numbers again after a restart"},
    {"P05", "acceptors of one value are counted over all numbers"},
    {"P06", "promises for any number count"},
};
constexpr placed in_caspaxos[] = {
    {"cas_accepts_in_memory", "an acceptance leaves before it is durable"},
    {"cas_changes_again", "a change that met a conflict is made again, whatever became of it"},
    {"cas_forgets_the_next", "an acceptance does not promise the next number"},
    {"cas_forgets_what_left", "a change that was given up counts as never made"},
    {"cas_writes_no_reads", "a value is read without being accepted by a quorum"},
    {"cas_changes_the_last_value", "a value that ends an epoch is changed like any other"},
    {"cas_erases_by_majority", "a register is erased once a majority has the tombstone"},
    {"cas_hands_over_nothing", "new acceptors begin empty"},
    {"cas_keeps_places", "a node takes the changes of its place in the last epoch for its own"},
    {"cas_serves_old_epochs", "messages of an epoch that has ended count"},
    {"cas_skips_the_identity", "the acceptors count as changed before the new ones have the value"},
};
constexpr placed in_election[] = {
    {"ble_answers_from_memory", "a node tells whom it follows before that is durable"},
    {"ble_forgets_ballots", "a node takes the same ballots again after a restart"},
    {"ble_leads_unfollowed", "a node leads without a quorum that follows it"},
    {"ble_leaves_some_behind",
     "who follows a higher ballot that came to nothing stays without a leader"},
};
constexpr placed in_raft[] = {
    {"R01", "a candidate's freshness is its last index alone"},
    {"R02", "a vote is asked for before the own vote is durable"},
    {"R03", "every grant counts, not every voter"},
    {"R04", "a grant counts, of whatever kind"},
    {"R05", "entries of older terms commit by counting"},
    {"R06", "a follower's commit reaches to the end of its log"},
    {"R07", "an entry is present if its index exists"},
    {"R08", "the ballot of a compacted entry counts as known, as none"},
    {"R09", "any refusal sets next back"},
    {"R10", "an acknowledgement names the end of the log"},
    {"R11", "half of an even number is a quorum"},
    {"R12", "a new leader appends no entry of its own term"},
    {"R21", "reads that wait are kept when a leader steps down"},
    {"R22", "any part of a snapshot behind what is there is taken"},
    {"R23", "entries behind a snapshot stay, whatever the log holds at its last"},
    {"R24", "a store drops entries that no snapshot covers"},
    {"R27", "a leader that heard of its followers once is in touch for ever"},
    {"R30", "the last completion sets the watermark"},
    {"reads_unconfirmed", "a read is answered by who believes to lead"},
};

// In groups whose members and releases change.
constexpr placed in_changes[] = {
    {"configures_twice", "a change begins before the last one is committed"},
    {"Q04", "while the group is joint, a majority of all together decides"},
    {"configuration_outlives_its_entry", "a configuration stays in force when it is truncated"},
    {"peers_keep_their_places", "a newcomer takes over what its place had acknowledged"},
    {"leads_from_outside", "a leader leads on when it has left the group"},
    {"OM13", "the protocol rises when a majority knows it"},
    {"upgrade_forgets_learners", "a version rises when all voters know it"},
    {"upgrade_forgets_the_absent", "the protocol rises when all connected nodes know it"},
    {"upgrade_waits_for_nobody", "a machine's version rises when all that were heard know it"},
    {"any_node_raises_version", "it rises by the members that any node believes in"},
    {"protocol_proposed_once", "a node proposes a protocol once in its life"},
    {"announces_once", "a node whose announcement was taken out does not repeat it"},
    {"old_program_goes_on", "a node goes on under a protocol that it does not know"},
    {"calls_before_all_know", "so is a new call"},
    {"members_before_all_know", "so is a call with a new member"},
    {"acts_by_own_version", "new rules apply from the start of the new program"},
    {"snapshot_forgets_version", "the version in force is not restored from a snapshot"},
};

// In groups that change, where it matters who votes.
constexpr placed in_votes[] = {
    {"new_half_by_old_voters", "both halves of a joint group have the quorums of the old voters"},
};

// In what only the host of a bare core uses (probed_core.hpp).
constexpr placed in_bare_core[] = {
    {"grants_reads_unconfirmed", "a leader grants a follower's read without a quorum"},
    {"grants_reads_before_own_entry", "a new leader grants reads at its stale commit index"},
    {"grant_covers_later_reads", "a reply covers the reads that came after its request"},
    {"keeps_old_confirmations", "confirmations of an earlier round count for a follower's read"},
    {"read_numbers_repeat", "a follower numbers its requests anew after a restart"},
};

constexpr placed in_multi_paxos[] = {
    {"paxos_keeps_own_log", "a leader takes over nobody's log"},
    {"paxos_longest_log", "the longest log is taken over, not that of the highest ballot"},
    {"paxos_leads_half_way", "a node leads before it has taken over the whole log"},
};

constexpr placed in_changing_paxos[] = {
    {"paxos_promises_former_members", "a node leads by the promises of members who have left"},
};

constexpr placed in_zab[] = {
    {"zab_follows_the_stale", "a node leads although another one's history is more recent"},
};

constexpr placed in_changing_zab[] = {
    {"zab_refuses_strangers", "who has not read yet that it votes does not answer"},
};

// In what a replica adds to its core.
constexpr placed in_replica[] = {
    {"waits_for_the_impossible", "who waits for an entry that can never come is not told"},
    {"waiting_by_index_alone", "any entry at its index is taken for the client's own"},
    {"reads_before_applied", "a question is answered before the machine has caught up"},
    {"reads_forget_a_failed_round", "questions of a round that failed are forgotten"},
    {"forwarding_lost_is_refused", "a command whose connection broke counts as never executed"},
    {"forwarding_hears_late_answers", "a forwarded request is answered once more after its end"},
    {"snapshot_ends_in_silence", "who waits for what a snapshot covers is not told"},
    {"snapshot_is_of_its_end", "a snapshot counts as one of the moment when it was complete"},
    {"time_entry_not_counted", "clients wait one entry too early where the time goes in front"},
    {"batch_of_an_old_term", "a new leader waits for the batch that it had under way before"},
    {"batch_kept_once_more", "a batch is proposed twice"},
    {"time_of_the_own_clock", "a leader replicates what its own clock shows"},
    {"time_with_no_command", "commands are applied at the time of the last idle moment"},
    {"batch_waits_for_all", "a batch waits for clients that never come back"},
    {"stop_refuses_the_written", "a node that stops refuses what is in its log"},
    {"stop_forgets_questions", "a node that stops does not tell who waits with a question"},
    {"forwarding_keeps_the_unsent", "a request that could not be sent waits for an answer"},
    {"forwarding_leaks_room", "the bytes of a forwarded request count after its end"},
    {"reads_join_a_round", "a question joins a round that is under way"},
    {"reads_before_the_time", "a question does not wait for its time entry"},
    {"held_questions_sleep", "a held question is not asked again"},
    {"time_stands_when_idle", "no time entry is proposed for a deadline"},
    {"time_counts_twice", "time that was proposed is added once more"},
    {"batch_is_overtaken", "a command goes before those that were collected"},
    {"batch_has_no_deadline", "a replica does not ask to be polled for its batch"},
    {"time_has_no_deadline", "nor for a time entry"},
    {"time_overruns_the_batch", "a time entry does not count towards the size of a batch"},
    {"forwarding_reuses_numbers", "forwarded requests are numbered anew after a restart"},
};

// What clients alone can notice, from what they asked and were told.
constexpr placed seen_by_clients[] = {
    {"R06", "a follower's commit reaches to the end of its log", "O-LIN"},
    {"R07", "an entry is present if its index exists", "O-LIN"},
    {"R10", "an acknowledgement names the end of the log", "O-LIN"},
    {"reads_unconfirmed", "a read is answered by who believes to lead", "O-LIN"},
    {"session_executes_again", "a request is executed as often as it arrives", "O-LIN"},
    {"follower_reads_stale", "a follower reads before it has applied the read index", "O-LIN"},
    {"follower_takes_any_index", "a follower takes an earlier notice for its read index", "O-LIN"},
};

double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

template <class Protocol>
struct bench {
  sim<typename Protocol::model>& simulator = test::simulator_of<Protocol>();
  static constexpr std::uint64_t seeds = 1000;  // that the right rules must pass too

  sim_report run(std::uint64_t seed, char const* only_oracle = nullptr) {
    sim_setup setup;
    setup.seed = seed;
    setup.only_oracle = only_oracle;
    return simulator.run(setup);
  }

  // In a process of its own: a wrong rule may well end it.
  bool kill(placed const& m, double seconds) {
    std::fflush(nullptr);
    pid_t const child = fork();
    if (child == 0) {
      bool const killed = search(m, seconds);
      std::fflush(nullptr);
      std::_Exit(killed ? 0 : 1);
    }
    int status = 0;
    waitpid(child, &status, 0);
    if (WIFEXITED(status)) return WEXITSTATUS(status) == 0;
    std::printf("%s killed    by a violated contract: %s\n", m.name, m.rule);
    return true;
  }

  bool search(placed const& m, double seconds) {
    mutant::chosen = mutant::id(m.name);
    mutant::reached = 0;
    double const begin = cpu_seconds();
    std::uint64_t steps = 0;
    for (std::uint64_t seed = 0; cpu_seconds() - begin < seconds; ++seed) {
      sim_report const report = run(seed, m.only_oracle);
      steps += report.steps;
      if (!report.verdict.broken()) continue;
      std::printf("%s killed    %-16s seed %-6llu its step %-6llu steps %-9llu %s\n", m.name,
                  report.verdict.oracle(), static_cast<unsigned long long>(seed),
                  static_cast<unsigned long long>(report.steps),
                  static_cast<unsigned long long>(steps), m.rule);
      std::fflush(stdout);
      return true;
    }
    std::printf("%s %s after %llu steps: %s\n", m.name,
                mutant::reached == 0 ? "NEVER REACHED" : "SURVIVES",
                static_cast<unsigned long long>(steps), m.rule);
    return false;
  }

  bool right_rules_pass() {
    mutant::chosen = 0;
    for (std::uint64_t seed = 0; seed < seeds; ++seed) {
      sim_report const report = run(seed);
      if (!report.verdict.broken()) continue;
      std::printf("%s without a mutant: %s\n", Protocol::name, describe(report).c_str());
      return false;
    }
    std::printf("%s without a mutant: %llu seeds, all oracles hold\n", Protocol::name,
                static_cast<unsigned long long>(seeds));
    return true;
  }
};

template <class Protocol, class Mutants>
bool judge(Mutants const& mutants, std::string_view only, double seconds) {
  static bench<Protocol> b;
  bool good = true;
  bool any = false;
  for (placed const& m : mutants) {
    if (!only.empty() && only != m.name) continue;
    any = true;
    good = b.kill(m, seconds) && good;
  }
  return !any || (b.right_rules_pass() && good);
}

}  // namespace

int main(int argc, char** argv) {
  std::string_view only;
  double seconds = 60;
  for (int i = 1; i < argc; i += 2) {
    std::string_view const option = argv[i];
    if (i + 1 < argc && option == "--only") {
      only = argv[i + 1];
    } else if (i + 1 < argc && option == "--seconds") {
      seconds = std::strtod(argv[i + 1], nullptr);
    } else {
      std::fputs(usage, stderr);
      return 2;
    }
  }
  bool const paxos = judge<test::paxos_under_test>(in_paxos, only, seconds);
  bool const caspaxos = judge<test::caspaxos_under_test>(in_caspaxos, only, seconds);
  bool const election = judge<test::election_under_test>(in_election, only, seconds);
  bool const raft = judge<test::raft_under_test>(in_raft, only, seconds);
  bool const changes = judge<test::changing_raft_under_test>(in_changes, only, seconds);
  bool const votes = judge<test::raft_by_place_under_test>(in_votes, only, seconds);
  bool const multi_paxos = judge<test::multi_paxos_under_test>(in_multi_paxos, only, seconds);
  bool const changing_paxos =
      judge<test::changing_paxos_under_test>(in_changing_paxos, only, seconds);
  bool const zab = judge<test::zab_under_test>(in_zab, only, seconds);
  bool const changing_zab = judge<test::changing_zab_under_test>(in_changing_zab, only, seconds);
  bool const replica = judge<test::raft_under_test>(in_replica, only, seconds);
  bool const clients = judge<test::raft_under_test>(seen_by_clients, only, seconds);
  bool const bare = judge<test::raft_by_place_under_test>(in_bare_core, only, seconds);
  return bare && paxos && caspaxos && election && raft && changes && votes && multi_paxos &&
                 changing_paxos && zab && changing_zab && replica && clients
             ? 0
             : 1;
}
