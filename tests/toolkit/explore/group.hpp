// SPDX-License-Identifier: BSL-1.0
// Three nodes and their network, as a model for `search`. A packet stays in its receiver's inbox
// for ever, so it can arrive at any time, often, or never.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "tests/toolkit/explore/id_sets.hpp"
#include "tests/toolkit/explore/node_graph.hpp"
#include "tests/toolkit/explore/safety.hpp"

namespace synod::test::explore {

template <class Config>
class group {
 public:
  using id = std::uint32_t;
  using edge = typename node_graph<Config>::edge;

  struct member {
    id node = 0;
    id inbox = 0;  ///< a set of packets
    id sent = 0;   ///< likewise
  };
  struct state {
    std::array<member, group_size> members{};
    history past;
    char const* violation = nullptr;
  };
  /// An event for the member at `place`, whose node is in the state `from`.
  struct action {
    id place = 0;
    id from = 0;
    event by;
  };

  explicit group(bounds const& limits) : graph_(limits) {}

  state initial() {
    state first{.past = safety_.initial()};
    for (id place = 0; place < group_size; ++place)
      first.members[place].node = graph_.start({place + 1U});
    return first;
  }
  void for_each_step(state const& from, auto&& emit) {
    for (id place = 0; place < group_size; ++place) {
      for (event const& by : events(from, place)) {
        action const step{place, from.members[place].node, by};
        if (edge_of(step).to) emit(step, after(from, step));
      }
    }
  }
  static char const* violation(state const& reached) { return reached.violation; }
  /// More packets first.
  std::uint64_t rank(state const& reached) const {
    std::uint64_t packets = 0;
    for (member const& each : reached.members) packets += sets_[each.inbox].size();
    return ~packets;
  }
  bool covers(state const& one, state const& other) const {
    return one.past == other.past &&
           std::ranges::equal(one.members, other.members, [&](member const& a, member const& b) {
             return a.node == b.node && sets_.includes(a.inbox, b.inbox);
           });
  }
  std::uint64_t hash(state const& reached) const {
    std::uint64_t sum = outline(reached);
    for (member const& each : reached.members) sum = mix64(sum + each.node);
    return sum;
  }

  /// A hash of the disks and the history.
  std::uint64_t outline(state const& reached) const {
    std::uint64_t sum = mix64(std::uint64_t{reached.past.led} << 32 | reached.past.committed);
    for (member const& each : reached.members) sum = mix64(sum + graph_[each.node].disk_hash);
    return sum;
  }

  node_graph<Config>& graph() { return graph_; }
  id_sets& packets() { return sets_; }
  safety const& properties() const { return safety_; }
  edge const& edge_of(action const& step) { return graph_.follow(step.from, step.by); }

  std::vector<event> events(state const& from, id place) const {
    std::vector<event> all{
        {event::time_out}, {event::lose_quorum},
        {event::sync},     {event::crash},
        {event::propose},  {event::read, static_cast<id>(safety_.committed(from.past))}};
    for (id const each : sets_[from.members[place].inbox]) all.push_back({event::receive, each});
    return all;
  }

  void send(state& in, id packet) {
    auto const& sent = graph_.packet_of(packet);
    for (id* const set : {&in.members.at(sent.from.value - 1).sent,  //
                          &in.members.at(sent.to.value - 1).inbox})
      *set = sets_.with(*set, packet);
  }

  state after(state const& from, action const& step) {
    edge const& taken = edge_of(step);
    state next = from;
    next.members[step.place].node = *taken.to;
    for (id const each : taken.sent) send(next, each);
    next.violation = record(next.past, step.from, taken);
    if (next.violation != nullptr) return next;
    std::array<safety::log const*, group_size> disks{};
    for (id place = 0; place < group_size; ++place)
      disks[place] = &graph_[next.members[place].node].durable_log;
    next.violation = safety_.on_disks(next.past, disks);
    return next;
  }

  /// Whether a step changes neither a disk nor the history, and violates nothing.
  bool is_local(state const& in, action const& step, edge const& taken) {
    history past = in.past;
    return graph_[*taken.to].disk_hash == graph_[step.from].disk_hash &&
           record(past, step.from, taken) == nullptr && past == in.past;
  }

  /// Offers each step of a node from `start` on to `follows(action, edge)`, and continues behind
  /// those that it accepts. Returns the states reached, nearest first.
  std::vector<id> walk(state const& in, id place, id start, auto&& follows) {
    std::vector<event> const possible = events(in, place);
    std::vector<id> reached;
    auto const reach = [&, mark = ++walks_](id found) {
      last_walk_.resize(graph_.size());
      if (std::exchange(last_walk_[found], mark) != mark) reached.push_back(found);
    };
    reach(start);
    for (std::size_t done = 0; done < reached.size(); ++done) {
      for (event const& by : possible) {
        action const step{place, reached[done], by};
        edge const& taken = edge_of(step);
        if (taken.to && follows(step, taken)) reach(*taken.to);
      }
    }
    return reached;
  }

 private:
  char const* record(history& past, id from, edge const& taken) {
    if (taken.violation != nullptr || *taken.to == from) return taken.violation;
    auto const& core = graph_[*taken.to].whole.core();
    if (core.leads() && !graph_[from].whole.core().leads()) {
      if (char const* const broken = safety_.on_elected(past, core.leadership().ballot))
        return broken;
    }
    return safety_.on_commit(past, graph_[*taken.to].log, core.commit(), core.leads());
  }

  node_graph<Config> graph_;
  safety safety_;
  id_sets sets_;
  std::uint64_t walks_ = 0;
  std::vector<std::uint64_t> last_walk_;  // that reached each state of a node
};

}  // namespace synod::test::explore
