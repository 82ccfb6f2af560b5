// SPDX-License-Identifier: BSL-1.0
// Executes the commands of a script of etcd-io/raft on synod's cores, under the oracles of a group.
//
// - Every node has a clock of its own, which ticks move. To campaign, it goes to its time-out.
// - Their logs begin with a snapshot at `index`, ours with entry 1: indices are shifted.
// - They send a message for a new commit index. Ours goes with the next heartbeat, so the leader
//   is given one.
// - Their new voters may be empty. Before an explicit change they are made learners here.
// - `forget-leader` and `report-unreachable` are `connection_lost`.
// - Nothing is done for `log-level`, `process-apply-thread` (a core applies nothing) and
//   `set-randomized-election-timeout` (it is drawn, from three ticks to six).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/toolkit/quorum/datadriven.hpp"
#include "tests/toolkit/raft/group.hpp"
#include "tests/toolkit/raft/interaction_facts.hpp"

namespace synod::test {

/// A node in etcd's words. Its index 1 is their `founded_at`.
inline facts facts_of(raft::state<majority> const& s, memory_log const& log,
                      std::uint64_t founded_at) {
  using std::to_string;
  constexpr char const* roles[] = {"StateFollower", "StatePreCandidate", "StateCandidate",
                                   "StateLeader"};
  constexpr char const* states[] = {"StateProbe", "StateReplicate", "StateSnapshot"};
  facts all;
  auto const set = [&](std::string const& what, std::string const& value) {
    all[to_string(s.options.self.value) + " " + what] = value;
  };
  auto const theirs = [&](log_index i) {
    return to_string(i.value == 0 ? 0 : i.value + founded_at - 1);
  };
  std::string const vote = to_string(s.vote.value_or(node_id{}).value);
  set("role", roles[static_cast<int>(s.role)]);
  set("is", s.is_voter() ? "(Voter)" : "(Non-Voter)");
  set("term", to_string(s.term.value));
  set("vote", vote);
  set("candidate", s.vote == s.leader ? "0" : vote);
  set("leader", to_string(s.leader.value_or(node_id{}).value));
  set("commit", theirs(s.commit));
  set("last", theirs(log.last()));
  set("members", as_etcd_prints(s.in_force.who));
  for (log_index i = next(log.base().index); i <= log.last(); i = next(i)) {
    entry const held = entry_of(log, i);
    std::string text = to_string(log.run_at(i).value().first.ballot.value);
    if (held.kind == entry_kind::configuration) text += " members";
    if (held.kind == entry_kind::no_op) text += " \"\"";
    if (held.kind == entry_kind::payload)
      text.append(" \"").append(held.content, framed_bytes(0)) += '"';
    set("entry " + theirs(i), text);
    set("holds " + text, "yes");
    if (i <= s.commit) set("decided " + text, "yes");
  }
  progress const own{s.on_disk.last(), next(s.on_disk.last()), replication_state::replicate};
  for (std::size_t place = 0; s.role == role::leader && place < s.member_count(); ++place) {
    progress const& peer = place == s.own_place() ? own : s.peers[place];
    std::string const of = to_string(s.in_force.who.members[place].node.value);
    set("progress " + of, states[static_cast<int>(peer.state)]);
    set("match " + of, theirs(peer.match_index));
    set("next " + of, theirs(peer.next_index));
    set("paused " + of, peer.may_send(s.options.max_in_flight) ? "no" : "yes");
  }
  return all;
}

template <class Config>
class interaction_player {
 public:
  /// Gives all that is so afterwards.
  facts run(scenario const& one) {
    auto const words = words_of(one.command);
    std::string const& verb = words[0];
    std::vector<name> numbers;
    for (std::string const& word : words) {
      if (word[0] >= '0' && word[0] <= '9') numbers.push_back(std::stoull(word));
    }
    facts all;
    if (verb == "add-nodes") {
      add_nodes(numbers.at(0), one.command);
    } else if (verb == "stabilize") {
      stabilize(numbers.empty() ? names_ : numbers);
    } else if (verb == "propose") {
      CHECK(on(numbers.at(0)).propose(numbers[0], words.at(2)).accepted);
    } else if (verb == "propose-conf-change") {
      all[words.at(1) + " change"] = change(numbers.at(0), one) ? "accepted" : "refused";
    } else if (verb == "compact") {
      std::uint64_t const upto = numbers.at(1) - founded_at_ + 1;
      g_.take_snapshot(numbers[0], upto);
      g_.compact(numbers[0], upto);
    } else if (verb == "report-unreachable") {
      on(numbers.at(0)).step(numbers[0], connection_lost{{numbers.at(1)}});
    } else if (verb != "log-level" && verb != "raft-state") {
      auto const dropped = elements(one.command, "drop");
      REQUIRE(numbers.size() + dropped.size() != 0);
      for (name const n : numbers) run_at(n, verb);
      for (std::string const& to : dropped) {
        for (name const from : names_) g_.lose(from, std::stoull(to));
      }
    }
    for (name const n : names_) all.merge(facts_of(g_.see(n), g_.of(n).live, founded_at_));
    return all;
  }

 private:
  static constexpr int election_ticks = 3;  // of a second
  /// A commit index, and how many followers can be told it.
  using news = std::pair<std::uint64_t, std::ptrdiff_t>;

  /// The group, at the time of that node.
  basic_group<Config>& on(name n) {
    g_.now = clocks_[n];
    return g_;
  }

  void add_nodes(std::uint64_t count, std::string const& command) {
    membership who;
    for (std::string const& n : elements(command, "voters")) who.add_voter({std::stoull(n)});
    for (std::string const& n : elements(command, "learners")) {
      who.members.push_back({.node = {std::stoull(n)}, .learner = true});
    }
    raft::options o;
    o.election_timeout = seconds(election_ticks);
    o.heartbeat = milliseconds(1);  // one more takes next to no time
    if (auto const most = argument(command, "inflight")) {
      o.max_in_flight = static_cast<std::uint32_t>(std::stoul(*most));
    }
    if (auto const index = argument(command, "index")) founded_at_ = std::stoull(*index);
    writes_wait_ = argument(command, "async-storage-writes") == "true";
    for (; count > 0; --count) {
      name const n = names_.emplace_back(names_.size() + 1);
      who.members.empty() ? on(n).join(n, o) : on(n).found(n, who, o);
    }
  }

  void run_at(name n, std::string const& verb) {
    if (verb == "campaign") return expire(n);
    if (verb == "tick-heartbeat") return tick(n, 1);
    if (verb == "tick-election") return tick(n, election_ticks);
    if (verb == "deliver-msgs") return deliver(n);
    if (verb == "process-ready") return process_ready(n);
    if (verb == "process-append-thread") return finish_writes(n, 1);
    if (verb == "forget-leader") {
      return on(n).step(n, connection_lost{g_.see(n).leader.value_or(node_id{})});
    }
    REQUIRE((verb == "status" || verb == "raft-log" || verb == "process-apply-thread" ||
             verb == "set-randomized-election-timeout"));
  }

  void expire(name n) {
    on(n).tick(n);
    clocks_[n] = g_.now;
    moved_ = true;
  }
  bool is_due(name n) { return g_[n].next_deadline().value() <= clocks_[n]; }
  void tick(name n, int times) {
    for (; times > 0; --times) {
      clocks_[n] = clocks_[n] + seconds(1);
      if (is_due(n)) expire(n);
    }
  }
  /// Sender by sender.
  void deliver(name to) {
    for (name const from : names_) {
      for (; g_.under_way(from, to) != 0; moved_ = true) on(to).deliver(from, to);
    }
  }
  /// The oldest ones, of those that are issued by now.
  void finish_writes(name n, std::uint64_t most) {
    std::uint64_t const waiting = g_.see(n).writes.outstanding();
    std::uint64_t const done = g_.writes(n) - waiting;
    for (std::uint64_t i = 1; i <= std::min(most, waiting); ++i, moved_ = true)
      on(n).complete(n, done + i);
  }
  void process_ready(name n) {
    if (!writes_wait_) finish_writes(n, write_ledger::max_outstanding);
    auto const& peers = g_.see(n).peers;
    news const now{g_.commit(n),
                   std::count_if(peers.begin(), peers.end(), [](progress const& peer) {
                     return peer.state == replication_state::replicate;
                   })};
    bool const has_news = std::exchange(told_[n], now) < now;
    if (!g_[n].leads()) return;
    if (has_news || is_due(n)) expire(n);
    if (!explicit_.empty() && on(n).change(n, explicit_, leave_joint::explicitly).accepted) {
      explicit_.clear();
      moved_ = true;
    }
  }
  void stabilize(std::vector<name> const& nodes) {
    moved_ = true;
    for (int rounds = 0; std::exchange(moved_, false); ++rounds) {
      REQUIRE(rounds < 100);
      for (name const n : nodes) process_ready(n);
      for (name const n : nodes) deliver(n);
      for (name const n : nodes) finish_writes(n, writes_wait_ ? 1 : 0);
    }
  }

  bool change(name n, scenario const& one) {
    on(n).sync(n);  // a leader changes nothing before its first entry is committed
    auto changes = changes_of(one.input);
    if (argument(one.command, "transition") == "explicit") {
      explicit_ = changes;
      for (membership_change& each : changes) each.role = role_change::learner;
    }
    return g_.change(n, changes).accepted.has_value();
  }

  basic_group<Config> g_{std::vector<name>{}};
  std::vector<name> names_;
  std::map<name, instant> clocks_;
  std::map<name, news> told_;                // as of the last `process_ready`
  std::vector<membership_change> explicit_;  // waits until its learners have caught up
  std::uint64_t founded_at_ = 1;
  bool writes_wait_ = false;  // for `process-append-thread`
  bool moved_ = false;        // in this round of `stabilize`
};

}  // namespace synod::test
