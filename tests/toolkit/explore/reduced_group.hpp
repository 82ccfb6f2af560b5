// SPDX-License-Identifier: BSL-1.0
// A `group` with far fewer states, which reaches the same disks, histories and violations.
//
// Inboxes only grow, so what a node can do now, it can also do later, and more packets only allow
// more. Three reductions follow:
// - A local step that sends nothing new is silent. Silent steps are postponed until just before the
//   node's next visible step.
// - What a node can send on a cycle of local steps, it sends at once.
// - A state covers another if it has all its packets, and silent steps lead to its nodes' states.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "tests/toolkit/explore/group.hpp"

namespace synod::test::explore {

template <class Config>
class reduced_group {
  using id = typename group<Config>::id;
  using edge = typename group<Config>::edge;
  using plain_state = typename group<Config>::state;

 public:
  struct state : plain_state {
    std::array<id, group_size> live{};  ///< each inbox, without the packets that have expired
  };
  using action = typename group<Config>::action;

  explicit reduced_group(group<Config>& full) : full_(full) {}

  state initial() { return saturated(full_.initial()); }
  void for_each_step(state const& from, auto&& emit) {
    for (id place = 0; place < group_size; ++place) {
      for (action const& step : moves_of(from, place).visible)
        emit(step, saturated(full_.after(from, step)));
    }
  }
  static char const* violation(state const& reached) { return reached.violation; }
  std::uint64_t hash(state const& reached) const { return full_.outline(reached); }
  /// Earlier disks first, and then more packets, so that few states are expanded and later covered.
  std::uint64_t rank(state const& reached) const {
    std::uint64_t progress = full_.properties().leaders(reached.past);
    progress += full_.properties().committed(reached.past);
    std::uint64_t packets = 0;
    for (id place = 0; place < group_size; ++place) {
      auto const& at = full_.graph()[reached.members[place].node];
      progress += 64 * at.stored.term.value + 8 * at.durable_log.back().value +
                  at.durable_log.size() + (at.stored.vote ? 1 : 0);
      packets += full_.packets()[reached.live[place]].size();
    }
    return (progress << 32) - packets;
  }

  bool covers(state const& one, state const& other) {
    if (one.past != other.past) return false;
    for (id place = 0; place < group_size; ++place) {
      if (!full_.packets().includes(one.live[place], other.live[place])) return false;
    }
    for (id place = 0; place < group_size; ++place) {
      id const to = other.members[place].node;
      if (one.members[place].node != to &&
          !std::ranges::binary_search(moves_of(one, place).silent, to))
        return false;
    }
    return true;
  }

  /// A schedule of this model, with the steps that send on cycles. Only local steps are missing.
  std::vector<action> with_cycles(std::vector<action> const& schedule) {
    std::vector<action> steps;
    state now = saturated(full_.initial(), &steps);
    for (action const& step : schedule) {
      steps.push_back(step);
      now = saturated(full_.after(now, step), &steps);
    }
    return steps;
  }

 private:
  struct moves {
    std::vector<id> silent;  ///< the states that silent steps reach, sorted
    std::vector<action> visible;
  };
  struct cycles {
    id root = 0;  ///< a state on all of them
    id sent = 0;
    std::vector<action> sending;
    id live = 0;  ///< see `state`
  };
  using situation = std::array<id, 4>;
  struct situation_hash {
    std::size_t operator()(situation const& of) const noexcept {
      std::uint64_t sum = 0;
      for (id const part : of) sum = mix64(sum + part);
      return static_cast<std::size_t>(sum);
    }
  };

  bool sends_news(id sent, edge const& taken) {
    return !std::ranges::all_of(taken.sent, [&](id one) { return full_.packets().has(sent, one); });
  }

  moves const& moves_of(plain_state const& in, id place) {
    auto const& own = in.members[place];
    auto const [known, is_new] =
        moves_.try_emplace({own.node, own.inbox, own.sent, in.past.committed});
    moves& found = known->second;
    if (!is_new) return found;
    auto const is_silent = [&](action const& step, edge const& taken) {
      if (!sends_news(own.sent, taken) && full_.is_local(in, step, taken)) return true;
      found.visible.push_back(step);
      return false;
    };
    found.silent = full_.walk(in, place, own.node, is_silent);
    std::ranges::sort(found.silent);
    return found;
  }

  /// A crash is a local step, so all that local steps reach after one lies on cycles. For a state
  /// that a restart cannot reach again, such as a leader's, only steps to itself are considered.
  cycles const& cycles_of(plain_state const& in, id place) {
    auto const& own = in.members[place];
    auto const [known, is_new] = cycles_.try_emplace({own.node, own.inbox, 0, in.past.committed});
    cycles& found = known->second;
    if (!is_new) return found;
    auto const walk_from = [&](id root, bool stays) {
      found = {.root = root, .sent = 0, .sending = {}};
      return full_.walk(in, place, root, [&](action const& step, edge const& taken) {
        if ((stays && *taken.to != root) || !full_.is_local(in, step, taken)) return false;
        if (sends_news(found.sent, taken)) found.sending.push_back(step);
        for (id const each : taken.sent) found.sent = full_.packets().with(found.sent, each);
        return true;
      });
    };
    id const restarted = *full_.edge_of({place, own.node, {event::crash}}).to;
    bool const leads = full_.graph()[own.node].whole.core().leads();
    if (leads || std::ranges::count(walk_from(restarted, false), own.node) == 0)
      walk_from(own.node, true);
    for (id const each : full_.packets()[own.inbox]) {
      if (!full_.graph().has_expired(each, own.node))
        found.live = full_.packets().with(found.live, each);
    }
    return found;
  }

  state saturated(plain_state now, std::vector<action>* steps = nullptr) {
    for (id place = 0, unchanged = 0; unchanged < group_size && now.violation == nullptr;
         place = (place + 1) % group_size) {
      cycles const& around = cycles_of(now, place);
      auto& own = now.members[place];
      own.node = around.root;
      ++unchanged;
      if (full_.packets().includes(own.sent, around.sent)) continue;
      unchanged = 1;
      for (action const& step : around.sending) {
        edge const& taken = full_.edge_of(step);
        if (steps != nullptr && sends_news(own.sent, taken)) steps->push_back(step);
        for (id const each : taken.sent) full_.send(now, each);
      }
    }
    state reached{now};
    if (now.violation != nullptr) return reached;
    for (id place = 0; place < group_size; ++place)
      reached.live[place] = cycles_of(now, place).live;
    return reached;
  }

  group<Config>& full_;
  std::unordered_map<situation, moves, situation_hash> moves_;
  std::unordered_map<situation, cycles, situation_hash> cycles_;
};

}  // namespace synod::test::explore
