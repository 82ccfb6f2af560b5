// SPDX-License-Identifier: BSL-1.0
// What nobody in the group knows: the oracles that watch every step of every scenario. They
// survive every crash, and complain at the step that breaks a rule.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/consensus/log.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/state.hpp"
#include "synod/reflect/frame.hpp"
#include "tests/support/catch.hpp"

namespace synod::test {

/// One entry, as everybody must have it.
struct entry {
  synod::entry_kind kind = entry_kind::payload;
  ballot before;
  std::string content;

  friend bool operator==(entry const&, entry const&) = default;
};

/// The entry at i of a store; its index must be there.
template <class Store>
entry entry_of(Store const& log, log_index i) {
  entry_run const held = log.run_at(i).value();
  entry e{held.kind, {}, {}};
  std::optional<entry_run> const before = log.run_at(previous(i));
  e.before = before ? before->first.ballot : log.base().ballot;
  if (held.kind == entry_kind::payload) {
    payload const bytes = log.read({{i, held.first.ballot}, i, held.kind}).value();
    e.content.assign(reinterpret_cast<char const*>(bytes.bytes.data()), bytes.bytes.size());
  } else if (held.kind == entry_kind::configuration) {
    membership const who = log.configuration_before(next(i)).value().who;
    for (group_member const& one : who.members) {
      e.content += std::to_string(one.node.value) + ' ';
    }
  }
  return e;
}

/// What the oracles see of a core, whatever its type.
struct core_facts {
  raft::role role = raft::role::follower;
  ballot term;
  std::optional<node_id> vote;
  log_index last, commit;
  membership who;
  std::array<progress, max_group_size> peers{};
  std::optional<instant> deadline;
  write_id latest_write;
  std::optional<durable> durable_upto;
  char const* broken_invariant = nullptr;
};
template <class Core>
core_facts facts_of(Core const& core) {
  auto const& s = core.observe();
  return {s.role,
          s.term,
          s.vote,
          s.log.last_index(),
          core.commit(),
          s.in_force.who,
          s.peers,
          core.next_deadline(),
          s.writes.latest(),
          core.durable_upto(),
          core.broken_invariant()};
}

class ghost {
 public:
  /// A node was told to write.
  template <class Node>
  void wrote(Node const& n, log_batch const& batch) {
    if (batch.truncate_from) {
      INFO("O-TRUNC: node " << n.id.value << " cuts from " << batch.truncate_from->value);
      CHECK(*batch.truncate_from > n.before.commit);
    }
    if (batch.chunk && batch.chunk->is_last()) installed(n, batch.chunk->at);
    if (!batch.entries) return;
    for (log_index i = batch.entries->first.index; i <= batch.entries->last; i = next(i)) {
      entry const e = entry_of(n.live, i);
      auto const& known =
          written_.emplace(std::pair{i.value, batch.entries->first.ballot.value}, e).first->second;
      INFO("O-LMATCH: node " << n.id.value << " writes " << i.value << "@"
                             << batch.entries->first.ballot.value);
      CHECK(known == e);
    }
  }

  /// A message leaves a node.
  template <class Node>
  void left(Node const& n, node_id to, raft::message const& f) {
    INFO("node " << n.id.value << " sends to " << to.value << " in term " << f.term.value);
    {
      INFO("O-PERSIST: the term it sends in");
      bool const of_coming_term = f.type == raft::message_type::pre_vote;
      bool const echoes = f.type == raft::message_type::pre_vote_reply && f.yes;
      CHECK((echoes ||
             raft::term_and_vote::of(n.image.hard()).term.value + (of_coming_term ? 1 : 0) >=
                 f.term.value));
    }
    if (f.type == raft::message_type::append) knows_what_it_names(n, f.position);
    if (f.type == raft::message_type::snapshot) knows_what_it_names(n, f.position);
    if (f.type == raft::message_type::vote) voted(n, n.id, f.term);
    if (f.type == raft::message_type::vote_reply && f.yes) voted(n, to, f.term);
    if (f.type == raft::message_type::append_reply && f.yes) {
      INFO("O-PERSIST: acknowledges " << f.position.index.value);
      CHECK(n.image.last() >= f.position.index);
    }
  }

  /// A node has made a step.
  template <class Group, class Node>
  void stepped(Group const& g, Node& n) {
    auto const& now = n.facts;
    auto const& before = n.before;
    INFO("node " << n.id.value << " in term " << now.term.value);
    {
      INFO("O-MONO");
      CHECK(now.term >= before.term);
      CHECK(now.commit >= before.commit);
    }
    CHECK(now.broken_invariant == nullptr);
    if (now.role == raft::role::leader) {
      if (before.role != raft::role::leader) elected(n, now.term);
      followers_hold_what_it_thinks(g, n);
    }
    if (now.commit > before.commit) committed(g, n, before.commit);
  }

  std::size_t committed_entries() const { return committed_.size(); }
  /// The last entry that anybody knew to be committed.
  log_index highest_commit() const { return {committed_.empty() ? 1 : committed_.rbegin()->first}; }

  /// The state of a machine that has applied everything up to i: what a snapshot there must hold.
  std::string state_at(log_index i) const {
    std::string state;
    for (auto const& [index, e] : committed_) {
      if (index <= i.value) state += e.second.content + ';';
    }
    return state;
  }
  std::vector<std::byte> snapshot_at(log_index i, std::size_t filling) const {
    std::string const state = state_at(i) + std::string(filling, '.');
    std::vector<std::byte> whole(frame_overhead + state.size());
    std::memcpy(whole.data() + frame_overhead, state.data(), state.size());
    REQUIRE(seal_frame(1, state.size(), whole));
    return whole;
  }

 private:
  template <class Node>
  void installed(Node const& n, log_position at) {
    INFO("O-SNAP: node " << n.id.value << " installs " << at.index.value << "@" << at.ballot.value);
    CHECK(at.index > n.before.commit);
    CHECK(n.live.base() == at);
    CHECK(n.live.last() == n.facts.last);  // what stays, stays in both
    auto const held = n.live.snapshot();
    REQUIRE(held);
    CHECK(held->at == at);
    CHECK(committed_.at(at.index.value).first == at.ballot);
    auto const bytes =
        n.live.read_snapshot({at, 0, static_cast<std::uint32_t>(held->bytes), held->bytes});
    REQUIRE(bytes);
    std::string const state = state_at(at.index);
    REQUIRE(bytes->size() >= frame_overhead + state.size());
    CHECK(std::memcmp(bytes->data() + frame_overhead, state.data(), state.size()) == 0);
  }

  /// A leader names only entries that were in its log, in their ballot.
  template <class Node>
  void knows_what_it_names(Node const& n, log_position at) {
    auto const held = n.live.run_at(at.index);
    if (held || at.index >= n.live.base().index) {
      CHECK((held ? held->first.ballot : n.live.base().ballot) == at.ballot);
    } else if (at.index > log_index{1}) {
      CHECK(committed_.at(at.index.value).first == at.ballot);
    }
  }

  template <class Node>
  void voted(Node const& n, node_id whom, ballot in) {
    INFO("O-VOTE: node " << n.id.value << " for " << whom.value << " in term " << in.value);
    CHECK(votes_.emplace(std::pair{n.id.value, in.value}, whom).first->second == whom);
    INFO("O-PERSIST: the vote");
    auto const [term, vote] = raft::term_and_vote::of(n.image.hard());
    CHECK((term > in || vote == whom));
  }

  template <class Node>
  void elected(Node const& n, ballot term) {
    INFO("O-ELECT: node " << n.id.value << " leads term " << term.value);
    CHECK(leaders_.emplace(term.value, n.id).first->second == n.id);
    for (auto const& [index, e] : committed_) {
      INFO("O-LCOMP: " << index << "@" << e.first.value);
      auto const held = n.live.run_at({index});
      bool const has =
          n.live.base().index.value >= index || (held.has_value() && held->first.ballot == e.first);
      CHECK(has);
    }
  }

  /// O-PROG: what a leader believes of a follower that has not moved on is on its disk.
  template <class Group, class Node>
  void followers_hold_what_it_thinks(Group const& g, Node const& n) {
    auto const& s = n.facts;
    for (std::size_t slot = 0; slot < s.who.members.size(); ++slot) {
      node_id const peer = s.who.members[slot].node;
      if (peer == n.id || !g.knows(peer) ||
          raft::term_and_vote::of(g.disk_of(peer).hard()).term > s.term)
        continue;
      INFO("O-PROG: of " << peer.value);
      CHECK(s.peers[slot].match_index <= g.disk_of(peer).last());
    }
  }

  template <class Group, class Node>
  void committed(Group const& g, Node const& n, log_index from) {
    for (log_index i = std::max(next(from), next(n.live.base().index)); i <= n.facts.commit;
         i = next(i)) {
      ballot const in = n.live.run_at(i).value().first.ballot;
      std::pair<ballot, entry> const e{in, entry_of(n.live, i)};
      auto const [at, is_new] = committed_.emplace(i.value, e);
      INFO("O-SMS: " << i.value << "@" << in.value);
      CHECK(at->second == e);
      if (is_new) {
        INFO("O-CDUR: " << i.value << "@" << in.value);
        CHECK(g.quorum_holds(n, i, in));
      }
    }
  }

  std::map<std::uint64_t, node_id> leaders_;                          // by term
  std::map<std::pair<std::uint64_t, std::uint64_t>, node_id> votes_;  // by node and term
  std::map<std::pair<std::uint64_t, std::uint64_t>, entry> written_;  // by index and ballot
  std::map<std::uint64_t, std::pair<ballot, entry>> committed_;       // by index
};

}  // namespace synod::test
