// SPDX-License-Identifier: BSL-1.0
// The outcome of a proposal or query, and the requester that waits for it.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"

namespace synod::inline SYNOD_ABI {

enum class outcome : std::uint8_t {
  response,    ///< applied: `response` holds the state machine's response
  refused,     ///< definitely not in any log; `reason` says why, `leader` where to retry
  superseded,  ///< not applied, and never will be: replaced by another leader's entries
  unknown,     ///< possibly applied: node stopped, index skipped by a snapshot, or no leader reply
  /// applied, but the response is longer than max_response_bytes
  response_too_large,
  pending,  ///< the query timed out waiting for the machine to have an answer; retry it
};
/// The highest valid value; decoding refuses any above it.
constexpr outcome last_value(outcome) noexcept { return outcome::pending; }
constexpr char const* name_of(outcome what) noexcept {
  constexpr char const* names[] = {"response",           "refused", "superseded", "unknown",
                                   "response_too_large", "pending"};
  return names[static_cast<int>(what)];
}

/// A proposal gets one answer per entry; `offset` is the entry's position in the proposal. A single
/// `refused` or `unknown` answer covers all remaining entries, and its `offset` is meaningless.
///
/// A query gets one answer: `response`, `response_too_large`, `pending` or `refused`. It is also
/// refused if the leader it was forwarded to disconnects; it is in no log, so retrying is safe.
struct answer {
  outcome what = outcome::unknown;
  std::uint32_t offset = 0;
  std::span<std::byte const> response;  ///< valid only during `on_answer`
  refusal reason = refusal::stopped;
  std::optional<node_id> leader;
  /// Of a response, with `replica_options::reports_indexes`: a `context::index` at or after the
  /// state that gave it.
  log_index index = {};
};

/// Returns the `pending` answer, for a query that the machine cannot answer yet.
constexpr answer no_answer() noexcept { return {outcome::pending, 0, {}, refusal::stopped, {}}; }
constexpr answer refused(refusal reason, std::optional<node_id> leader = {}) noexcept {
  return {outcome::refused, 0, {}, reason, leader};
}

/// Names the sender of a request to a replica that has a `turn_budget`. Flows get equal shares of a
/// busy replica. A flow's proposal may be overtaken, or enter the log in parts between other
/// entries, and what cannot be served soon is refused as `overloaded`. A request without a flow is
/// exempt.
struct flow_id {
  std::uint32_t value = 0;

  /// Equal numbers give the same flow.
  static constexpr flow_id of(std::uint64_t sender) noexcept {
    return {static_cast<std::uint32_t>(2 + sender % (UINT32_MAX - 1))};
  }
  /// For a small request that overtakes all queues, such as a lease renewal.
  static constexpr flow_id urgent() noexcept { return {1}; }

  constexpr bool is_paced() const noexcept { return value > 1; }
  friend constexpr bool operator==(flow_id, flow_id) = default;
};

namespace detail {
enum class query_mode : std::uint8_t {
  timed,            ///< ends as `pending` if it is held for long
  until_cancelled,  ///< may be held indefinitely
  read_index,       ///< goes through a read round, but does not run on the machine
};
}  // namespace detail

/// The recipient of an answer: a local client, identified by its ticket (a caller-chosen request
/// id), or a node that forwarded a client's request, identified by the request number. The kind is
/// `nobody` if no answer was requested or the forwarding node has disconnected.
struct requester {
  enum class kind : std::uint8_t { client, node, nobody };

  std::uint64_t number = 0;
  node_id from;  ///< the forwarding node; `kind::node` only
  kind is = kind::client;
  detail::query_mode mode = detail::query_mode::timed;
  bool is_part = false;  ///< of a proposal in a `proposal_queue`, which gets the answers first
  flow_id flow = {};

  static constexpr requester client(ticket id) noexcept { return {id.value, {}, kind::client}; }
  static constexpr requester node(node_id from, std::uint64_t number) noexcept {
    return {number, from, kind::node};
  }
  static constexpr requester nobody() noexcept { return {0, {}, kind::nobody}; }
  constexpr requester with(detail::query_mode how) const noexcept {
    return {number, from, is, how, is_part, flow};
  }
  constexpr requester with(flow_id in) const noexcept {
    return {number, from, is, mode, is_part, in};
  }
  /// Becomes `nobody` if this requester is the disconnected node `gone`, so no answer is sent.
  constexpr void forget(node_id gone) noexcept {
    if (is == kind::node && from == gone) is = kind::nobody;
  }
};

/// Receives answers through `on_answer(ticket, answer)`, which must not call the replica. To
/// propose in reaction to an answer, wait until the replica call that delivered it has returned.
template <class H>
concept answer_handler = requires(H& handler, ticket id, answer const& what) {
  { handler.on_answer(id, what) } noexcept;
};

}  // namespace synod::inline SYNOD_ABI
