// SPDX-License-Identifier: BSL-1.0
// Client requests that a replica forwards to the leader, and their answers.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/answer.hpp"

namespace synod::inline SYNOD_ABI {

enum class forwarded_type : std::uint8_t {
  propose,
  query,
  answer,
  // The next types are for joining and leaving (runtime/plain/reconfiguration.hpp). The list
  // of nodes (`node_list`), kept in a service's log, has each intended member's id and address.
  /// bytes: the newcomer's entry for the list of nodes; number: the id of the member that it
  /// replaces, or 0; entries: 1 if it can read a `required_versions` reply.
  join,
  join_reply,    ///< bytes: the rejection reason; empty if the newcomer is in the list of nodes
  check_member,  ///< a learner without a leader asks whether it still belongs to the group
  not_member,    ///< negative reply; number: index of the committed configuration without the node
  /// bytes: the versions of the machine that a newcomer's program must support
  /// (runtime/plain/required_versions.hpp).
  required_versions,
  history,      ///< bytes: the sender's `cluster_history` (runtime/node/cluster_history.hpp)
  state_check,  ///< bytes: a `check_message` (runtime/node/state_check_formats.hpp)
  space,  ///< number: the sender's quota; entries: its disk headroom (runtime/node/space_rules.hpp)
  /// Requests a read round. entries: 1 to get commit notices without `commit_notice_delay`.
  read_index,
  /// bytes: `detail::commit_bytes`, or none if refused; number: of the `read_index` request, or 0.
  commit_index,
  cancel_query,      ///< from a client; number: of a query that it no longer waits for
  hand_over,         ///< to the leader; number: its successor, or 0 for any
  access,            ///< from protocol 11 on; see runtime/plain/peer_access.hpp
  clock,             ///< likewise; number: the sender's Unix time in milliseconds
  finalize_upgrade,  ///< likewise; to the leader
};
/// Whether this message type is handled by the embedding program. The replica itself ignores it.
constexpr bool is_between_hosts(forwarded_type type) noexcept {
  return type > forwarded_type::answer && type != forwarded_type::read_index &&
         type != forwarded_type::commit_index;
}

/// A request, or the answer to one:
///
/// | type    | number          | bytes sent with it                       |
/// |---------|-----------------|------------------------------------------|
/// | propose | the requester's | the framed entries, `entries` of them    |
/// | query   | the requester's | the query                                |
/// | answer  | the request's   | the response, if `outcome` is `response` |
struct forwarded_request {
  forwarded_type type = forwarded_type::propose;
  std::uint64_t number = 0;
  std::uint32_t entries = 0;  ///< in an answer: a `detail::answer_class`
  std::uint32_t offset = 0;   ///< a request's `flow_id`; an answer's offset within the proposal
  synod::outcome outcome = synod::outcome::unknown;
  refusal reason = refusal::stopped;  ///< refusals only
  /// In a refusal: the node to retry at. A response has its `answer::index` here, and a client's
  /// stale query its minimum index.
  std::optional<node_id> leader;
};

namespace detail {
/// How a link may treat an answer.
enum answer_class : std::uint8_t {
  ordinary_answer,
  urgent_answer,
  droppable_answer,  ///< to a query of a flow: `overloaded` may be sent in its place
};
}  // namespace detail

/// Builds the reply to the forwarded request with this `number`.
constexpr forwarded_request answer_to(std::uint64_t number, answer const& what,
                                      flow_id flow = {}) noexcept {
  auto const how = flow == flow_id::urgent() ? detail::urgent_answer : detail::ordinary_answer;
  auto const leader = what.index != log_index{} ? node_id{what.index.value} : what.leader;
  return {forwarded_type::answer, number, how, what.offset, what.what, what.reason, leader};
}

namespace detail {
constexpr log_index index_in(forwarded_request const& reply) noexcept {
  return {reply.outcome == outcome::response && reply.leader ? reply.leader->value : 0};
}

constexpr forwarded_request answer_to_query(std::uint64_t number, answer const& what,
                                            flow_id flow) noexcept {
  forwarded_request reply = answer_to(number, what, flow);
  if (flow.is_paced()) reply.entries = droppable_answer;
  return reply;
}
/// What a time-out allows for the size of a request: a second for each 128 KiB.
constexpr duration time_to_transfer(std::size_t bytes) noexcept { return seconds(bytes >> 17); }
}  // namespace detail

/// A transport that also carries forwarded requests. They may be lost, but are neither duplicated
/// nor reordered within a connection. If `send` returns a bool, false means that the request was
/// definitely not sent.
template <class T>
concept forwards_requests =
    requires(T& net, node_id to, forwarded_request const& what, std::span<std::byte const> bytes) {
      { net.send(to, what, bytes) } noexcept;
    };

/// Sends a forwarded request. Returns false only if it was definitely not sent.
template <forwards_requests Transport>
bool send_forwarded(Transport& net, node_id to, forwarded_request const& what,
                    std::span<std::byte const> bytes) noexcept {
  if constexpr (std::same_as<decltype(net.send(to, what, bytes)), bool>) {
    return net.send(to, what, bytes);
  } else {
    net.send(to, what, bytes);
    return true;
  }
}

}  // namespace synod::inline SYNOD_ABI
