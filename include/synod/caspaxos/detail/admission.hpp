// SPDX-License-Identifier: BSL-1.0
// When a node may take part in a register: at its start, and as a successor.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/caspaxos/record.hpp"
#include "synod/paxos/proposer.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr error register_store_is_empty{
    errc::bad_recovered,
    "caspaxos: the store is empty, and this node may have lost acknowledged changes with it. Start "
    "it under a new ID with `joins`; for a new register, call `bootstrap` once in place of "
    "`start`"};
inline constexpr error register_member_lost_its_store{
    errc::bad_recovered,
    "caspaxos: this node is a member, but its store is empty, so it may have lost acknowledged "
    "changes. Start it under a new ID, and call `change_members`"};

/// `o` is a `caspaxos::options`.
template <class Value>
constexpr error check_register_start(auto const& o, caspaxos::record<Value> const& held) noexcept {
  if (!o.who.all_vote())
    return {errc::bad_option, "caspaxos: there must be at least one node, and all must be voters"};
  if (!o.joins && o.who.find(o.self) == nullptr)
    return {errc::bad_option, "caspaxos: self is not a member"};
  if (o.timeout.ns == 0 || o.backoff.ns == 0)
    return {errc::bad_option, "caspaxos: the timeout and the backoff must be positive"};
  if (o.joins && held.implies_founders())
    return {errc::bad_recovered, "caspaxos: a joining node has the record of an initial member"};
  return {};
}

/// An epoch that has ended cannot be resumed, so it ends only for successors that are there. Every
/// newcomer must have stored a promise: then a member's store is never empty, unless it was lost.
template <class Quorum>
bool have_successors_answered(membership const& current, membership const& successors,
                              voter_set const& heard) noexcept {
  std::size_t const count = successors.members.size();
  if (count == 0) return true;
  for (std::size_t place = 0; place < count; ++place) {
    bool const is_new = current.find(successors.members[place].node) == nullptr;
    if (is_new && !heard.contains(place)) return false;
  }
  return election_quorum<Quorum>(count).is_quorum(heard.within(count)) &&
         commit_quorum<Quorum>(count).is_quorum(heard.within(count));
}

}  // namespace synod::inline SYNOD_ABI::detail
