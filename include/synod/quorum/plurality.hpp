// SPDX-License-Identifier: BSL-1.0
// Counting votes for one of several candidates.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <type_traits>

#include "synod/base/result.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

/// What becomes of candidates with the same number of votes when all have voted.
enum class tie_rule : std::uint8_t {
  elect_nobody,
  elect_first,  ///< the one with the lowest number
};

enum class plurality_state : std::uint8_t {
  open,     ///< the votes still out may decide it
  elected,  ///< nothing still out can change who it is
  tied,     ///< all have voted, and nobody is elected
};

/// How an election stands.
struct plurality_result {
  plurality_state state = plurality_state::open;
  std::size_t candidate = 0;  ///< who is elected; meaningless in the other states

  friend constexpr bool operator==(plurality_result const&, plurality_result const&) = default;
};

/// The votes of up to `Voters` voters on up to `Candidates` candidates, and who is elected as soon
/// as the leader cannot be overtaken (or, with `elect_nobody`, caught up with) by the votes still
/// out. Nobody needs a majority: the most votes win, `votes(c)` is the sum of those who voted for
/// c. Candidates and voters are numbers from 0.
///
/// The first vote of a voter counts, an abstention is one; repeated votes, changes of mind,
/// strangers' votes and votes for who is no candidate change nothing. All abstained: tied, or the
/// first candidate. No allocation; a vote takes constant time.
template <std::size_t Candidates = 8, std::size_t Voters = 64>
class plurality {
  static_assert(Candidates > 0, "plurality<Candidates, Voters>: Candidates must be at least 1");
  static_assert(Voters > 0 && Voters <= max_members,
                "plurality<Candidates, Voters>: Voters must be from 1 to 65535; a value_tally "
                "takes any number");

 public:
  /// In place of a candidate: a vote for nobody.
  static constexpr std::size_t abstain = ~std::size_t{0};

  /// Of no voters on no candidates: tied.
  constexpr plurality() = default;

  /// Voters of one vote each. Errors: `empty` (no candidates, or no voters), `too_large` (more than
  /// there is room for; place: how many).
  static constexpr result<plurality> make(std::size_t candidates, std::size_t voters,
                                          tie_rule rule = tie_rule::elect_nobody) noexcept {
    if (error const wrong = check(candidates, voters); wrong.code != errc::ok) return wrong;
    plurality made;
    for (std::size_t voter = 0; voter < voters; ++voter) made.weights_[voter] = 1;
    made.out_ = voters;
    made.candidates_ = candidates;
    made.rule_ = rule;
    return made;
  }
  /// Voters of any number of votes each. Errors: the same; `empty` (all weights are zero),
  /// `too_large` (the sum of all votes leaves 64 bits; place: the voter that does it).
  static constexpr result<plurality> make(std::size_t candidates,
                                          std::span<std::uint64_t const> weights,
                                          tie_rule rule = tie_rule::elect_nobody) noexcept {
    if (error const wrong = check(candidates, weights.size()); wrong.code != errc::ok) return wrong;
    plurality made;
    for (std::size_t voter = 0; voter < weights.size(); ++voter) {
      if (weights[voter] > ~made.out_) {
        return error{errc::too_large, "plurality: the sum of all votes overflows", voter};
      }
      made.weights_[voter] = weights[voter];
      made.out_ += weights[voter];
    }
    if (made.out_ == 0) return error{errc::empty, "plurality: all weights are zero", 0};
    made.candidates_ = candidates;
    made.rule_ = rule;
    return made;
  }
  /// Everybody has voted, voter i for `papers[i]`: `of(3, {0, 2, 2, plurality<>::abstain})`.
  /// Errors: those of `make`; `unknown` (a vote for who is no candidate; place: whose).
  static constexpr result<plurality> of(std::size_t candidates, std::span<std::size_t const> papers,
                                        tie_rule rule = tie_rule::elect_nobody) noexcept {
    auto made = make(candidates, papers.size(), rule);
    if (!made) return made;
    for (std::size_t voter = 0; voter < papers.size(); ++voter) {
      if (papers[voter] != abstain && papers[voter] >= candidates) {
        return error{errc::unknown, "plurality: a vote for an unknown candidate", voter};
      }
      made->vote(voter, papers[voter]);
    }
    return made;
  }
  static constexpr result<plurality> of(std::size_t candidates,
                                        std::initializer_list<std::size_t> papers,
                                        tie_rule rule = tie_rule::elect_nobody) noexcept {
    return of(candidates, std::span<std::size_t const>{papers}, rule);
  }

  /// Records the vote of a voter and judges.
  constexpr plurality_result vote(std::size_t voter, std::size_t candidate) noexcept {
    if (voter < Voters && (candidate < candidates_ || candidate == abstain)) {
      // Who has voted has no votes left; a stranger never had any.
      std::uint64_t const weight = weights_[voter];
      if (candidate != abstain) add(candidate, weight);
      out_ -= weight;
      weights_[voter] = 0;
    }
    return now();
  }

  template <class Voter, class Candidate>
    requires std::is_same_v<Voter, bool> || std::is_same_v<Candidate, bool>
  plurality_result vote(Voter, Candidate) = delete;  // takes numbers; a tally takes a bool

  constexpr plurality_result now() const noexcept {
    bool const first_wins = rule_ == tie_rule::elect_first && candidates_ > 0;
    if (second_ < candidates_) {
      // As many as it can still get; where equal is not enough for it, one more is needed.
      std::uint64_t const at_most = votes_[second_] + out_;
      bool const loses_ties = first_wins && leader_ < second_;
      if (at_most > votes_[leader_] || (at_most == votes_[leader_] && !loses_ties)) {
        return {out_ == 0 ? plurality_state::tied : plurality_state::open, 0};
      }
    }
    // The only candidate of all is elected by one vote.
    if (candidates_ == 0 || (!first_wins && votes_[leader_] == 0)) {
      return {out_ == 0 ? plurality_state::tied : plurality_state::open, 0};
    }
    return {plurality_state::elected, leader_};
  }

  constexpr std::size_t candidates() const noexcept { return candidates_; }
  /// Of a candidate.
  constexpr std::uint64_t votes(std::size_t candidate) const noexcept { return votes_[candidate]; }
  /// Of all who have not voted.
  constexpr std::uint64_t votes_out() const noexcept { return out_; }

  friend constexpr bool operator==(plurality const&, plurality const&) = default;

 private:
  constexpr void add(std::size_t candidate, std::uint64_t weight) noexcept {
    votes_[candidate] += weight;
    auto const passes = [&](std::size_t other) {
      return votes_[candidate] > votes_[other] ||
             (votes_[candidate] == votes_[other] && candidate < other);
    };
    if (passes(leader_)) {
      second_ = leader_;
      leader_ = candidate;
    } else if (candidate != leader_ && passes(second_)) {
      second_ = candidate;
    }
  }

  // `ok`, or what is wrong.
  static constexpr error check(std::size_t candidates, std::size_t voters) noexcept {
    if (candidates == 0) return {errc::empty, "plurality: no candidates", 0};
    if (voters == 0) return {errc::empty, "plurality: no voters", 0};
    if (candidates > Candidates) {
      return {errc::too_large, "plurality: more candidates than the capacity; raise Candidates",
              candidates};
    }
    if (voters > Voters) {
      return {errc::too_large, "plurality: more voters than the capacity; raise Voters", voters};
    }
    return {};
  }

  std::array<std::uint64_t, Candidates> votes_{};
  std::array<std::uint64_t, Voters> weights_{};  // of those who have not voted
  std::uint64_t out_ = 0;
  std::size_t candidates_ = 0;
  // The two with the most votes; of equals, those with the lowest numbers.
  std::size_t leader_ = 0;
  std::size_t second_ = 1;
  tie_rule rule_ = tie_rule::elect_nobody;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
