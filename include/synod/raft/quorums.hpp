// SPDX-License-Identifier: BSL-1.0
// Who elects and who commits in a configuration. A joint configuration needs a quorum of each half,
// and each half has a quorum system of its own (Raft, section 6).
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/consensus/fingerprint.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/quorum/quorum_rule.hpp"
#include "synod/quorum/truth_table.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::raft {

using synod::commit_quorum;
using synod::election_quorum;

/// A quorum system as a truth table: for each set of voters, whether it is a quorum.
using quorum_table = basic_truth_table<max_group_size>;

// --- if only the number of voters counts ---

/// The joint system of the old and the new voters. `of(n)` makes the system of one half of n
/// voters.
template <class Half>
constexpr joint<Half, Half> of_both(membership const& who, Half (*of)(std::size_t)) noexcept {
  auto const [outgoing, incoming, both] = who.counts();
  auto const made = joint<Half, Half>::make(of(outgoing), of(incoming), both);
  return made ? *made : joint<Half, Half>{};
}
template <class System>
constexpr auto election_quorum(membership const& who) noexcept {
  return of_both(who, +[](std::size_t voters) { return election_quorum<System>(voters); });
}
template <class System>
constexpr auto commit_quorum(membership const& who) noexcept {
  return of_both(who, +[](std::size_t voters) { return commit_quorum<System>(voters); });
}

// --- if it matters who they are ---

/// A system whose slot `rank[i]` is slot i here.
template <class System>
struct reordered {
  System const* system = nullptr;
  std::array<std::uint8_t, max_group_size> rank{};

  constexpr std::size_t size() const noexcept { return system->size(); }
  constexpr bool is_quorum(voter_set slots) const noexcept {
    voter_set who;
    for (std::size_t slot = 0; slot < size(); ++slot) {
      if (slots.contains(slot)) who.insert(rank[slot]);
    }
    return system->is_quorum(who);
  }
  friend constexpr bool operator==(reordered const&, reordered const&) = default;
};

/// The quorums that a rule gives for these voters; none if the rule fails. The rule sees the voters
/// sorted by id, so that they get the same system in a joint configuration, too.
template <quorum_rule Rule, bool Elects>
constexpr quorum_table table_by_rule(std::span<node_id const> voters) noexcept {
  quorum_table const none{voters.size()};
  if (voters.empty()) return none;
  std::array<std::uint8_t, max_group_size> rank{};  // by slot
  std::array<node_id, max_group_size> ordered{};
  for (std::size_t slot = 0; slot < voters.size(); ++slot) {
    std::size_t before = 0;
    for (node_id const other : voters) before += other < voters[slot];
    rank[slot] = static_cast<std::uint8_t>(before);
    ordered[before] = voters[slot];
  }
  auto const made = Rule::of(std::span<node_id const>{ordered}.first(voters.size()));
  auto const* const given = detail::system_in(made);
  if (given == nullptr) return none;
  auto const ask = [&]<class System>(System const& system) {
    return system.size() == voters.size() ? quorum_table::of(reordered<System>{&system, rank})
                                          : none;
  };
  if constexpr (!quorum_pair<std::remove_cvref_t<decltype(*given)>>) {
    return ask(*given);
  } else {
    // A pair calls its election quorums `reads`, and its commit quorums `writes`.
    return Elects ? ask(given->reads()) : ask(given->writes());
  }
}

template <quorum_rule Rule, bool Elects>
constexpr joint<quorum_table, quorum_table> both_by_rule(membership const& who) noexcept {
  auto const [outgoing, incoming, both] = who.counts();
  auto const voters = who.voters();
  std::span<node_id const> const all{voters.data(), voters.size()};
  auto const made = joint<quorum_table, quorum_table>::make(
      table_by_rule<Rule, Elects>(all.first(outgoing)),
      table_by_rule<Rule, Elects>(
          SYNOD_MUTANT(new_half_by_old_voters, all.last(incoming), all.first(incoming))),
      both);
  return made ? *made : joint<quorum_table, quorum_table>{};
}
template <quorum_rule Rule>
constexpr auto election_quorum(membership const& who) noexcept {
  return both_by_rule<Rule, true>(who);
}
template <quorum_rule Rule>
constexpr auto commit_quorum(membership const& who) noexcept {
  return both_by_rule<Rule, false>(who);
}

// --- what must hold of them ---

/// Whether every election quorum intersects every commit quorum and, if `elections_must_meet`,
/// every other election quorum.
constexpr bool quorums_meet(quorum_table const& elect, quorum_table const& commit,
                            bool elections_must_meet) noexcept {
  // `of_complements`: the sets that leave out a whole quorum. No such set may elect.
  return (elect & commit.of_complements()).none() &&
         (!elections_must_meet || (elect & elect.of_complements()).none());
}

/// Whether, for the old and for the new voters: quorums exist, every superset of a quorum is a
/// quorum, and `quorums_meet` holds.
template <class System>
constexpr bool is_safe(membership const& who, bool elections_must_meet) noexcept {
  if constexpr (std::same_as<System, majority>) {
    return true;
  } else {
    auto const elect = election_quorum<System>(who);
    auto const commit = commit_quorum<System>(who);
    auto const half_is_safe = [elections_must_meet](auto const& electing, auto const& committing) {
      auto const elections = quorum_table::of(electing);
      auto const commits = quorum_table::of(committing);
      if (elections.size() == 0) return true;  // there is no such half
      return !elections.none() && !commits.none() && elections.is_monotone() &&
             commits.is_monotone() && quorums_meet(elections, commits, elections_must_meet);
    };
    return half_is_safe(elect.old_half(), commit.old_half()) &&
           half_is_safe(elect.new_half(), commit.new_half());
  }
}
/// Whether `next` and all later configurations of its change are safe.
template <class System>
constexpr bool all_steps_are_safe(membership const& next, bool elections_must_meet) noexcept {
  for (std::optional<membership> step = next; step; step = step->following()) {
    if (!is_safe<System>(*step, elections_must_meet)) return false;
  }
  return true;
}

/// Of a system in which only the number of voters counts: whether its quorums meet in every group.
template <class System>
constexpr bool meets_in_all_groups(bool elections_must_meet) noexcept {
  for (std::size_t voters = 1; voters <= max_group_size; ++voters) {
    if (!quorums_meet(quorum_table::of(election_quorum<System>(voters)),
                      quorum_table::of(commit_quorum<System>(voters)), elections_must_meet)) {
      return false;
    }
  }
  return true;
}

// --- what a node keeps of them ---

/// The quorums that commit in the configuration in force. If only the number of voters counts,
/// they are made when asked for, which costs less than to keep them.
template <class System>
struct quorums_in_force {
  static void adopt(membership const&) noexcept {}
  /// Of a group that is not joint, and has no learners: the usual case, and a shorter way.
  static auto when_all_vote(std::size_t voters) noexcept { return commit_quorum<System>(voters); }
  static auto of(membership const& who) noexcept { return commit_quorum<System>(who); }

  static void add_hashes(message&) noexcept {}
  /// Whether its sender has a `quorum_rule`, while this node has none.
  static constexpr bool contradicts(message const& append) noexcept { return append.total != 0; }

  friend constexpr bool operator==(quorums_in_force, quorums_in_force) = default;
};

/// With a `quorum_rule` the quorums are computed once per configuration. A leader puts their hash
/// into each append (`add_hashes`), so that a follower with a different rule notices.
template <quorum_rule Rule>
class quorums_in_force<Rule> {
 public:
  void adopt(membership const& who) noexcept {
    commit_ = commit_quorum<Rule>(who);
    auto const elect = election_quorum<Rule>(who);
    fingerprint_visitor group;
    group("in force", who);
    members_hash_ = group.value() | 1;
    fingerprint_visitor tables;
    auto const add = [&](quorum_table const& half) {
      for (std::size_t w = 0; w < half.words(); ++w) tables("answers", half.word(w));
    };
    for (auto const& both : {elect, commit_}) add(both.old_half()), add(both.new_half());
    quorums_hash_ = tables.value();
  }
  /// If all members vote, their number does not matter.
  quorum_table const& when_all_vote(std::size_t) const noexcept { return commit_.new_half(); }
  auto const& of(membership const&) const noexcept { return commit_; }

  void add_hashes(message& append) const noexcept {
    append.number = members_hash_;
    append.total = quorums_hash_;
  }
  /// Whether its sender, in the same configuration, has other quorums, or no rule at all.
  bool contradicts(message const& append) const noexcept {
    return append.number == 0 || (append.number == members_hash_ && append.total != quorums_hash_);
  }

  friend bool operator==(quorums_in_force const&, quorums_in_force const&) = default;

 private:
  joint<quorum_table, quorum_table> commit_;
  std::uint64_t members_hash_ = 0;  // never 0 once there is a configuration
  std::uint64_t quorums_hash_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::raft
