// SPDX-License-Identifier: BSL-1.0
// The states of single nodes and the steps between them. Each is computed once, on demand.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <ostream>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "tests/toolkit/explore/node.hpp"

namespace synod::test::explore {

/// A step that would exceed a bound is not taken. Crashes, timeouts, and the loss, duplication and
/// reordering of messages have no bound.
struct bounds {
  std::uint64_t ballot = 1;       ///< the highest one
  std::uint64_t proposals = 0;    ///< entries from clients in one log
  std::uint64_t outstanding = 0;  ///< writes of one node; 0: each is durable within its step
  std::uint64_t reads = 0;        ///< between two starts of a node
  std::uint64_t rounds = 1;       ///< of Zab's leader election
  std::uint64_t held = 2;         ///< packets that wait for one node's disk
  /// If not empty, the only node that may campaign in each ballot, such as "121".
  std::string_view candidates = {};
  /// Whether a packet can still arrive once its receiver has stored a higher ballot.
  bool stale_packets = true;
  /// Whether a follower restarts after each change to its disk. Zab's then forget their elections.
  bool followers_restart = false;
  /// In so many of its lives, node 3 reads as a follower too.
  std::uint64_t follower_read_lives = 0;
};

struct event {
  enum kind : std::uint8_t { time_out, lose_quorum, sync, crash, propose, read, receive };
  kind what = time_out;
  std::uint32_t argument = 0;  ///< the packet that is received; the index that a read must see
};

template <class Config>
class node_graph {
 public:
  using id = std::uint32_t;

  struct vertex {
    explicit vertex(node<Config>&& reached)
        : whole(std::move(reached)),
          log(ballots_in(whole.store().live())),
          durable_log(ballots_in(whole.store().image())),
          stored(raft::term_and_vote::of(whole.store().image().hard())),
          disk_hash(hash_of(whole.store().image())) {}

    node<Config> whole;
    std::vector<ballot> log;
    std::vector<ballot> durable_log;
    raft::term_and_vote stored;
    std::uint64_t disk_hash;
  };
  struct edge {
    std::optional<id> to;  ///< empty: the event is not possible, or exceeds a bound
    std::vector<id> sent;
    char const* violation = nullptr;
  };

  explicit node_graph(bounds const& limits) : limits_(limits) {}

  id start(node_id self) {
    return intern(node<Config>{self, self.value == 3 ? limits_.follower_read_lives : 0});
  }
  vertex const& operator[](id at) const { return vertices_[at]; }
  packet const& packet_of(id which) const { return packets_[which]; }
  std::size_t size() const { return vertices_.size(); }

  edge const& follow(id from, event const& by) {
    auto& known = edges_of_[from][by.what];
    std::size_t const at = by.argument;
    if (known.size() <= at) known.resize(at + 1);
    if (known[at] == nullptr) known[at] = &edges_.emplace_back(compute(from, by));
    return *known[at];
  }

  /// Whether a bound keeps the packet from a node in this state, and in all later ones.
  bool has_expired(id sent, id receiver) const {
    return !limits_.stale_packets && packets_[sent].content.term < vertices_[receiver].stored.term;
  }

  void print(std::ostream& out, id from, event const& by) {
    constexpr char const* names[] = {"timer", "lost quorum", "sync", "crash", "proposal", "read"};
    if (by.what == event::receive) {
      out << "from " << packets_[by.argument].from.value << ": " << packets_[by.argument].content;
    } else {
      out << names[by.what];
    }
    out << "\n    " << vertices_[*follow(from, by).to].whole.core() << '\n';
  }

 private:
  edge compute(id from, event const& by) {
    if (by.what == event::receive && has_expired(by.argument, from)) return {};
    node<Config> next = vertices_[from].whole;
    effects out;
    if (!perform(next, by, out)) return {};
    while (limits_.outstanding == 0 && next.store().outstanding() != 0) next.sync(out);
    if (!is_within_bounds(next, out)) return {};
    if (limits_.followers_restart && next.core().observe().role == raft::role::follower &&
        hash_of(next.store().image()) != vertices_[from].disk_hash)
      next.crash();
    edge found{intern(std::move(next)), {}, out.violation};
    for (packet const& each : out.sent) found.sent.push_back(intern(each));
    return found;
  }

  bool perform(node<Config>& at, event const& by, effects& out) const {
    bool const needs_leader = by.what == event::lose_quorum || by.what == event::propose;
    if (by.what == event::read && !at.may_read()) return false;
    if (needs_leader && !at.core().leads()) return false;
    if (by.what == event::sync && at.store().outstanding() == 0) return false;
    switch (by.what) {
      case event::time_out: at.time_out(out); break;
      case event::lose_quorum: at.lose_quorum(out); break;
      case event::sync: at.sync(out); break;
      case event::crash: at.crash(); break;
      case event::propose: at.propose_one(out); break;
      case event::read: at.read({by.argument}, out); break;
      case event::receive: at.receive(packets_[by.argument], out); break;
    }
    return true;
  }

  bool is_within_bounds(node<Config> const& at, effects const& out) const {
    std::uint64_t proposals = 0;
    for (log_index i{1}; i <= at.store().live().last(); i = next(i))
      proposals += at.store().run_at(i)->kind == entry_kind::payload ? 1U : 0U;
    for (packet const& each : out.sent) {
      raft::message const& m = each.content;
      if (m.type == raft::message_type::pre_vote && m.total > limits_.rounds) return false;
      if (m.term.value > limits_.ballot) return false;
    }
    auto const& now = at.core().observe();
    if (now.term.value > limits_.ballot) return false;
    if (now.role == raft::role::candidate && !limits_.candidates.empty() &&
        static_cast<std::uint64_t>(limits_.candidates.at(now.term.value - 1) - '0') !=
            now.options.self.value)
      return false;
    return proposals <= limits_.proposals && at.store().outstanding() <= limits_.outstanding &&
           now.reads.round <= limits_.reads && at.held_packets() <= limits_.held;
  }

  id intern(node<Config>&& reached) {
    auto const [known, is_new] =
        vertex_ids_.try_emplace(reached.fingerprint(), static_cast<id>(vertices_.size()));
    if (is_new) {
      vertices_.emplace_back(std::move(reached));
      edges_of_.emplace_back();
    }
    return known->second;
  }
  id intern(packet const& sent) {
    fingerprint_visitor fold;
    sent.visit(fold);
    auto const [known, is_new] =
        packet_ids_.try_emplace(fold.value(), static_cast<id>(packets_.size()));
    if (is_new) packets_.push_back(sent);
    return known->second;
  }

  bounds limits_;
  std::deque<vertex> vertices_;
  std::deque<packet> packets_;
  std::unordered_map<std::uint64_t, id> vertex_ids_;
  std::unordered_map<std::uint64_t, id> packet_ids_;
  std::deque<edge> edges_;
  /// By vertex, kind of event and argument.
  std::deque<std::array<std::vector<edge const*>, event::receive + 1>> edges_of_;
};

}  // namespace synod::test::explore
