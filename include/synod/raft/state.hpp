// SPDX-License-Identifier: BSL-1.0
// The state of a Raft node: figure 2 of the paper, plus the tracking of asynchronous writes.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/detail/durable_index.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/consensus/detail/run_list.hpp"
#include "synod/consensus/detail/ticket_queue.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/commit_index.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/quorum/tally.hpp"
#include "synod/raft/options.hpp"
#include "synod/raft/quorums.hpp"

namespace synod::inline SYNOD_ABI::raft {

enum class role : std::uint8_t { follower, pre_candidate, candidate, leader };
constexpr char const* name_of(role r) noexcept {
  constexpr char const* names[] = {"follower", "pre_candidate", "candidate", "leader"};
  return names[static_cast<int>(r)];
}

/// Reads that wait for their index. Each read increments `round`, and a reply that names a round
/// covers all earlier ones too. The other fields are a leader's.
struct pending_reads {
  synod::detail::ticket_queue waiting;  ///< oldest first
  std::uint64_t round = 0;
  log_index at;  ///< the read index of the newest read; a higher index is safe for older ones
  std::uint32_t unsent = 0;                  ///< rounds since the last `confirm` requests
  std::uint32_t rounds_after_followers = 0;  ///< rounds since the one for the followers' reads

  friend bool operator==(pending_reads const&, pending_reads const&) = default;
};

/// How much of the leader's snapshot a follower has received. `total` is 0 if none is in progress.
struct incoming_snapshot {
  log_position at;
  std::uint64_t total = 0;
  std::uint64_t received = 0;

  friend bool operator==(incoming_snapshot const&, incoming_snapshot const&) = default;
};

/// The last 6 runs of the log, without their commands. For older ones a core asks the storage.
using recent_runs = run_list<6>;

template <std::size_t N = max_group_size>
constexpr bool votes_in(basic_membership<N> const& who, node_id node) noexcept {
  group_member const* const member = who.find(node);
  return member != nullptr && member->votes();
}

/// The part of a `state` that does not depend on the quorums.
/// Invariants: commit <= log.last; on_disk.last <= log.last; on a leader, for every peer
/// match_index < next_index <= log.last + 1 (except in `snapshot`, where next_index counts bytes),
/// and term_start <= log.last.
template <std::size_t N = max_group_size>
struct common_state {
  static constexpr std::size_t member_capacity = N;
  using membership = basic_membership<N>;
  using configuration = basic_configuration<N>;

  raft::options options;
  splitmix64 random;

  // Persistent: as of the last write issued. A `life` lasts from one node start to the next.
  write_ledger writes;
  ballot term;
  std::optional<node_id> vote;
  std::uint64_t term_write = 0;  ///< the last write with `hard_state_dirty`; 0: none in this life
  recent_runs log;
  /// How far this node's log is on disk. Tracks up to 4 outstanding writes separately.
  durable_index<4> on_disk;
  configuration in_force;  ///< the last one in the log, committed or not
  /// The usual case: all members vote, this node is one of them, and no change is under way. A
  /// member's place (its index among the members) then equals its slot (its index among the
  /// voters).
  bool all_vote = false;
  std::uint8_t place_of_self = 0;  ///< index among the members; member_count() if not one

  // Volatile.
  raft::role role = role::follower;
  /// The node has restarted and not heard from a leader since, though one may exist (`in_lease`).
  bool has_restarted = false;
  /// How many early retries of the pre-vote are left (failover.hpp).
  std::uint8_t quick_elections = 0;
  /// Heartbeats left until a leadership transfer is given up. Without a `successor`: until a leader
  /// that leaves the group starts the next one.
  std::uint8_t transfer_heartbeats_left = 0;
  bool chose_successor = false;     ///< the leader picked the successor, and may pick another
  bool has_follower_reads = false;  ///< leader only: some `progress::read_request` is set
  std::optional<node_id> leader;
  log_index commit;
  duration randomized_election_timeout;
  std::optional<instant> deadline;  ///< next election or heartbeat; empty: not started, or stopped
  incoming_snapshot receiving;      ///< follower only

  // Leader only. `peers` and `last_contact` are indexed by place.
  log_index term_start;  ///< index of the leader's first entry in this term
  std::array<progress, N> peers{};
  std::array<instant, N>
      last_contact{};  ///< each peer's last reply; at own_place(), the last completed write
  node_id successor;   ///< target of the leadership transfer; 0 if none

  pending_reads reads;

  // A follower keeps these in fields that only leaders use.
  /// For the case that its store rejects the snapshot.
  log_index& commit_before_snapshot() noexcept { return reads.at; }
  /// While reads wait: when to repeat their request, and when to give up.
  instant& read_retry_at() noexcept { return last_contact[0]; }
  instant read_retry_at() const noexcept { return last_contact[0]; }
  instant& reads_expire_at() noexcept { return last_contact[1]; }

  std::size_t member_count() const noexcept { return in_force.who.members.size(); }
  std::size_t own_place() const noexcept { return place_of_self; }
  bool is_voter() const noexcept { return all_vote || votes_in(in_force.who, options.self); }
  bool leads() const noexcept { return role == role::leader; }
  bool campaigns() const noexcept { return !leads() && role != role::follower; }
  bool waits_for_read_index() const noexcept { return !reads.waiting.empty() && !leads(); }
  std::optional<instant> next_deadline() const noexcept {
    if (waits_for_read_index() && read_retry_at() < *deadline) return read_retry_at();
    return deadline;
  }
  bool sends_snapshot() const noexcept {
    for (std::size_t place = 0; leads() && place < member_count(); ++place) {
      if (peers[place].state == replication_state::snapshot) return true;
    }
    return false;
  }
  /// One bit for each place of a member for which `holds(place)`.
  std::uint64_t places_where(auto const& holds) const noexcept {
    std::uint64_t places = 0;
    for (std::size_t place = 0; place < member_count(); ++place) {
      if (holds(place)) places |= std::uint64_t{1} << place;
    }
    return places;
  }
  /// Whether the current term and, on a candidate, its vote for itself are on disk. A vote for
  /// another node may be in a later write.
  bool term_is_durable() const noexcept {
    return writes.upto().covers({writes.latest().life, term_write});
  }

  friend bool operator==(common_state const&, common_state const&) = default;
};

template <class System, std::size_t N = max_group_size>
struct state : common_state<N> {
  using common_state<N>::in_force;

  [[no_unique_address]] quorums_in_force<System, N> quorums;  ///< the commit quorums
  /// Candidate and pre-candidate only.
  tally<decltype(election_quorum<System>(basic_membership<N>{}))> votes;

  /// Returns an empty vote tally for the current configuration.
  auto new_votes() const noexcept { return tally{election_quorum<System>(in_force.who)}; }
  verdict count_vote(node_id voter, bool yes) noexcept {
    std::size_t const slot = in_force.who.slot_of(voter);
    return votes.vote(slot, yes);
  }
  /// Switches to `next`. A configuration takes effect as soon as it is in the log.
  void adopt(basic_configuration<N> const& next) noexcept {
    in_force = next;
    quorums.adopt(next.who);
    this->place_of_self = static_cast<std::uint8_t>(next.who.place_of(this->options.self));
    this->all_vote = next.who.all_vote() && this->own_place() < this->member_count();
  }

  friend bool operator==(state const&, state const&) = default;
};

/// Whether the member at `place` has replied to the leader within the last election time-out;
/// winning the election counts as a reply from every member. For the leader itself: whether its
/// disk has completed a write, or was found idle, in that time.
template <std::size_t N>
bool is_heard(common_state<N> const& s, std::size_t place, instant now) noexcept {
  return now - s.last_contact[place] <= s.options.election_timeout;
}

/// Slow path of `reached_by_quorum`: any group but three voters.
template <class Value, class System, class Has, std::size_t N>
SYNOD_NOINLINE Value reached_by_voters(state<System, N> const& s, Has has) noexcept {
  // At least 9, only to silence a false warning of g++ about bounds in `commit_index`.
  std::array<Value, (N < 9 ? 9 : N)> reached;
  if (s.all_vote) {
    for (std::size_t slot = 0; slot < s.member_count(); ++slot) reached[slot] = has(slot);
    return commit_index(s.quorums.when_all_vote(s.member_count()),
                        std::span<Value const>{reached.data(), s.member_count()});
  }
  auto const voters = s.in_force.who.voters();
  for (std::size_t slot = 0; slot < voters.size(); ++slot) {
    reached[slot] = has(s.in_force.who.place_of(voters[slot]));
  }
  return commit_index(s.quorums.of(s.in_force.who),
                      std::span<Value const>{reached.data(), voters.size()});
}

/// Returns the highest value reached by a commit quorum; peers are at `of(place)`, self at `own`.
template <class Value, class System, class Of, std::size_t N>
SYNOD_ALWAYS_INLINE inline Value reached_by_quorum(state<System, N> const& s, Value own,
                                                   Of of) noexcept {
  auto const has = [own, of, self = s.own_place()](std::size_t place) {
    return place == self ? own : of(place);
  };
  if (!s.all_vote || s.member_count() != 3) return reached_by_voters<Value>(s, has);
  return commit_index(s.quorums.when_all_vote(3), std::array<Value, 3>{has(0), has(1), has(2)});
}

}  // namespace synod::inline SYNOD_ABI::raft
