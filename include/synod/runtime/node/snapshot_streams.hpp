// SPDX-License-Identifier: BSL-1.0
// Sends a snapshot's chunks ahead of the core's requests, and each of them once.
//
// A core asks for one chunk at a time, and again after a timeout, because it assumes a network that
// loses messages. A link loses none while it is open.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/raft/message.hpp"
#include "synod/runtime/wire/link_lanes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class snapshot_streams {
 public:
  /// `request` is the core's message, with its `bytes`. `send(message, bytes)` returns false if the
  /// link has no room.
  void send(node_id to, auto request, payload bytes, link_lanes const& link, auto const& log,
            auto const& send) {
    stream& one = streams_[to];
    std::uint64_t const wanted = request.number;
    if (one.snapshot != request.position || one.term != request.term || wanted < one.wanted) {
      one = {request.position, request.term, wanted, wanted};
    } else if (wanted == one.wanted) {
      if (link.has_snapshot_in_flight()) return;
      one.sent = wanted;
      one.depth = 1;
    } else {
      one.depth = std::min(2 * one.depth, max_depth);
      one.wanted = wanted;
      one.sent = std::max(one.sent, wanted);
    }
    std::uint32_t const chunk_bytes = request.count;
    std::uint64_t const end = std::min(request.total, wanted + one.depth * chunk_bytes);
    for (; one.sent < end; one.sent += request.count) {
      if (one.sent != wanted) {
        if (link.queued_bytes(lane::snapshots) >= chunk_bytes) return;
        request.number = one.sent;
        request.count = static_cast<std::uint32_t>(
            std::min<std::uint64_t>(chunk_bytes, request.total - one.sent));
        auto const read = log.read_snapshot(raft::chunk_in(request));
        if (!read) return;
        bytes = {*read, 0};
      }
      if (!send(request, bytes)) return;
    }
  }

 private:
  static constexpr std::uint64_t max_depth = 4;

  struct stream {
    log_position snapshot;
    ballot term;
    std::uint64_t wanted = 0;  // the offset that the follower has reached
    std::uint64_t sent = 0;
    std::uint64_t depth = 1;  // chunks that may be in flight
  };
  std::map<node_id, stream> streams_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
