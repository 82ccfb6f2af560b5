// SPDX-License-Identifier: BSL-1.0
// What Raft brings to the simulator: how to look at a core and at its messages.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/raft/core.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/sim/detail/replica_model.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI {

/// `Config` has synod's own messages; its storage is `crashable<Log>` or a `Log` that copies.
template <class Config, class Log = sized_memory_log<member_capacity_of<Config>>>
struct raft_observer {
  using core = raft::core<Config>;
  using store = crashable<Log>;
  using message = raft::basic_message<member_capacity_of<Config>>;
  static constexpr duration election_timeout = milliseconds(100);
  static constexpr bool pre_vote = Config::pre_vote;
  static constexpr bool check_quorum = Config::check_quorum;

  // Small limits, so that they are met.
  static raft::options options(node_id self, std::uint64_t seed, std::size_t largest_command,
                               splitmix64& random) noexcept {
    raft::options o;
    o.self = self;
    o.seed = seed;
    o.election_timeout = election_timeout;
    o.heartbeat = duration{election_timeout.ns / (4 + random.below(8))};
    o.max_message_bytes = (3 * largest_command + 400) << random.below(4);
    o.max_in_flight = static_cast<std::uint32_t>(1 + random.below(24));
    std::uint64_t const spread = random.below(4) == 0 ? 8 : 120;
    o.max_uncommitted = static_cast<std::uint32_t>(8 + random.below(spread));
    o.max_in_flight_bytes = o.max_message_bytes;
    o.broadcasts_commits = o.max_in_flight % 4 == 0;
    return o;
  }

  static log_quorums quorums(std::size_t nodes) noexcept {
    using system = typename Config::quorum;
    if constexpr (quorum_rule<system>) {
      return log_quorums::majority_of(nodes);
    } else {
      return {raft::election_quorum<system>(nodes).votes_needed(),
              raft::commit_quorum<system>(nodes).votes_needed()};
    }
  }

  static log_observation observe(core const& c) noexcept {
    auto const& s = c.observe();
    return {s.role == raft::role::leader, s.term, s.log.last_index(), s.commit};
  }

  static log_promise promise(hard_state const& held) noexcept {
    auto const [term, vote] = raft::term_and_vote::of(held);
    return {term, vote};
  }

  static log_testimony testimony(node_id from, node_id to, message const& m) noexcept {
    log_testimony t;
    t.ballot = m.term;
    switch (m.type) {
      // What would be, in the term to come: its sender is not in it.
      case raft::message_type::pre_vote:
        t.ballot = std::is_same_v<typename Config::elections, raft::elections> ? previous(m.term)
                                                                               : ballot{};
        break;
      case raft::message_type::pre_vote_reply:
        if (m.yes) t.ballot = {};
        break;
      case raft::message_type::vote: t.vote = from; break;
      case raft::message_type::vote_reply:
        if (m.yes) t.vote = to;
        break;
      case raft::message_type::append_reply:
        if (m.yes) t.holds = m.position.index;
        break;
      case raft::message_type::append: t.shown = m.position; break;
      default: break;
    }
    return t;
  }

  static std::optional<log_progress> progress(core const& c, std::size_t slot) noexcept {
    auto const& s = c.observe();
    if (slot == s.own_place() || s.peers[slot].state == replication_state::snapshot)
      return std::nullopt;
    return log_progress{s.peers[slot].match_index, s.peers[slot].next_index};
  }

  static std::uint32_t entries_in(message const& m) noexcept {
    return m.type == raft::message_type::append || m.type == Config::elections::entries_also_in
               ? m.count
               : 0;
  }
  static void trim(message& m, std::uint32_t count) noexcept { m.count = count; }

  static std::string describe(message const& m) {
    std::string text = name_of(m.type);
    text += " term " + std::to_string(m.term.value);
    if (m.type == raft::message_type::vote_reply || m.type == raft::message_type::append_reply ||
        m.type == raft::message_type::pre_vote_reply) {
      text += m.yes ? " yes" : " no";
    }
    text += " at " + describe(m.position);
    if (m.type == raft::message_type::confirm || m.type == raft::message_type::confirm_reply) {
      return text + " round " + std::to_string(m.number);
    }
    if (m.type == raft::message_type::snapshot || m.type == raft::message_type::snapshot_reply) {
      return text + " from byte " + std::to_string(m.number) + ", " + std::to_string(m.count) +
             " of " + std::to_string(m.total);
    }
    if (m.count != 0) {
      text += " +" + std::to_string(m.count) + " of ballot " + std::to_string(m.entry_term.value);
    }
    return text + " commit " + std::to_string(m.commit.value);
  }
  static std::string describe(core const& c) {
    auto const& s = c.observe();
    return std::string(name_of(s.role)) + " in term " + std::to_string(s.term.value) + ", log to " +
           describe(s.log.last()) + ", commit " + std::to_string(s.commit.value);
  }

 private:
  static std::string describe(log_position p) {
    return std::to_string(p.index.value) + "@" + std::to_string(p.ballot.value);
  }
};

/// The same in a group that changes while it is harassed: at most three found it, the others come
/// and go. Who must have been heard before a node leads or stands, nobody judges here.
template <class Config, class Log = sized_memory_log<member_capacity_of<Config>>>
struct changing_raft_observer : raft_observer<Config, Log> {
  static constexpr bool pre_vote = false;
  static constexpr bool check_quorum = false;
  static constexpr bool changes_members = true;
  using membership = basic_membership<member_capacity_of<Config>>;

  static membership founders(membership all) noexcept {
    while (all.members.size() > 3) all.members.pop_back();
    return all;
  }
  static raft::options options(node_id self, std::uint64_t seed, std::size_t largest_command,
                               splitmix64& random) noexcept {
    auto o = raft_observer<Config, Log>::options(self, seed, largest_command, random);
    o.joins = true;
    // A leader that is alone for a while writes faster than newcomers get one entry at a time: to
    // catch up would take them longer than a run lasts.
    o.max_in_flight += 3;
    return o;
  }
  /// What is asked of a group of some of these nodes: one to three changes, also senseless ones.
  static auto draw_changes(membership const& all, splitmix64& random) noexcept {
    constexpr role_change kinds[] = {role_change::voter, role_change::voter, role_change::learner,
                                     role_change::removed, role_change::removed};
    fixed_vector<membership_change, max_group_size> changes;
    for (std::uint64_t n = 1 + random.below(3); n != 0; --n) {
      changes.push_back(
          {all.members[random.below(all.members.size())].node, kinds[random.below(5)]});
    }
    return changes;
  }
};

namespace detail {
struct simulated_counter;
template <class Counter = simulated_counter>
struct counter_workload;
}  // namespace detail

/// The default workload, a counter, needs `synod/sim.hpp`.
template <class Config, class Workload = detail::counter_workload<>,
          class Log = sized_memory_log<member_capacity_of<Config>>>
using raft_model = replica_model<raft_observer<Config, Log>, Workload>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
