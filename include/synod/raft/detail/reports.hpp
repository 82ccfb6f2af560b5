// SPDX-License-Identifier: BSL-1.0
// What a core tells a host that asks for it: changes of the leader and of the members, dropped
// messages, and the status of each follower.
#pragma once

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/progress.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Lives during a step, and reports at its end what the step has changed.
template <class State, class Host>
class change_report {
 public:
  change_report(State const& s, Host& host) noexcept : s_(s), host_(host), before_(summary_of(s)) {}
  change_report(change_report const&) = delete;
  change_report& operator=(change_report const&) = delete;

  ~change_report() {
    if (!s_.deadline) return;  // `stopped` is the last effect
    summary const after = summary_of(s_);
    if constexpr (hears_leader_changes<Host>) {
      bool const is_news = after.known.leader != before_.known.leader ||
                           (after.known.leader && after.known != before_.known);
      if (is_news || (before_.is_transferring && !after.is_transferring))
        host_.leader_changed(after.known);
    }
    if constexpr (hears_members<Host, State::member_capacity>) {
      if (after.members_at != before_.members_at || after.is_committed != before_.is_committed)
        host_.members_changed(s_.in_force, after.is_committed);
    }
  }

 private:
  struct summary {
    leadership known;
    bool is_transferring;
    log_position members_at;
    bool is_committed;
  };
  static summary summary_of(State const& s) noexcept {
    bool const leads = s.role == raft::role::leader;
    return {{s.term, s.leader, leads},
            leads && s.successor != node_id{},
            s.in_force.at,
            s.commit >= s.in_force.at.index};
  }

  State const& s_;
  Host& host_;
  summary before_;
};

/// Costs nothing for a host without these functions.
template <class State, class Host>
auto report_changes([[maybe_unused]] State const& s, [[maybe_unused]] Host& host) noexcept {
  if constexpr (hears_leader_changes<Host> || hears_members<Host, State::member_capacity>) {
    return change_report<State, Host>{s, host};
  } else {
    return 0;
  }
}

template <class Host>
void report_drop([[maybe_unused]] Host& host, [[maybe_unused]] node_id from,
                 [[maybe_unused]] error const& why) noexcept {
  if constexpr (hears_drops<Host>) host.message_dropped(from, why);
}

template <class System, std::size_t N>
fixed_vector<follower_status, N> followers_of(raft::state<System, N> const& s) noexcept {
  fixed_vector<follower_status, N> all;
  for (std::size_t place = 0; s.role == raft::role::leader && place < s.member_count(); ++place) {
    if (place == s.own_place()) continue;
    progress const& peer = s.peers[place];
    bool const gets_snapshot = peer.state == replication_state::snapshot;
    all.push_back({s.in_force.who.members[place].node, peer.state, peer.match_index,
                   gets_snapshot ? log_index{} : peer.next_index,
                   gets_snapshot ? peer.snapshot_offset() : 0, s.last_contact[place],
                   peer.has_replied});
  }
  return all;
}

}  // namespace synod::inline SYNOD_ABI::detail
