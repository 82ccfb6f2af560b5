// SPDX-License-Identifier: BSL-1.0
// Ends a leadership that only followers with hung disks keep alive.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/raft/state.hpp"
#include "synod/raft/transfer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A follower with a hung disk answers heartbeats, so a leader that needs it neither commits nor
/// steps down. If the voters that the leader does not reach would complete a quorum, it hands over
/// to a follower, which may reach them.
class commit_watch {
 public:
  /// After each turn. `core_time` is by the core's clock.
  template <class Replica>
  void turn(Replica& node, instant now, instant core_time) noexcept {
    auto const& state = node.core().observe();
    if (now < due_ || !changes_members(node.core())) return;
    due_ = now + duration{4 * state.options.election_timeout.ns};
    log_index const awaited = awaited_;
    std::uint64_t const acknowledged = acknowledged_;
    awaited_ = node.core().leadership().leads ? state.on_disk.last() : log_index{};
    acknowledged_ = state.term.value;
    for (std::size_t place = 0; place < state.member_count(); ++place) {
      if (place != state.own_place() && state.peers[place].match_index < awaited_)
        acknowledged_ += state.peers[place].match_index.value;
    }
    // A transfer would interrupt a follower that is catching up.
    if (state.commit >= awaited || awaited_ == log_index{} || acknowledged_ != acknowledged ||
        node.core().sends_snapshot())
      return;
    node_id const other = successor(node.core(), awaited, core_time);
    if (other != node_id{}) node.transfer_leadership(other, now);
  }

 private:
  static bool changes_members([[maybe_unused]] auto const& core) noexcept {
    if constexpr (requires { core.synod_changes_members(); }) return core.synod_changes_members();
    return true;
  }
  /// 0 if no other leader could do better.
  static node_id successor(auto const& core, log_index awaited, instant now) noexcept {
    auto const& state = core.observe();
    auto const is_quorum = [&](bool with_leader, auto const& counts) {
      return core.synod_is_commit_quorum(state.places_where([&](std::size_t place) {
        return place == state.own_place() ? with_leader : counts(place);
      }));
    };
    auto const has_it = [&](std::size_t place) {
      return state.peers[place].match_index >= awaited;
    };
    auto const is_heard = [&](std::size_t place) { return raft::is_heard(state, place, now); };
    if (is_quorum(true, has_it) ||  // only a read lease holds the commit back
        !is_quorum(false, [&](std::size_t place) { return has_it(place) || !is_heard(place); }))
      return {};
    auto const longest_log = [&](bool may_lag) {
      node_id const best =
          synod::detail::longest_log(state, now, state.options.election_timeout, may_lag);
      return best != node_id{} && has_it(state.in_force.who.place_of(best)) ? best : node_id{};
    };
    if (node_id const ready = longest_log(false); ready != node_id{}) return ready;
    // A voter that is being replaced is better than one that is lagging.
    for (std::size_t place = 0; place < state.member_count(); ++place) {
      group_member const& one = state.in_force.who.members[place];
      if (one.retiring && one.incoming && place != state.own_place() && is_heard(place) &&
          has_it(place) && !state.peers[place].is_lagging)
        return one.node;
    }
    return longest_log(true);
  }

  instant due_;
  log_index awaited_;               // the leader's last durable entry at the last check
  std::uint64_t acknowledged_ = 0;  // changes with the term, and when a follower catches up
};

}  // namespace synod::inline SYNOD_ABI::runtime
