// SPDX-License-Identifier: BSL-1.0
// Election and commit quorums of a configuration. A joint configuration needs a quorum of each half
// (the old and the new voters), and each half has its own quorum system (Raft, section 6).
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/detail/quorum_rule.hpp"
#include "synod/quorum/detail/truth_table.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::raft {

using synod::commit_quorum;
using synod::election_quorum;

/// A quorum system as a truth table: for each set of voters, whether it is a quorum.
using quorum_table = basic_truth_table<max_group_size>;

/// Tables double with each voter. So quorums other than the majority allow 12 voters at most.
template <std::size_t N>
using table_for = basic_truth_table<(N < 12 ? N : 12)>;

template <class Table, std::size_t N>
constexpr bool fits_table(basic_membership<N> const& who) noexcept {
  auto const counts = who.counts();
  return counts.incoming <= Table::max_members && counts.outgoing <= Table::max_members;
}

// --- quorums that depend only on the number of voters ---

/// Returns the joint quorum system of the old and the new voters. `of(n)` builds the system for a
/// half with n voters.
template <class Half, std::size_t N = max_group_size>
constexpr joint<Half, Half> of_both(basic_membership<N> const& who,
                                    Half (*of)(std::size_t)) noexcept {
  auto const [outgoing, incoming, both] = who.counts();
  auto const made = joint<Half, Half>::make(of(outgoing), of(incoming), both);
  return made ? *made : joint<Half, Half>{};
}
template <class System, std::size_t N = max_group_size>
constexpr auto election_quorum(basic_membership<N> const& who) noexcept {
  return of_both(who, +[](std::size_t voters) { return election_quorum<System>(voters); });
}
template <class System, std::size_t N = max_group_size>
constexpr auto commit_quorum(basic_membership<N> const& who) noexcept {
  return of_both(who, +[](std::size_t voters) { return commit_quorum<System>(voters); });
}

// --- quorums that depend on the voters' ids ---

/// A view of `system` with permuted slots (voter indexes): slot i maps to its slot `rank[i]`.
template <class System, std::size_t N = max_group_size>
struct reordered {
  System const* system = nullptr;
  std::array<std::uint8_t, N> rank{};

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

/// Returns the quorums that `Rule` defines for `voters`, or no quorums if it fails. The rule sees
/// the voters sorted by id, so that they get the same system in a joint configuration, too.
template <quorum_rule Rule, bool Elects, std::size_t N = max_group_size>
constexpr table_for<N> table_by_rule(std::span<node_id const> voters) noexcept {
  table_for<N> const none{voters.size()};
  if (voters.empty()) return none;
  std::array<std::uint8_t, N> rank{};  // by slot
  std::array<node_id, N> ordered{};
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
    return system.size() == voters.size() ? table_for<N>::of(reordered<System, N>{&system, rank})
                                          : none;
  };
  if constexpr (!quorum_pair<std::remove_cvref_t<decltype(*given)>>) {
    return ask(*given);
  } else {
    // A pair calls its election quorums `reads`, and its commit quorums `writes`.
    return Elects ? ask(given->reads()) : ask(given->writes());
  }
}

template <quorum_rule Rule, bool Elects, std::size_t N = max_group_size>
constexpr joint<table_for<N>, table_for<N>> both_by_rule(basic_membership<N> const& who) noexcept {
  using both_halves = joint<table_for<N>, table_for<N>>;
  if (!fits_table<table_for<N>>(who)) return {};
  auto const [outgoing, incoming, both] = who.counts();
  auto const voters = who.voters();
  std::span<node_id const> const all{voters.data(), voters.size()};
  auto const made = both_halves::make(table_by_rule<Rule, Elects, N>(all.first(outgoing)),
                                      table_by_rule<Rule, Elects, N>(all.last(incoming)), both);
  return made ? *made : both_halves{};
}
template <quorum_rule Rule, std::size_t N = max_group_size>
constexpr auto election_quorum(basic_membership<N> const& who) noexcept {
  return both_by_rule<Rule, true>(who);
}
template <quorum_rule Rule, std::size_t N = max_group_size>
constexpr auto commit_quorum(basic_membership<N> const& who) noexcept {
  return both_by_rule<Rule, false>(who);
}

// --- safety conditions ---

/// Whether every election quorum intersects every commit quorum and, if `elections_must_meet`,
/// every other election quorum.
template <class Table = quorum_table>
constexpr bool quorums_meet(Table const& elect, Table const& commit,
                            bool elections_must_meet) noexcept {
  // `of_complements`: the sets that are disjoint from some quorum. None may win an election.
  return (elect & commit.of_complements()).none() &&
         (!elections_must_meet || (elect & elect.of_complements()).none());
}

/// Whether, for the old and for the new voters: quorums exist, every superset of a quorum is a
/// quorum, and `quorums_meet` holds.
template <class System, std::size_t N = max_group_size>
constexpr bool is_safe(basic_membership<N> const& who, bool elections_must_meet) noexcept {
  if constexpr (std::same_as<System, majority>) {
    return true;
  } else {
    if (!fits_table<table_for<N>>(who)) return false;
    auto const elect = election_quorum<System>(who);
    auto const commit = commit_quorum<System>(who);
    auto const half_is_safe = [elections_must_meet](auto const& electing, auto const& committing) {
      auto const elections = table_for<N>::of(electing);
      auto const commits = table_for<N>::of(committing);
      if (elections.size() == 0) return true;  // there is no such half
      return !elections.none() && !commits.none() && elections.is_monotone() &&
             commits.is_monotone() && quorums_meet(elections, commits, elections_must_meet);
    };
    return half_is_safe(elect.old_half(), commit.old_half()) &&
           half_is_safe(elect.new_half(), commit.new_half());
  }
}
/// Whether `next` and all later configurations of its change are safe.
template <class System, std::size_t N = max_group_size>
constexpr bool all_steps_are_safe(basic_membership<N> const& next,
                                  bool elections_must_meet) noexcept {
  for (std::optional<basic_membership<N>> step = next; step; step = step->following()) {
    if (!is_safe<System>(*step, elections_must_meet)) return false;
  }
  return true;
}

/// Whether `quorums_meet` holds for every group size. `System` depends only on the voter count.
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

// --- quorum state kept by a node ---

/// The commit quorums of the current configuration. If they depend only on the number of voters,
/// they are computed on demand, which is cheaper than storing them.
template <class System, std::size_t N = max_group_size>
struct quorums_in_force {
  static void adopt(basic_membership<N> const&) noexcept {}
  /// Fast path for the usual case: the configuration is not joint and has no learners.
  static auto when_all_vote(std::size_t voters) noexcept { return commit_quorum<System>(voters); }
  static auto of(basic_membership<N> const& who) noexcept { return commit_quorum<System>(who); }

  static void add_hashes(basic_message<N>&) noexcept {}
  /// Whether the sender of `append` has a `quorum_rule`, while this node has none.
  static constexpr bool contradicts(basic_message<N> const& append) noexcept {
    return append.total != 0;
  }

  friend constexpr bool operator==(quorums_in_force, quorums_in_force) = default;
};

/// With a `quorum_rule` the quorums are computed once per configuration. A leader puts their hash
/// into each append (`add_hashes`), so that a follower with a different rule notices.
template <quorum_rule Rule, std::size_t N>
class quorums_in_force<Rule, N> {
 public:
  void adopt(basic_membership<N> const& who) noexcept {
    commit_ = commit_quorum<Rule>(who);
    auto const elect = election_quorum<Rule>(who);
    fingerprint_visitor group;
    group("in force", who);
    members_hash_ = group.value() | 1;
    fingerprint_visitor tables;
    auto const add = [&](table_for<N> const& half) {
      for (std::size_t w = 0; w < half.words(); ++w) tables("answers", half.word(w));
    };
    for (auto const& both : {elect, commit_}) add(both.old_half()), add(both.new_half());
    quorums_hash_ = tables.value();
  }
  /// Returns the precomputed table; the voter count is not needed.
  table_for<N> const& when_all_vote(std::size_t) const noexcept { return commit_.new_half(); }
  auto const& of(basic_membership<N> const&) const noexcept { return commit_; }

  void add_hashes(basic_message<N>& append) const noexcept {
    append.number = members_hash_;
    append.total = quorums_hash_;
  }
  /// Whether the sender of `append` has no rule, or different quorums for the same configuration.
  bool contradicts(basic_message<N> const& append) const noexcept {
    return append.number == 0 || (append.number == members_hash_ && append.total != quorums_hash_);
  }

  friend bool operator==(quorums_in_force const&, quorums_in_force const&) = default;

 private:
  joint<table_for<N>, table_for<N>> commit_;
  std::uint64_t members_hash_ = 0;  // never 0 once there is a configuration
  std::uint64_t quorums_hash_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::raft
