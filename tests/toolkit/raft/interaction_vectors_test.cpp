// SPDX-License-Identifier: BSL-1.0
// The whole-group scripts of etcd-io/raft (testdata, Apache-2.0), replayed. After each command,
// what its expected output says of roles, terms, votes, leaders, commit indices, logs, members and
// progress must be so here. Every difference is listed with its reason, and must really be one.
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/support/testdata.hpp"
#include "tests/toolkit/raft/interaction_player.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct difference {
  std::set<std::size_t> lines;  ///< of commands; none: the whole file
  std::vector<std::string> of;  ///< parts of the names of facts
  char const* reason;
  std::size_t holds_at = 0;  ///< the line of a later command, after which it is so here, too
};

template <class Config>
std::vector<facts> play(std::vector<scenario> const& script) {
  interaction_player<Config> player;
  std::vector<facts> after;
  for (scenario const& one : script) {
    CAPTURE(one.line, one.command);
    after.push_back(player.run(one));
  }
  return after;
}

/// Null where none is listed.
difference const* listed_for(std::vector<difference> const& all, std::size_t line,
                             std::string const& fact) {
  for (difference const& one : all) {
    if (!one.lines.empty() && !one.lines.contains(line)) continue;
    for (std::string const& part : one.of) {
      if (fact.find(part) != std::string::npos) return &one;
    }
  }
  return nullptr;
}

/// `agreeing` facts are equal: none is lost in reading, and no reason covers more than it did.
void replay(std::string const& file, decltype(play<plain>)& play_it, int agreeing,
            std::vector<difference> const& differences = {}) {
  auto const text = testdata("raft-interaction/" + file + ".txt");
  if (!text) return;
  CAPTURE(file);
  auto const script = scenarios(*text);
  auto ours = play_it(script);
  std::map<std::size_t, facts> postponed;
  std::set<difference const*> met;
  int equal = 0;
  for (std::size_t i = 0; i < script.size(); ++i) {
    std::size_t const line = script[i].line;
    facts theirs = output_reader::read(script[i]);
    theirs.merge(postponed[line]);
    postponed.erase(line);
    for (auto const& said : theirs) {
      std::string const& here = ours[i][said.first];
      if (here == said.second) {
        ++equal;
      } else if (difference const* const known = listed_for(differences, line, said.first)) {
        met.insert(known);
        if (known->holds_at != 0) postponed[known->holds_at].insert(said);
      } else {
        FAIL_CHECK("line " << line << ": " << said.first << " is " << here << ", not "
                           << said.second);
      }
    }
  }
  CHECK(equal == agreeing);
  CHECK(postponed.empty());
  for (difference const& one : differences) {
    INFO(one.reason);
    CHECK(met.contains(&one));
  }
}

}  // namespace

TEST_CASE("etcd's scripts of elections", "[raft][vectors]") {
  replay("single_node", play<plain>, 14);
  replay("campaign", play<plain>, 38);
  replay("checkquorum", play<only_check_quorum>, 47);
  replay("prevote", play<only_pre_vote>, 61);
  replay("prevote_checkquorum", play<usual>, 68);
  replay("forget_leader", play<only_pre_vote>, 145,
         {{{58, 62}, {"4 leader"}, "a learner has no part in a fail-over, and keeps its leader"},
          {{121, 128, 139},
           {"3 role", "3 term"},
           "no leader is forgotten without the pre-vote, so it is on"},
          {{176}, {"2 role", "2 term"}, "the pre-vote again"}});
}

TEST_CASE("etcd's scripts of replication", "[raft][vectors]") {
  replay("async_storage_writes", play<plain>, 134);
  replay("lagging_commit", play<plain>, 41);
  replay("probe_and_replicate", play<plain>, 297);
  replay("replicate_pause", play<plain>, 60);
  replay("slow_follower_after_compaction", play<plain>, 39);
  replay("snapshot_succeed_via_app_resp", play<plain>, 47);
  replay("heartbeat_resp_recovers_from_probing", play<plain>, 35,
         {{{40},
           {"1 progress 2"},
           "every heartbeat checks the log, so a leader probes only after a rejection"}});
}

TEST_CASE("etcd's scripts of membership changes", "[raft][vectors]") {
  difference const indices{{},
                           {"commit", "entry", "last"},
                           "a new voter takes three entries (learner, joint, final), an explicit "
                           "leave one more, a refused change none"};
  replay("campaign_learner_must_vote", play<plain>, 28, {indices});
  replay("confchange_v1_add_single", play<plain>, 29, {indices});
  replay("confchange_v2_add_single_explicit", play<plain>, 60, {indices});
  replay("confchange_v2_add_double_auto", play<plain>, 93,
         {indices,
          {{54}, {"1 members"}, "newcomers are learners first"},
          {{80}, {"1 members", "2 members"}, "they get their votes when both have caught up", 198},
          {{254}, {"1 members"}, "a configuration is in force once it is appended"},
          {{334},
           {"2 members", "2 decided", "3 members", "3 decided"},
           "who has left is sent nothing, and is told when it asks for votes"}});
}
