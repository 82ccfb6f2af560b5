// SPDX-License-Identifier: BSL-1.0
// Who keeps a CASPaxos register, and how its value passes from one set of acceptors to the next.
//
// Each epoch has its acceptors, and is a CASPaxos of its own. It ends with a value that names the
// next acceptors. Nobody changes such a value, so only one is ever chosen, and the next epoch
// begins with it. A node enters an epoch only together with a value of that epoch, and refuses
// earlier ones from then on. docs/internals.md explains why it does not take the paper's steps.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"
#include "synod/paxos/proposal.hpp"

namespace synod::inline SYNOD_ABI::caspaxos {

using paxos::proposal_number;

inline constexpr std::uint64_t max_epoch = (std::uint64_t{1} << 63) - 1;

/// The acceptors of one epoch.
struct configuration {
  std::uint64_t age = 0;    ///< see `options::age`
  std::uint64_t epoch = 0;  ///< 1: the founders'. 0: a newcomer's, and `who` is whom it asks
  membership who{};
  bool is_erased = false;  ///< the tombstone: no value, and no epoch after this one

  friend constexpr bool operator==(configuration const&, configuration const&) = default;
};

/// What acceptors accept: the value, and whose changes it has. Without the latter a node whose
/// proposal met a conflict could not know whether to change the value again (Rystsov's paper leaves
/// that to the value itself).
template <std::regular Value>
struct versioned {
  Value value{};
  /// By place in the membership: the proposal in which a node last changed the value.
  std::array<proposal_number, max_group_size> changed_in{};
  /// In the last value of an epoch: the acceptors of the next one. Nobody: it is erased.
  std::optional<membership> successors{};

  friend constexpr bool operator==(versioned const&, versioned const&) = default;
};

/// Whether an epoch can end with these: all vote, or there is nobody.
constexpr bool are_successors(membership const& who) noexcept {
  return who.members.empty() || who.all_vote();
}

/// The configuration that follows `ended`. A tombstone is kept by those who had the value.
constexpr configuration next_configuration(configuration const& ended,
                                           membership const& successors) noexcept {
  bool const erases = successors.members.empty();
  return {ended.age, ended.epoch + 1, erases ? ended.who : successors, erases};
}

/// The value with which the next epoch begins; `last` has successors. Quadratic in the nodes.
template <class Value>
constexpr versioned<Value> first_value(configuration const& ended,
                                       versioned<Value> const& last) noexcept {
  auto const& successors = last.successors->members;
  if (successors.empty()) return {};
  versioned<Value> first{last.value};
  for (std::size_t place = 0; place < successors.size(); ++place) {
    std::size_t const before = ended.who.place_of(successors[place].node);
    if (before < ended.who.members.size()) first.changed_in[place] = last.changed_in[before];
  }
  return first;
}

}  // namespace synod::inline SYNOD_ABI::caspaxos
