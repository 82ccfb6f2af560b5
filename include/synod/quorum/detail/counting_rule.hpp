// SPDX-License-Identifier: BSL-1.0
// A threshold or any quorum system in one type, so that an electorate's type does not name it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/named_error.hpp"
#include "synod/quorum/system.hpp"
#include "synod/quorum/voter_set.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The two differ only if voters have weights and a quorum system decides.
struct vote_weight {
  std::uint64_t weight = 0;  ///< what tallies report
  std::uint64_t votes = 0;   ///< what counts toward `counting_rule::votes_needed`
};

/// The union of two sets of slots. Converts to whichever `voter_set` a system takes.
struct slot_union {
  std::span<std::uint64_t const> first;
  std::span<std::uint64_t const> second;  ///< as long as `first`, or empty
  std::size_t* capacity = nullptr;        ///< if set, receives the capacity of that `voter_set`

  template <std::size_t Words>
  operator basic_voter_set<Words>() const noexcept {
    if (capacity != nullptr) *capacity = basic_voter_set<Words>::max_slots;
    basic_voter_set<Words> set;
    for (std::size_t i = 0; i < std::min(Words, first.size()); ++i) {
      set.insert_in_word(i, first[i] | (second.empty() ? 0 : second[i]));
    }
    return set;
  }
};

inline constexpr std::size_t most_set_words = (max_members + 63) / 64;

template <class System>
concept takes_any_set =
    quorum_system<System> && quorum_system<System, basic_voter_set<most_set_words>>;

template <class System>
concept any_quorum_system = quorum_system<System> || quorum_system<System, slot_union>;

/// Calls `is_quorum` with the set that the system takes. If it takes any, uses a small one.
template <std::size_t Words = 1, class System>
bool is_quorum_of(System const& system, slot_union const& slots) noexcept {
  if constexpr (takes_any_set<System>) {
    constexpr std::size_t most = static_size<System> == 0 ? max_members : static_size<System>;
    if constexpr (64 * Words < most) {
      if (slots.first.size() > Words) return is_quorum_of<4 * Words>(system, slots);
    }
    basic_voter_set<Words> const set = slots;
    return system.is_quorum(set);
  } else if constexpr (quorum_system<System, slot_union>) {
    return system.is_quorum(slots);
  } else {
    voter_set const set = slots;
    return system.is_quorum(set);
  }
}

/// Decides by a sum of votes where that is enough, and otherwise by a copy of the system.
struct counting_rule {
  std::vector<vote_weight> voters;
  vote_weight total;
  std::uint64_t votes_needed = 0;
  /// Each voter's slot in the system; empty for a threshold.
  std::vector<std::uint32_t> slots;
  /// The set of all slots, and the system; empty if sums decide.
  std::vector<std::uint64_t> all_bits;
  std::function<bool(slot_union const&)> is_quorum;

  [[nodiscard]] bool is_by_sum() const noexcept { return all_bits.empty(); }
  /// Whether some voters are a quorum, given both their votes and their slots.
  [[nodiscard]] bool accepts(std::uint64_t votes, slot_union const& who) const noexcept {
    return is_by_sum() ? votes >= votes_needed : is_quorum(who);
  }

  /// Lets `system` decide. `voters` and `slots` must have its size.
  template <class System>
  named_error decide_by(System const& system) {
    if constexpr (counting_system<System> || weighing_system<System>) {
      total.votes = 0;
      for (std::size_t voter = 0; voter < voters.size(); ++voter) {
        voters[voter].votes = 1;
        if constexpr (weighing_system<System>) voters[voter].votes = system.votes_of(slots[voter]);
        total.votes += voters[voter].votes;
      }
      votes_needed = system.votes_needed();
    } else {
      for (std::size_t slot = 0; slot < voters.size(); slot += 64) {
        all_bits.push_back(low_bits(voters.size() - slot));
      }
      is_quorum = [system](slot_union const& who) { return is_quorum_of(system, who); };
      std::size_t capacity = 0;
      std::vector<std::uint64_t> const no_bits(all_bits.size());
      static_cast<void>(is_quorum({no_bits, {}, &capacity}));
      if (capacity < voters.size()) {
        return error{errc::too_large,
                     "electorate: the system has more members than its voter_set holds",
                     voters.size()};
      }
    }
    if (!accepts(total.votes, {all_bits, {}})) {
      return error{errc::bad_option, "electorate: even all voters are not a quorum of the system"};
    }
    return {};
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
