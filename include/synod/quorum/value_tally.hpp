// SPDX-License-Identifier: BSL-1.0
// The votes of an electorate on one ballot: for values, or yes and no.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <compare>
#include <concepts>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/text_stream.hpp"
#include "synod/base/named_error.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/detail/ballot_box.hpp"
#include "synod/quorum/detail/print.hpp"
#include "synod/quorum/detail/unique_list.hpp"
#include "synod/quorum/electorate.hpp"

#define SYNOD_STORE_THE_ELECTORATE \
  SYNOD_DELETED("store the electorate in a variable first, or use tally_of(voters, rule)")

namespace synod::inline SYNOD_ABI {

namespace detail {

/// What `value_tally` and `yes_no_tally` have in common.
template <class Electorate>
class tally_base {
 public:
  using key_type = typename Electorate::key_type;
  using synod_error_type = named_error;

  /// `won` once a quorum agrees, and `lost` once none can. Later votes do not change either.
  [[nodiscard]] verdict now() const noexcept { return box_.now(); }
  [[nodiscard]] Electorate voters() const noexcept { return voters_; }

  /// Those who have not voted.
  [[nodiscard]] voter_list<Electorate> pending() const { return who_chose(ballot_box::not_voted); }
  [[nodiscard]] std::uint64_t pending_weight() const noexcept {
    return box_.weight_of(ballot_box::not_voted);
  }
  /// Those who have cast a conflicting vote.
  [[nodiscard]] voter_list<Electorate> conflicting() const {
    return select([&](std::uint32_t voter) { return box_.has_conflict(voter); });
  }

 protected:
  static constexpr std::uint32_t stranger = Electorate::absent;

  explicit tally_base(Electorate const& voters) : voters_(voters), box_(voters.state_->rule) {}

  [[nodiscard]] ballot_box& box() noexcept { return box_; }
  [[nodiscard]] ballot_box const& box() const noexcept { return box_; }
  [[nodiscard]] std::uint32_t index_of(auto const& voter) const { return voters_.index_of(voter); }

  vote_status cast(auto const& voter, std::uint32_t choice) {
    std::uint32_t const index = index_of(voter);
    return index == stranger ? vote_status::not_a_member : box_.cast(index, choice);
  }
  [[nodiscard]] voter_list<Electorate> select(auto is_selected) const {
    voter_list<Electorate> list{voters_};
    for (std::uint32_t voter = 0; voter < voters_.size(); ++voter) {
      if (is_selected(voter)) list.indices_.push_back(voter);
    }
    return list;
  }
  [[nodiscard]] voter_list<Electorate> who_chose(std::uint32_t choice) const {
    return select([&](std::uint32_t voter) { return box_.choice_of(voter) == choice; });
  }

 private:
  Electorate voters_;  // keeps the rule of `box_` alive
  ballot_box box_;
};

}  // namespace detail

/// One ballot, in which each voter votes for a value. The first value with a quorum wins. Votes
/// after that are still recorded, so that late dissenters are listed too.
///
/// `Value` is any copyable type with `==`; each distinct one is stored once. A tally shares its
/// electorate, and adds 4 bytes for each voter. docs/quorums.md has the cost of a vote.
template <class Value, class Electorate>
class value_tally : public detail::tally_base<Electorate> {
  static_assert(std::equality_comparable<Value>, "value_tally: a value needs ==");
  static constexpr bool is_no_text_pointer = detail::compares_by_value<Value>;
  static_assert(is_no_text_pointer,
                "value_tally: pointers to text are compared by address; use std::string");
  using base = detail::tally_base<Electorate>;
  using box_type = detail::ballot_box;

 public:
  explicit value_tally(Electorate const& voters) : base(voters) {}
  explicit value_tally(Electorate const&&) SYNOD_STORE_THE_ELECTORATE;

  /// `voter` is a key or a voter. Only its first vote counts.
  template <class Given = typename base::key_type>
  vote_status vote(Given const& voter, Value const& value) {
    std::uint32_t const index = this->index_of(voter);
    if (index == base::stranger) return vote_status::not_a_member;
    std::uint32_t candidate = values_.find(value);
    // The value of a conflicting vote is not stored, so a faulty voter cannot fill the memory.
    if (candidate == values_.absent && this->box().choice_of(index) == box_type::not_voted) {
      candidate = values_.size();
      this->box().admit_candidates(candidate + 1);
      values_.add(value);
    }
    vote_status const status = this->box().cast(index, candidate);
    if (this->now() == verdict::won && !winner_) winner_.emplace(values_[this->box().winner()]);
    return status;
  }
  /// Records that the voter supports no value, for example because it failed. This is its vote.
  template <class Given = typename base::key_type>
  vote_status abstain(Given const& voter) {
    return this->cast(voter, box_type::nobody);
  }
  /// Forgets all votes, for the next ballot.
  void reset() noexcept {
    this->box().reset();
    values_.clear();
    winner_.reset();
  }

  [[nodiscard]] std::optional<Value> const& winner() const& noexcept { return winner_; }
  [[nodiscard]] std::optional<Value> winner() const&& { return winner_; }
  /// The value that counted for this voter, if any.
  template <class Given = typename base::key_type>
  [[nodiscard]] std::optional<Value> vote_of(Given const& voter) const {
    std::uint32_t const index = this->index_of(voter);
    if (index == base::stranger || !has_value(index)) return std::nullopt;
    return std::optional<Value>{std::in_place, values_[this->box().choice_of(index)]};
  }

  [[nodiscard]] std::uint64_t weight_for(Value const& value) const {
    std::uint32_t const candidate = values_.find(value);
    return candidate == values_.absent ? 0 : this->box().weight_of(candidate);
  }
  /// Each value with its weight, in the order of their first votes.
  [[nodiscard]] std::vector<std::pair<Value, std::uint64_t>> weights() const {
    std::vector<std::pair<Value, std::uint64_t>> all;
    all.reserve(values_.size());
    for (std::uint32_t candidate = 0; candidate < values_.size(); ++candidate) {
      all.emplace_back(values_[candidate], this->box().weight_of(candidate));
    }
    return all;
  }

  [[nodiscard]] voter_list<Electorate> supporters(Value const& value) const {
    return this->who_chose(values_.find(value));
  }
  /// Those who voted for another value than this one.
  [[nodiscard]] voter_list<Electorate> dissenters(Value const& value) const {
    return this->select([this, candidate = values_.find(value)](std::uint32_t voter) {
      return has_value(voter) && this->box().choice_of(voter) != candidate;
    });
  }
  /// Those who voted for another value than the winner; nobody while there is no winner.
  [[nodiscard]] voter_list<Electorate> dissenters() const {
    return this->select([this](std::uint32_t voter) {
      return winner_ && has_value(voter) && this->box().choice_of(voter) != this->box().winner();
    });
  }
  [[nodiscard]] voter_list<Electorate> abstainers() const {
    return this->who_chose(box_type::nobody);
  }

  /// `pending: 2 values, the heaviest with 5 of 10, 3 pending`
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, value_tally const& votes) {
    votes.print(out);
    return out;
  }

 private:
  [[nodiscard]] bool has_value(std::uint32_t voter) const noexcept {
    return this->box().choice_of(voter) < box_type::nobody;
  }
  void print(auto& out) const {
    std::uint64_t heaviest = 0;
    for (std::uint32_t candidate = 0; candidate < values_.size(); ++candidate) {
      heaviest = std::max(heaviest, this->box().weight_of(candidate));
    }
    out << name_of(this->now()) << ": " << std::uint64_t{values_.size()}
        << (values_.size() == 1 ? " value" : " values") << ", the heaviest with " << heaviest
        << " of " << this->voters().total_weight() << ", " << this->pending_weight() << " pending";
  }

  // Only a strong ordering may speed up the search: the `<` of a vector clock is partial.
  detail::unique_list<Value, std::three_way_comparable<Value, std::strong_ordering>> values_;
  std::optional<Value> winner_;
};

/// One ballot, in which each voter says yes or no. Only yes can win.
template <class Electorate>
class yes_no_tally : public detail::tally_base<Electorate> {
  using base = detail::tally_base<Electorate>;
  static constexpr std::uint32_t for_yes = 0;
  static constexpr std::uint32_t for_no = detail::ballot_box::nobody;

 public:
  explicit yes_no_tally(Electorate const& voters) : base(voters) {
    this->box().admit_candidates(1);
  }
  explicit yes_no_tally(Electorate const&&) SYNOD_STORE_THE_ELECTORATE;

  /// `voter` is a key or a voter. Only its first vote counts.
  template <class Given = typename base::key_type>
  vote_status vote(Given const& voter, bool yes) {
    return this->cast(voter, yes ? for_yes : for_no);
  }
  template <class Given = typename base::key_type, detail::converts_to_vote Yes>
  vote_status vote(Given const&, Yes) = delete;  // write vote(voter, true), or use tally_of<Value>
  /// Forgets all votes, for the next ballot.
  void reset() noexcept { this->box().reset(); }

  [[nodiscard]] std::uint64_t yes_weight() const noexcept { return this->box().weight_of(for_yes); }
  [[nodiscard]] std::uint64_t no_weight() const noexcept { return this->box().weight_of(for_no); }
  /// Those who said yes.
  [[nodiscard]] voter_list<Electorate> supporters() const { return this->who_chose(for_yes); }
  /// Those who said no.
  [[nodiscard]] voter_list<Electorate> dissenters() const { return this->who_chose(for_no); }

  /// `won: 3 yes, 1 no of 5`, in weights
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, yes_no_tally const& votes) {
    out << name_of(votes.now()) << ": " << votes.yes_weight() << " yes, " << votes.no_weight()
        << " no of " << votes.voters().total_weight();
    return out;
  }
};

namespace detail {

template <class Value, class Electorate>
using tally_type = std::conditional_t<std::is_void_v<Value>, yes_no_tally<Electorate>,
                                      value_tally<Value, Electorate>>;

/// Text is copied, so that a tally may outlive the ring that named its voters.
template <class T>
using owned_voter =
    std::conditional_t<std::same_as<T, std::string_view> || c_string<T>, std::string, T>;

/// The replicas of a typed ring: a range of nodes, on top of the range of their names.
template <class Range>
concept typed_replicas = requires(Range const& nodes) { nodes.unmapped().shortfall(); };

template <class Range>
auto electorate_of(Range&& voters, auto const& rule) {
  if constexpr (typed_replicas<Range>) {
    using name = owned_voter<listed_voter<decltype(voters.unmapped())>>;
    using voter = ring_voter<listed_voter<Range>, name>;
    std::vector<voter> all;
    all.reserve(voters.size());
    auto names = voters.unmapped().begin();
    for (auto const& node : voters) all.push_back({name(*names++), std::addressof(node)});
    return electorate<voter, &voter::name>::make(std::move(all), rule);
  } else {
    return electorate<owned_voter<listed_voter<Range>>>::make(std::forward<Range>(voters), rule);
  }
}

}  // namespace detail

/// A new `value_tally` for an electorate, or without a `Value` a `yes_no_tally`.
template <class Value = void, class Voter, auto Key, auto Weight>
auto tally_of(electorate<Voter, Key, Weight> const& voters) {
  return detail::tally_type<Value, electorate<Voter, Key, Weight>>{voters};
}
template <class Value = void, class Voter, auto Key, auto Weight>
detail::tally_type<Value, electorate<Voter, Key, Weight>> tally_of(
    electorate<Voter, Key, Weight> const&&) SYNOD_STORE_THE_ELECTORATE;

/// The same as a `result`, with a new electorate of these voters, such as `ring.replicas(key, 3)`.
/// The rule and the errors are those of `electorate::make`.
///
/// The nodes of a typed ring are not copied, so a ring that holds them must outlive the tally.
/// Identify one by its name, by the ring's object, or by a copy if nodes have `==`.
template <class Value = void, class Range, class Rule = weight_threshold>
  requires requires { typename detail::listed_voter<Range>; }
auto tally_of(Range&& voters, Rule const& rule = more_than(1, 2)) {
  auto const made = detail::electorate_of(std::forward<Range>(voters), rule);
  using votes = detail::tally_type<Value, typename decltype(made)::value_type>;
  return made ? result<votes>{votes{made.value()}} : result<votes>{made.error()};
}

}  // namespace synod::inline SYNOD_ABI

#undef SYNOD_STORE_THE_ELECTORATE

#include "synod/base/detail/restore_macros.inc"
