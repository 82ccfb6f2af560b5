// SPDX-License-Identifier: BSL-1.0
// The events and effects in a trace of a Raft core (sim/raft_trace.hpp).
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/core.hpp"

namespace synod::inline SYNOD_ABI::raft_trace {

// --- events ---

template <std::size_t N>
struct basic_start {
  raft::options options;
  synod::life life;
  hard_state hard;
  log_position base;
  std::vector<entry_run> runs;
  std::vector<basic_configuration<N>> configurations;
  log_index commit;
};
using start = basic_start<max_group_size>;
struct write_done {
  write_id id;
};
template <std::size_t N>
struct basic_message_came {
  node_id from;
  raft::basic_message<N> message;
  std::uint32_t entries = 0;
  std::uint64_t bytes = 0;
};
struct commit_noticed {
  log_position at;
};
struct commits_allowed {};
template <std::size_t N>
using basic_event =
    std::variant<basic_start<N>, timer_expired, write_done, write_failed, basic_message_came<N>,
                 connection_lost, propose, read_index, basic_change_members<N>, transfer_leadership,
                 commit_noticed, commits_allowed, campaign_now>;
using event = basic_event<max_group_size>;
inline constexpr std::array event_names{
    "start",           "timer_expired",  "persisted",   "write_failed",   "received",
    "connection_lost", "propose",        "read_index",  "change_members", "transfer_leadership",
    "commit_notice",   "commit_allowed", "campaign_now"};

template <std::size_t N = max_group_size>
basic_event<N> as_event(persisted const& e) {
  return write_done{e.done.id()};
}
template <std::size_t N = max_group_size>
basic_event<N> as_event(received<raft::basic_message<N>> const& e) {
  return basic_message_came<N>{e.from, e.message, e.entries, e.bytes};
}
template <std::size_t N = max_group_size, std::convertible_to<basic_event<N>> Event>
basic_event<N> as_event(Event const& e) {
  return e;
}

// --- effects ---

template <std::size_t N>
struct basic_written {
  write_id id;
  hard_state hard;
  std::optional<log_index> truncate_from;
  std::optional<entry_run> entries;
  std::uint32_t skip = 0;
  std::optional<basic_membership<N>> who;
  std::optional<snapshot_chunk> chunk;
};
using written = basic_written<max_group_size>;
template <std::size_t N>
struct basic_sent {
  node_id to;
  write_id needs;
  raft::basic_message<N> message;
};
using sent = basic_sent<max_group_size>;
struct refused {
  ticket id;
  refusal reason;
  std::optional<node_id> leader;
};

}  // namespace synod::inline SYNOD_ABI::raft_trace
