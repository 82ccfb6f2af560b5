// SPDX-License-Identifier: BSL-1.0
// Counting votes by slot.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <source_location>
#include <type_traits>

#include "synod/quorum/majority.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

enum class verdict : std::uint8_t {
  pending,  ///< more votes may still decide it either way
  won,      ///< those who said yes are a quorum
  lost,     ///< not even all the others together with them would be one
};

namespace detail {

// How many said yes and no, kept where only the number counts, so that judging counts no bits. In
// one word: the compiler would keep two in a vector register.
struct vote_counts {
  std::uint32_t both = 0;

  constexpr std::size_t yes() const noexcept { return both & 0xffff; }
  constexpr std::size_t no() const noexcept { return both >> 16; }
  constexpr void add(bool news, bool vote) noexcept {
    both += static_cast<std::uint32_t>(news) << 16 * !vote;
  }
};

// The verdict for any other system. A yes can only win a ballot and a no can only lose it, so a
// vote takes one question, and none after the decision.
template <class System, class Set>
class running_verdict {
 public:
  constexpr verdict now(System const& system) const noexcept {
    if (has_begun_) return verdict_;
    if (system.is_quorum(Set{})) return verdict::won;
    return system.is_quorum(Set::first(system.size())) ? verdict::pending : verdict::lost;
  }

  // A member's first vote, which the sets already hold.
  constexpr void add(System const& system, std::size_t slot, bool yes, Set const& said_yes,
                     Set const& heard) noexcept {
    constexpr bool has_sums = !std::is_empty_v<running_sums<System>>;
    if (!has_begun_) {
      verdict_ = now(system);
      has_begun_ = true;
      if constexpr (has_sums) {
        for (std::size_t i = 0; i < system.size(); ++i) sums_[0].change(system, i, true);
      }
    }
    if (verdict_ != verdict::pending) return;
    bool is_quorum = false;
    if constexpr (has_sums) {
      is_quorum = sums_[yes].change(system, slot, yes);
    } else if (yes) {
      is_quorum = system.is_quorum(said_yes);
    } else {
      Set const no = heard.without(said_yes);
      is_quorum = system.is_quorum(no.complement(system.size()));
    }
    if (is_quorum == yes) verdict_ = yes ? verdict::won : verdict::lost;
  }

 private:
  running_sums<System> sums_[2]{};  // of those who have not said no, and of those who said yes
  verdict verdict_ = verdict::pending;
  bool has_begun_ = false;
};

// A number or a pointer: `vote(1, "no")` would be a yes.
template <class Yes>
concept converts_to_vote = std::is_scalar_v<Yes> && !std::is_same_v<Yes, bool>;

}  // namespace detail

/// The votes on one question, and its verdict as soon as it is decided, for any monotone system.
///
/// The first vote of a voter counts; a repeated vote, a change of mind and a stranger's vote (a
/// slot the system does not have) change nothing. A verdict, once won or lost, stays, whatever is
/// voted after it: `won` needs more yes votes to undo than exist, because systems are monotone. A
/// tally belongs to one ballot and one configuration; for the next, make a new one. Learners are
/// no members of a system, and so strangers here.
///
/// Holds two sets, the system and its sums; no allocation. Up to 64 members by default; for n of
/// them `tally<System, voter_set_for<n>>`, 16 bytes for every 64. A vote takes amortized constant
/// time for counts, weights and hierarchies; any other system is asked once or twice a vote.
template <class System, class Set = voter_set>
  requires quorum_system<System, Set>
class tally {
  static_assert(sizeof(detail::system_report<System>) != 0);
  static_assert(detail::static_size<System> <= Set::max_slots,
                "tally: more members than its set has room for; use a voter_set_for<N> as its Set");

 public:
  /// Of a default system; with a majority, of no voters: lost.
  constexpr tally() = default;
  /// The set must have room for all members.
  constexpr explicit tally(System const& system,
                           std::source_location by = std::source_location::current()) noexcept
      : system_(system) {
    SYNOD_EXPECTS_OF(
        by, system.size() <= Set::max_slots,
        "tally: more members than its set has room for; use a voter_set_for<N> as its Set");
  }

  /// Of the majority of so many voters.
  constexpr explicit tally(std::integral auto voters,
                           std::source_location by = std::source_location::current()) noexcept
    requires std::same_as<System, majority>
      : tally(majority{static_cast<std::size_t>(voters), by}, by) {}

  /// Records the vote of the member at `slot` and judges.
  constexpr verdict vote(std::size_t slot, bool yes) noexcept {
    // Without a branch, since nothing here can be predicted; and so that the next vote waits for
    // one instruction of this one.
    bool const member = slot < system_.size();
    std::size_t const word = Set::max_slots == 64 || !member ? 0 : slot / 64;
    std::uint64_t const bit = std::uint64_t{member} << slot % 64;
    std::uint64_t const news = bit & ~heard_.word(word);
    heard_.insert_in_word(word, bit);
    yes_.insert_in_word(word, news & -std::uint64_t{yes});
    if constexpr (counting_system<System>) {
      counts_.add(news != 0, yes);
    } else if constexpr (keeps_verdict) {
      if (news != 0) counts_.add(system_, slot, yes, yes_, heard_);
    }
    return now();
  }

  template <class Slot, class Yes>
    requires std::same_as<Slot, bool> || detail::converts_to_vote<Yes>
  verdict vote(Slot, Yes) = delete;  // write vote(slot, true) or vote(slot, false)

  constexpr verdict now() const noexcept {
    if constexpr (counting_system<System>) {
      std::size_t const needed = system_.votes_needed();
      bool const won = counts_.yes() >= needed;
      bool const lost = system_.size() < needed + counts_.no();
      return static_cast<verdict>(int{won} | int{lost && !won} << 1);  // again no branch
    } else if constexpr (keeps_verdict) {
      return counts_.now(system_);
    } else {
      if (system_.is_quorum(yes_)) return verdict::won;
      bool const can_win = system_.is_quorum(no().complement(system_.size()));
      return can_win ? verdict::pending : verdict::lost;
    }
  }

  constexpr Set const& yes() const& noexcept { return yes_; }
  constexpr Set yes() const&& noexcept { return yes_; }
  constexpr Set no() const noexcept { return heard_.without(yes_); }
  constexpr Set const& heard() const& noexcept { return heard_; }
  constexpr Set heard() const&& noexcept { return heard_; }
  constexpr System const& system() const& noexcept { return system_; }
  constexpr System system() const&& noexcept { return system_; }

  friend constexpr bool operator==(tally const& a, tally const& b) {
    return a.yes_ == b.yes_ && a.heard_ == b.heard_ && a.system_ == b.system_;
  }

 private:
  // A set of one word is judged quickly, and Raft's core has no room for more state.
  static constexpr bool keeps_verdict =
      Set::max_slots > 64 || !std::is_empty_v<detail::running_sums<System>>;
  struct nothing {};

  Set yes_;
  Set heard_;
  [[no_unique_address]] std::conditional_t<
      counting_system<System>, detail::vote_counts,
      std::conditional_t<keeps_verdict, detail::running_verdict<System, Set>, nothing>> counts_;
  System system_{};
};

// `System` is a parameter so that only a use of this guide checks the concept.
template <std::integral Voters, class System = majority>
tally(Voters) -> tally<System>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
