// SPDX-License-Identifier: BSL-1.0
// Why a core rejects a request: a `refusal` for programs, and a sentence for people.
#pragma once

#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct rejection {
  refusal kind;
  error why;
};

namespace rejections {
inline constexpr rejection has_stopped{refusal::stopped,
                                       {errc::refused, "raft: this node has stopped"}};
inline constexpr rejection does_not_lead{refusal::not_leader,
                                         {errc::refused, "raft: this node is not the leader"}};
inline constexpr rejection lost_leader{
    refusal::not_leader, {errc::refused, "raft: the leader has changed, or is not known"}};
inline constexpr rejection read_timed_out{
    refusal::not_leader,
    {errc::refused, "raft: the leader has sent no read index within election_timeout"}};
inline constexpr rejection hands_over{
    refusal::not_leader, {errc::refused, "raft: this leader is transferring leadership"}};
inline constexpr rejection too_many_bytes{
    refusal::too_large, {errc::too_large, "raft: the proposal exceeds max_message_bytes"}};
inline constexpr rejection too_many_entries{
    refusal::too_large, {errc::too_large, "raft: the proposal exceeds max_uncommitted"}};
inline constexpr rejection too_many_writes{
    refusal::full, {errc::exhausted, "raft: 64 writes are not durable yet"}};
inline constexpr rejection too_much_uncommitted{
    refusal::full, {errc::exhausted, "raft: the log has no room within max_uncommitted"}};
inline constexpr rejection too_many_tickets{
    refusal::full,
    {errc::exhausted, "raft: no room for this ticket; give reads a ticket counter of their own"}};
}  // namespace rejections

/// A host gets the sentence if its function has a fourth parameter.
template <class Host>
void refuse(Host& host, ticket id, rejection const& no, std::optional<node_id> leader) noexcept {
  if constexpr (takes_refusal_reasons<Host>) {
    host.refused(id, no.kind, leader, no.why);
  } else {
    host.refused(id, no.kind, leader);
  }
}
template <class Host>
void refuse_read(Host& host, ticket id, rejection const& no,
                 std::optional<node_id> leader) noexcept {
  if constexpr (takes_read_reasons<Host>) {
    host.read_failed(id, no.kind, leader, no.why);
  } else {
    host.read_failed(id, no.kind, leader);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
