// SPDX-License-Identifier: BSL-1.0
// A group's members and changes to them, as values that can be stored in a log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <source_location>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/detail/print_membership.hpp"
#include "synod/quorum/joint.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/witness.hpp"

#define SYNOD_KEEP_MEMBERSHIP \
  SYNOD_DELETED("the result refers to a temporary: store the membership in a variable first")

namespace synod::inline SYNOD_ABI {

/// A node's role in a group. In a joint configuration a voter that stays is both `incoming` and
/// `outgoing`; in any other configuration all voters are only `incoming`.
struct group_member {
  node_id node;
  bool incoming = false;      ///< a voter; if joint, one of the new voters
  bool outgoing = false;      ///< if joint, one of the old voters
  bool learner = false;       ///< receives the log but does not vote
  bool learner_next = false;  ///< will be a learner once it has lost its vote
  bool witness = false;       ///< votes and stores no payload
  bool joining = false;       ///< a learner that is promoted once it has caught up
  bool retiring = false;      ///< a voter that loses its vote when `joining` members are promoted

  constexpr bool votes() const noexcept { return incoming || outgoing; }
  /// Returns the flags as bits, in declaration order from the lowest bit: for stored formats
  /// and fingerprints.
  constexpr std::uint64_t bits() const noexcept {
    std::uint64_t all = 0;
    for (bool const one : {retiring, joining, witness, learner_next, learner, outgoing, incoming}) {
      all = all * 2 + (one ? 1 : 0);
    }
    return all;
  }
  /// The inverse of `bits()`. Ignores unknown bits; compare with `bits()` to detect them.
  static constexpr group_member of(node_id node, std::uint64_t bits) noexcept {
    auto const is_set = [bits](int place) { return (bits >> place & 1) != 0; };
    return {node, is_set(0), is_set(1), is_set(2), is_set(3), is_set(4), is_set(5), is_set(6)};
  }
  friend constexpr bool operator==(group_member const&, group_member const&) = default;
};

/// A node's requested role.
enum class role_change : std::uint8_t {
  voter,
  learner,
  witness,  ///< a voter that stores no payload
  removed,
  updated,  ///< keeps the role; for changes to the embedding program's data about a node
};

/// One change. Changes are idempotent; a change that names node 0 is ignored.
struct membership_change {
  node_id node;
  role_change role = role_change::voter;

  friend constexpr bool operator==(membership_change, membership_change) = default;
};

/// A configuration of up to `Capacity` nodes, sorted by id. It changes either in a single step, in
/// which at most one voter changes, so that the old and new majorities intersect; or through a
/// joint configuration, which needs a majority of each half: the old and the new voters (Raft
/// dissertation, sections 4.1 and 4.3). The caller must ensure that there is at most one
/// uncommitted configuration at a time and that a joint one is committed before it is left.
///
/// A demoted voter becomes a learner only when the joint configuration is left. A witness stays a
/// witness until it is removed and returns under a new id: its log has entries without
/// payload, which no other member may have. 16 bytes a node; nothing allocates.
template <std::size_t Capacity>
struct basic_membership {
  static_assert(Capacity <= voter_set::max_slots, "membership: at most 64 nodes");

  fixed_vector<group_member, Capacity> members;
  bool auto_leave = false;  ///< if joint: whether to leave automatically; only recorded here

  /// An initial configuration. Errors: `empty` (no voters), `too_large`, `unknown` (node 0) and
  /// `duplicate`; the error's place is the index in the list.
  static constexpr result<basic_membership> make(std::span<node_id const> voters) noexcept {
    basic_membership made;
    for (std::size_t i = 0; i < voters.size(); ++i) {
      if (voters[i] == node_id{})
        return error{errc::unknown, "membership: node ID 0 is invalid", i};
      if (made.find(voters[i]) != nullptr) {
        return error{errc::duplicate, "membership: a voter is named twice", i};
      }
      group_member* const one = made.insert(voters[i]);
      if (one == nullptr) return full(i);
      one->incoming = true;
    }
    if (made.members.empty()) return error{errc::empty, "membership: no voters", 0};
    return made;
  }

  /// Adds a voter to a configuration that is not in use yet. The node must not be a member already.
  constexpr void add_voter(node_id node,
                           std::source_location by = std::source_location::current()) noexcept {
    SYNOD_EXPECTS_OF(by, node != node_id{}, "membership: node ID 0 is invalid");
    SYNOD_EXPECTS_OF(by, find(node) == nullptr, "membership: a voter is named twice");
    group_member* const one = insert(node);
    SYNOD_EXPECTS_OF(by, one != nullptr, "membership: more nodes than the capacity");
    one->incoming = true;
  }

  /// The configuration after a single step. Errors: `bad_input` (the group is joint, place 0; more
  /// than one voter would change, place: how many; nobody would vote, or only witnesses, place 0; a
  /// witness would become something else, or a voter a witness, place: the number of the change),
  /// `too_large` (more nodes than Capacity; place: the number of the change).
  constexpr result<basic_membership> changed(
      std::span<membership_change const> changes) const noexcept {
    if (is_joint()) {
      return error{errc::bad_input, "membership: a single step in a joint configuration", 0};
    }
    basic_membership next = *this;
    if (error const wrong = next.apply(changes, *this); wrong.code != errc::ok) return wrong;
    std::size_t const moved = voters_moved(next);
    if (moved > 1) {
      return error{errc::bad_input, "membership: more than one voter changes in a single step",
                   moved};
    }
    return next;
  }

  /// Returns the joint configuration between this one and the result of the changes. Errors: those
  /// of `changed`, except that several voters may change; `bad_input` if there are no voters yet.
  constexpr result<basic_membership> entered(std::span<membership_change const> changes,
                                             bool leave_unasked) const noexcept {
    if (is_joint()) return error{errc::bad_input, "membership: joint already", 0};
    basic_membership next = *this;
    bool anybody = false;
    for (group_member& one : next.members) {
      one.outgoing = one.incoming;
      anybody |= one.incoming;
    }
    if (!anybody) {
      return error{errc::bad_input,
                   "membership: a configuration without voters cannot become joint", 0};
    }
    next.auto_leave = leave_unasked;
    if (error const wrong = next.apply(changes, *this); wrong.code != errc::ok) return wrong;
    return next;
  }

  /// The configuration that a joint one leads to. Errors: `bad_input` (it is not joint).
  constexpr result<basic_membership> left() const noexcept {
    if (!is_joint()) return error{errc::bad_input, "membership: not joint", 0};
    basic_membership next;
    for (group_member one : members) {
      if (!one.incoming && !one.learner && !one.learner_next) continue;
      one.learner |= one.learner_next;
      one.learner_next = false;
      one.outgoing = false;
      next.members.push_back(one);
    }
    return next;
  }

  /// Returns the first configuration of a multi-step change; `following` returns the later ones. A
  /// new voter is first a `joining` learner, until it has caught up. A voter to be removed or
  /// demoted keeps its vote until then, and for good if all joining members are removed before
  /// their promotion. Without joining members the result is joint or, if no voter changes, already
  /// final. Errors: those of `entered`; `bad_input` if a witness is added (use `entered` for that).
  constexpr result<basic_membership> toward(
      std::span<membership_change const> changes) const noexcept {
    if (is_joint()) return error{errc::bad_input, "membership: joint already", 0};
    basic_membership next = *this;
    for (std::size_t i = 0; i < changes.size(); ++i) {
      if (changes[i].node == node_id{}) continue;
      if (error const wrong = next.plan(changes[i], i); wrong.code != errc::ok) return wrong;
    }
    if (awaits_anybody() && !next.awaits_one_of(*this)) next.keep_who_retired_for_them(changes);
    result<basic_membership> const both = next.as_planned();
    return both && next.awaits_anybody() ? result<basic_membership>{next} : both;
  }
  /// Returns the next configuration of a change begun by `toward`, or nullopt if it is complete.
  /// Use it only once this one is committed and all `joining` members have caught up.
  constexpr std::optional<basic_membership> following() const noexcept {
    if (is_joint() && !auto_leave) return std::nullopt;
    if (!is_joint() && !awaits_anybody()) return std::nullopt;
    result<basic_membership> const next = is_joint() ? left() : as_planned();
    return next ? std::optional{*next} : std::nullopt;
  }
  /// Whether any member is `joining`.
  constexpr bool awaits_anybody() const noexcept {
    for (group_member const& one : members) {
      if (one.joining) return true;
    }
    return false;
  }

  constexpr bool is_joint() const noexcept {
    for (group_member const& one : members) {
      if (one.outgoing) return true;
    }
    return false;
  }
  /// Returns null for a non-member.
  constexpr group_member const* find(node_id node) const& noexcept {
    for (group_member const& one : members) {
      if (one.node == node) return &one;
    }
    return nullptr;
  }
  group_member const* find(node_id) const&& noexcept SYNOD_KEEP_MEMBERSHIP;
  template <class Base>
  struct as_temporary : Base {
    using Base::Base;
    group_member const* find(node_id) const SYNOD_KEEP_MEMBERSHIP;
  };

  /// Returns the node's index in `members`, or `members.size()` for a non-member.
  constexpr std::size_t place_of(node_id node) const noexcept {
    std::size_t place = 0;
    while (place < members.size() && members[place].node != node) ++place;
    return place;
  }
  /// Returns the node's slot (voter index) in `quorum()`, or the voter count for a non-voter.
  constexpr std::size_t slot_of(node_id node) const noexcept {
    std::size_t slot = 0;
    std::size_t found = 0;
    bool votes = false;
    for_each_voter([&](group_member const& one) {
      if (one.node == node) found = slot, votes = true;
      ++slot;
    });
    return votes ? found : slot;
  }
  /// Whether all members vote and no change is in progress. Then a member's place is its slot.
  constexpr bool all_vote() const noexcept {
    node_id last;
    for (group_member const& one : members) {
      if (one != group_member{.node = one.node, .incoming = true} || one.node <= last) return false;
      last = one.node;
    }
    return !members.empty();
  }

  /// Validates a decoded configuration. Returns `ok`, or one of these errors:
  /// `bad_input` (unsorted ids, or an invalid member; place: its index), `empty`
  /// (nobody votes, or only witnesses).
  constexpr error check() const noexcept {
    bool const joint = is_joint();
    for (std::size_t i = 0; i < members.size(); ++i) {
      group_member const& one = members[i];
      if (one.node <= (i == 0 ? node_id{} : members[i - 1].node)) {
        return {errc::bad_input, "membership: nodes out of order", i};
      }
      bool const nothing = !one.votes() && !one.learner;
      bool const learns_and_votes = one.learner && (one.votes() || one.learner_next);
      bool const learns_without_leaving =
          one.learner_next && !one.retiring && (one.incoming || !one.outgoing);
      bool const idle_witness = one.witness && (!one.votes() || one.learner_next);
      bool const no_plan = (one.joining && (joint || !one.learner)) ||
                           (one.retiring && (joint || !one.incoming || !awaits_anybody()));
      if (nothing || learns_and_votes || learns_without_leaving || idle_witness || no_plan) {
        return {errc::bad_input, "membership: invalid member", i};
      }
    }
    if (auto_leave && !joint)
      return {errc::bad_input, "membership: not in a joint configuration", 0};
    if (members.empty()) return {};
    if (error const wrong = somebody_votes(&group_member::incoming); wrong.code != errc::ok)
      return wrong;
    return joint ? somebody_votes(&group_member::outgoing) : error{};
  }

  /// Returns the voters in the slot order of `quorum()`: outgoing only, then those in both halves,
  /// then incoming only; each sorted by id.
  constexpr fixed_vector<node_id, Capacity> voters() const noexcept {
    fixed_vector<node_id, Capacity> slots;
    for_each_voter([&](group_member const& one) { slots.push_back(one.node); });
    return slots;
  }

  /// How many voters there are in each half, and in both.
  struct voter_counts {
    std::size_t outgoing = 0, incoming = 0, both = 0;
  };
  constexpr voter_counts counts() const noexcept {
    voter_counts sums;
    for (group_member const& one : members) {
      sums.outgoing += one.outgoing;
      sums.incoming += one.incoming;
      sums.both += one.outgoing && one.incoming;
    }
    return sums;
  }

  /// The election quorums: a majority, of each half if joint. Without voters there is no quorum.
  constexpr joint<majority, majority> quorum() const noexcept {
    auto const [outgoing, incoming, both] = counts();
    auto const made = joint<majority, majority>::make(majority{outgoing}, majority{incoming}, both);
    return made ? *made : joint<majority, majority>{};
  }

  /// The commit quorums: as `quorum()`, but with at least one non-witness from each half.
  /// Every commit quorum is also an election quorum.
  constexpr joint<witnessed<majority>, witnessed<majority>> commit_quorum() const noexcept {
    auto const [outgoing, incoming, both] = counts();
    voter_set witnesses;
    std::size_t slot = 0;
    for_each_voter([&](group_member const& one) {
      if (one.witness) witnesses.insert(slot);
      ++slot;
    });
    using half = witnessed<majority>;
    auto const old = half::make(majority{outgoing}, witnesses.within(outgoing));
    auto const next = half::make(majority{incoming}, witnesses.dropping(outgoing - both));
    // A half of witnesses alone, which `check` refuses, is no quorum; it is not neutral.
    if ((outgoing > 0 && !old) || (incoming > 0 && !next)) return {};
    auto const made = joint<half, half>::make(old ? *old : half{}, next ? *next : half{}, both);
    return made ? *made : joint<half, half>{};
  }

  /// Converts to another capacity, which the members must fit.
  template <std::size_t Other>
    requires(Other != Capacity)
  constexpr operator basic_membership<Other>() const noexcept {
    SYNOD_EXPECTS(members.size() <= Other, "membership: more nodes than the capacity");
    basic_membership<Other> copy;
    for (group_member const& one : members) copy.members.push_back(one);
    copy.auto_leave = auto_leave;
    return copy;
  }

  friend constexpr bool operator==(basic_membership const&, basic_membership const&) = default;
  template <std::size_t Other>
    requires(Other < Capacity)
  constexpr bool operator==(basic_membership<Other> const& smaller) const noexcept {
    return *this == smaller.operator basic_membership();
  }

 private:
  template <class F>
  constexpr void for_each_voter(F f) const noexcept {
    for (auto const [outgoing, incoming] :
         {part{true, false}, part{true, true}, part{false, true}}) {
      for (group_member const& one : members) {
        if (one.outgoing == outgoing && one.incoming == incoming) f(one);
      }
    }
  }
  struct part {
    bool outgoing, incoming;
  };

  static constexpr error full(std::size_t place) noexcept {
    return {errc::too_large, "membership: more nodes than the capacity; use basic_membership<N>",
            place};
  }

  constexpr error somebody_votes(bool group_member::* half) const noexcept {
    bool any = false;
    for (group_member const& one : members) {
      if (one.*half && !one.witness) return {};
      any |= one.*half;
    }
    return {any ? errc::bad_input : errc::empty,
            any ? "membership: only witnesses would vote" : "membership: no voter would remain", 0};
  }

  // How many nodes vote in one of the two and not in the other.
  constexpr std::size_t voters_moved(basic_membership const& next) const noexcept {
    std::size_t moved = 0;
    for (group_member const& one : members) {
      group_member const* const then = next.find(one.node);
      moved += one.incoming != (then != nullptr && then->incoming);
    }
    for (group_member const& one : next.members) moved += one.incoming && find(one.node) == nullptr;
    return moved;
  }

  // Inserts a new member in id order. Returns null if there is no room.
  constexpr group_member* insert(node_id node) noexcept {
    if (members.full()) return nullptr;
    members.push_back({});
    std::size_t i = members.size() - 1;
    for (; i > 0 && members[i - 1].node > node; --i) members[i] = members[i - 1];
    members[i] = {.node = node};
    return &members[i];
  }
  constexpr void erase(group_member* one) noexcept {
    for (; one + 1 != members.end(); ++one) *one = one[1];
    members.pop_back();
  }

  // Records a node's change, to be completed once the joining members have caught up.
  constexpr error plan(membership_change change, std::size_t place) noexcept {
    group_member* one = const_cast<group_member*>(find(change.node));
    bool const comes = change.role == role_change::voter || change.role == role_change::learner;
    if (change.role == role_change::witness)
      return {errc::bad_input, "membership: a witness cannot be added this way", place};
    if (one == nullptr && comes) {
      one = insert(change.node);
      if (one == nullptr) return full(place);
      one->learner = true;
    }
    if (one == nullptr || change.role == role_change::updated) return {};
    if (change.role == role_change::removed && one->learner) return erase(one), error{};
    one->joining = one->learner && change.role == role_change::voter;
    one->learner_next = one->votes() && change.role == role_change::learner;
    one->retiring = one->learner_next || change.role == role_change::removed;
    return {};
  }
  constexpr bool awaits_one_of(basic_membership const& earlier) const noexcept {
    for (group_member const& one : earlier.members) {
      group_member const* const still = find(one.node);
      if (one.joining && still != nullptr && still->joining) return true;
    }
    return false;
  }
  // Called if all joining members are removed before their promotion: retiring voters then stay,
  // unless `changes` name them again.
  constexpr void keep_who_retired_for_them(std::span<membership_change const> changes) noexcept {
    for (group_member& one : members) {
      bool is_named = false;
      for (membership_change const& change : changes)
        is_named |= change.node == one.node && change.role != role_change::updated;
      if (!is_named) one.retiring = one.learner_next = false;
    }
  }
  // Applies all planned changes; the result is joint if any voter changes.
  constexpr result<basic_membership> as_planned() const noexcept {
    fixed_vector<membership_change, Capacity> changes;
    for (group_member const& one : members) {
      if (one.joining) changes.push_back({one.node, role_change::voter});
      if (one.retiring)
        changes.push_back(
            {one.node, one.learner_next ? role_change::learner : role_change::removed});
    }
    if (changes.empty()) return *this;
    return entered({changes.begin(), changes.size()}, true);
  }

  constexpr error apply(std::span<membership_change const> changes,
                        basic_membership const& before) noexcept {
    for (std::size_t i = 0; i < changes.size(); ++i) {
      if (changes[i].node == node_id{}) continue;
      if (error const wrong = apply(changes[i], before, i); wrong.code != errc::ok) return wrong;
    }
    return somebody_votes(&group_member::incoming);
  }

  constexpr error apply(membership_change change, basic_membership const& before,
                        std::size_t place) noexcept {
    group_member* one = const_cast<group_member*>(find(change.node));
    if (change.role == role_change::updated) return {};
    if (change.role == role_change::removed) {
      if (one == nullptr) return {};
      one->incoming = one->learner = one->learner_next = one->joining = one->retiring = false;
      if (!one->outgoing) erase(one);
      return {};
    }
    bool const witness = change.role == role_change::witness;
    for (group_member const* known :
         {before.find(change.node), static_cast<group_member const*>(one)}) {
      if (known != nullptr && known->votes() && (known->witness || witness) &&
          known->witness != witness) {
        return {errc::bad_input,
                "membership: a witness stays one, and other voters do not become one", place};
      }
    }
    if (one == nullptr) one = insert(change.node);
    if (one == nullptr) return full(place);
    bool const learns = change.role == role_change::learner;
    one->incoming = !learns;
    one->learner_next = learns && one->outgoing;
    one->learner = learns && !one->outgoing;
    one->witness = witness;
    one->joining = one->retiring = false;
    return {};
  }
};

/// What logs, messages and cores carry by default: up to 7 nodes in 128 bytes.
using membership = basic_membership<7>;

}  // namespace synod::inline SYNOD_ABI

#undef SYNOD_KEEP_MEMBERSHIP

#include "synod/base/detail/restore_macros.inc"
