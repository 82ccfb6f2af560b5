// SPDX-License-Identifier: BSL-1.0
// Verdicts, tallies, systems and sets for people, a short line each, on `std::ostream`
// or any other `text_stream`. Templates alone: they cost next to nothing until something is
// printed.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/error.hpp"
#include "synod/quorum/byzantine.hpp"
#include "synod/quorum/fast.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/quorum/grid.hpp"
#include "synod/quorum/hierarchy.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/named_tally.hpp"
#include "synod/quorum/plurality.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/quorum/threshold.hpp"
#include "synod/quorum/voter_set.hpp"
#include "synod/quorum/weighted.hpp"
#include "synod/quorum/witness.hpp"

namespace synod::inline SYNOD_ABI {

constexpr char const* name_of(verdict v) noexcept {
  return v == verdict::won ? "won" : v == verdict::lost ? "lost" : "pending";
}
constexpr char const* name_of(plurality_state r) noexcept {
  return r == plurality_state::elected ? "elected" : r == plurality_state::tied ? "tied" : "open";
}

template <text_stream Stream>
Stream& operator<<(Stream& out, verdict v) {
  return out << name_of(v), out;
}

/// `{0, 2, 5}`: its slots.
template <text_stream Stream, std::size_t Words>
Stream& operator<<(Stream& out, basic_voter_set<Words> const& set) {
  char const* before = "{";
  for (std::size_t slot = 0; slot < set.max_slots; ++slot) {
    if (!set.contains(slot)) continue;
    out << before << std::uint64_t{slot};
    before = ", ";
  }
  return out << (set.empty() ? "{}" : "}"), out;
}

/// `won: 3 yes, 1 no of 5`; `pending: 2 yes, 2 no of 5, not heard: {0}`
template <text_stream Stream, class System, class Set>
Stream& operator<<(Stream& out, tally<System, Set> const& votes) {
  out << votes.now() << ": " << std::uint64_t{votes.yes().size()} << " yes, ";
  std::size_t const voters = votes.system().size();
  out << std::uint64_t{votes.no().size()} << " no of " << std::uint64_t{voters};
  if (votes.now() == verdict::pending) out << ", not heard: " << votes.heard().complement(voters);
  return out;
}
template <text_stream Stream, class System, std::size_t Capacity, class Voter>
Stream& operator<<(Stream& out, named_tally<System, Capacity, Voter> const& votes) {
  return out << votes.by_slot(), out;
}

/// `elected: 2`, or `open`, or `tied`
template <text_stream Stream>
Stream& operator<<(Stream& out, plurality_result const& one) {
  out << name_of(one.state);
  if (one.state == plurality_state::elected) out << ": " << std::uint64_t{one.candidate};
  return out;
}
/// `elected: 2, by votes 1 0 2`; `open, by votes 1 0 1, 1 still out`
template <text_stream Stream, std::size_t Candidates, std::size_t Voters>
Stream& operator<<(Stream& out, plurality<Candidates, Voters> const& election) {
  out << election.now() << ", by votes";
  for (std::size_t c = 0; c < election.candidates(); ++c) out << " " << election.votes(c);
  if (election.votes_out() != 0) out << ", " << election.votes_out() << " still out";
  return out;
}

/// `majority of 5`
template <text_stream Stream>
Stream& operator<<(Stream& out, majority const& system) {
  return out << "majority of " << std::uint64_t{system.size()}, out;
}
/// `3 of 5`
template <text_stream Stream>
Stream& operator<<(Stream& out, threshold const& system) {
  out << std::uint64_t{system.votes_needed()} << " of " << std::uint64_t{system.size()};
  return out;
}
/// `3 of 5 votes: 2 1 1 1`
template <text_stream Stream, std::size_t Capacity>
Stream& operator<<(Stream& out, basic_weighted<Capacity> const& system) {
  out << system.votes_needed() << " of " << system.votes_in_all() << " votes:";
  for (std::size_t slot = 0; slot < system.size(); ++slot) out << " " << system.votes_of(slot);
  return out;
}
/// `reads 4 of 5, writes 2 of 5`
template <text_stream Stream>
Stream& operator<<(Stream& out, flexible const& pair) {
  return out << "reads " << pair.reads() << ", writes " << pair.writes(), out;
}
template <text_stream Stream, std::size_t Capacity>
Stream& operator<<(Stream& out, basic_weighted_pair<Capacity> const& pair) {
  return out << "reads " << pair.reads() << ", writes " << pair.writes(), out;
}
/// `classic 3 of 5, fast 4 of 5`
template <text_stream Stream>
Stream& operator<<(Stream& out, fast_quorums const& rounds) {
  return out << "classic " << rounds.classic() << ", fast " << rounds.fast(), out;
}
/// `a row and a column of 3 x 4`
template <text_stream Stream>
Stream& operator<<(Stream& out, grid const& system) {
  out << "a row and a column of " << std::uint64_t{system.rows()} << " x ";
  return out << std::uint64_t{system.columns()}, out;
}
/// `majorities in most of 3 groups of 9`
template <text_stream Stream, std::size_t Capacity>
Stream& operator<<(Stream& out, basic_hierarchy<Capacity> const& system) {
  out << "majorities in most of " << std::uint64_t{system.groups()} << " groups of ";
  return out << std::uint64_t{system.size()}, out;
}
/// `3 of 4, 1 may lie`
template <text_stream Stream, byzantine Kind>
Stream& operator<<(Stream& out, byzantine_system<Kind> const& system) {
  out << std::uint64_t{system.votes_needed()} << " of " << std::uint64_t{system.size()} << ", ";
  return out << std::uint64_t{system.liars()} << " may lie", out;
}
/// `majority of 3 and majority of 4, 4 members in all`
template <text_stream Stream, class Old, class New, class Set>
  requires requires(Stream& out, Old const& one, New const& other) { out << one, out << other; }
Stream& operator<<(Stream& out, joint<Old, New, Set> const& both) {
  out << both.old_half() << " and " << both.new_half() << ", ";
  return out << std::uint64_t{both.size()} << " members in all", out;
}
/// `majority of 3, stored by {0, 1}`
template <text_stream Stream, class System, class Set>
  requires requires(Stream& out, System const& plain) { out << plain; }
Stream& operator<<(Stream& out, witnessed<System, Set> const& system) {
  return out << system.plain() << ", stored by " << system.storing(), out;
}

}  // namespace synod::inline SYNOD_ABI
