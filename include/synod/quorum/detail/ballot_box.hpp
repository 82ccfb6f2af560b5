// SPDX-License-Identifier: BSL-1.0
// The counting behind every allocating tally. Voters and candidates are numbers here.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/quorum/detail/counting_rule.hpp"
#include "synod/quorum/tally.hpp"

namespace synod::inline SYNOD_ABI {

/// What became of a vote. Only a counted one changes weights or the verdict.
enum class vote_status : std::uint8_t {
  counted,       ///< the voter's first vote
  duplicate,     ///< the same as its first vote
  conflicting,   ///< differs from its first vote, which stands
  not_a_member,  ///< no voter has this key
};

constexpr char const* name_of(vote_status status) noexcept {
  constexpr char const* names[] = {"counted", "duplicate", "conflicting", "not_a_member"};
  return names[static_cast<int>(status)];
}

namespace detail {

/// Records each voter's choice: a candidate, or nobody. The first candidate with a quorum wins. The
/// ballot is lost once no candidate, even a new one, could reach a quorum with all pending voters.
class ballot_box {
 public:
  /// Choices other than candidates.
  static constexpr std::uint32_t not_voted = 0x7fff'ffff;
  static constexpr std::uint32_t nobody = not_voted - 1;

  /// The rule must outlive the box.
  explicit ballot_box(counting_rule const& rule)
      : rule_(&rule), papers_(rule.voters.size()), pending_bits_(rule.all_bits.size()) {
    reset();
  }

  /// Forgets all votes. The candidates remain.
  void reset() noexcept {
    std::fill(papers_.begin(), papers_.end(), not_voted);
    std::fill(candidates_.begin(), candidates_.end(), vote_weight{});
    std::fill(candidate_bits_.begin(), candidate_bits_.end(), 0);
    std::copy(rule_->all_bits.begin(), rule_->all_bits.end(), pending_bits_.begin());
    pending_ = rule_->total;
    abstained_weight_ = 0;
    first_viable_ = 0;
    verdict_ = verdict::pending;
  }

  /// Makes the numbers below `count` candidates.
  void admit_candidates(std::size_t count) {
    if (count <= candidates_.size()) return;
    candidate_bits_.resize(count * pending_bits_.size());
    candidates_.resize(count);
  }

  /// Counts the voter's first choice, and compares a later one with it.
  vote_status cast(std::uint32_t voter, std::uint32_t choice) noexcept {
    if (choice_of(voter) == choice) return vote_status::duplicate;
    if (choice_of(voter) != not_voted) {
      papers_[voter] |= conflict_flag;
      return vote_status::conflicting;
    }
    papers_[voter] = choice;
    move_weight(voter, choice);
    if (verdict_ == verdict::pending) decide(choice);
    return vote_status::counted;
  }

  [[nodiscard]] verdict now() const noexcept { return verdict_; }
  /// The winning candidate, once the verdict is `won`.
  [[nodiscard]] std::uint32_t winner() const noexcept { return winner_; }
  [[nodiscard]] std::uint32_t choice_of(std::uint32_t voter) const noexcept {
    return papers_[voter] & ~conflict_flag;
  }
  [[nodiscard]] bool has_conflict(std::uint32_t voter) const noexcept {
    return (papers_[voter] & conflict_flag) != 0;
  }
  /// The weight of the voters with this choice, which may be `nobody` or `not_voted`.
  [[nodiscard]] std::uint64_t weight_of(std::uint32_t choice) const noexcept {
    if (choice == not_voted) return pending_.weight;
    return choice == nobody ? abstained_weight_ : candidates_[choice].weight;
  }

 private:
  static constexpr std::uint32_t conflict_flag = 0x8000'0000;

  void move_weight(std::uint32_t voter, std::uint32_t choice) noexcept {
    vote_weight const moved = rule_->voters[voter];
    pending_.weight -= moved.weight;
    pending_.votes -= moved.votes;
    if (choice == nobody) {
      abstained_weight_ += moved.weight;
    } else {
      candidates_[choice].weight += moved.weight;
      candidates_[choice].votes += moved.votes;
    }
    if (rule_->is_by_sum()) return;
    std::size_t const slot = rule_->slots[voter];
    std::uint64_t const bit = std::uint64_t{1} << (slot % 64);
    pending_bits_[slot / 64] &= ~bit;
    if (choice != nobody) candidate_bits_[(choice * pending_bits_.size()) + (slot / 64)] |= bit;
  }

  // A candidate that cannot win any more never can again, so each is ruled out only once. A vote
  // therefore takes at most three quorum checks on average, however many candidates there are;
  // one if it is for the first viable candidate, for one that is ruled out, or for nobody.
  void decide(std::uint32_t choice) noexcept {
    bool const may_win = choice != nobody && choice >= first_viable_;
    if (may_win && rule_->accepts(candidates_[choice].votes, {bits_of(choice), {}})) {
      winner_ = choice;
      verdict_ = verdict::won;
      return;
    }
    if (choice == first_viable_) return;  // its supporters and the pending voters are the same set
    for (; first_viable_ < candidates_.size(); ++first_viable_) {
      std::uint64_t const at_most = candidates_[first_viable_].votes + pending_.votes;
      if (rule_->accepts(at_most, {bits_of(first_viable_), pending_bits_})) return;
    }
    if (!rule_->accepts(pending_.votes, {pending_bits_, {}})) verdict_ = verdict::lost;
  }

  [[nodiscard]] std::span<std::uint64_t const> bits_of(std::size_t candidate) const noexcept {
    return {candidate_bits_.data() + (candidate * pending_bits_.size()), pending_bits_.size()};
  }

  counting_rule const* rule_;
  std::vector<std::uint32_t> papers_;  // by voter: its choice, and perhaps `conflict_flag`
  std::vector<vote_weight> candidates_;
  // Sets of slots, empty if sums decide. The candidates' sets are concatenated.
  std::vector<std::uint64_t> pending_bits_;
  std::vector<std::uint64_t> candidate_bits_;
  vote_weight pending_;
  std::uint64_t abstained_weight_ = 0;
  std::size_t first_viable_ = 0;
  std::uint32_t winner_ = nobody;
  verdict verdict_ = verdict::pending;
};

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
