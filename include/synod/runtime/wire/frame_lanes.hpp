// SPDX-License-Identifier: BSL-1.0
// The lane of a link in which each message travels.
#pragma once

#include <concepts>
#include <cstddef>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/message.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/wire/link_lanes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// An empty append stays behind the entries, or the follower would reject it. A follower that hears
/// none gets a `confirm`. Other message types than Raft's, Paxos's and Zab's keep their order.
template <class Message>
lane lane_of([[maybe_unused]] Message const& message) noexcept {
  if constexpr (raft::is_message<Message>) {
    if (message.type == raft::message_type::snapshot) return lane::snapshots;
    bool const is_vote = message.type == raft::message_type::vote_reply;  // in Paxos, with entries
    if (message.type != raft::message_type::append && !(is_vote && message.count != 0))
      return lane::control;
  }
  return lane::entries;
}

/// Follower reads rely on the order of answers and commit notices.
inline lane lane_of(forwarded_request const& what) noexcept {
  bool const is_urgent =
      what.type == forwarded_type::answer
          ? what.entries == synod::detail::urgent_answer
          : what.type == forwarded_type::propose && flow_id{what.offset} == flow_id::urgent();
  if (is_urgent) return lane::control;
  bool const is_for_host = is_between_hosts(what.type) && what.type != forwarded_type::cancel_query;
  return is_for_host ? lane::control : lane::requests;
}

/// Returns false if it finds no room, or if a flow's request would wait for long.
bool send_request(auto& link, unsigned share, forwarded_request const& what,
                  std::span<std::byte const> bytes) {
  if (what.type == forwarded_type::answer && what.entries == synod::detail::droppable_answer &&
      link.is_backed_up_for(bytes.size())) {
    return link.send_in(lane::requests, share, frame_kind::forwarded, {},
                        answer_to(what.number, refused(refusal::overloaded)));
  }
  bool const is_paced = what.type < forwarded_type::answer && flow_id{what.offset}.is_paced();
  return !(is_paced && link.is_congested(lane::requests)) &&
         link.send_in(lane_of(what), share, frame_kind::forwarded, bytes, what);
}

}  // namespace synod::inline SYNOD_ABI::runtime
