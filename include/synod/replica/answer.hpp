// SPDX-License-Identifier: BSL-1.0
// What becomes of a proposal, or of a question, and who waits for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/consensus/log_protocol.hpp"

namespace synod::inline SYNOD_ABI {

enum class outcome : std::uint8_t {
  response,    ///< applied: `response` holds what the machine said
  refused,     ///< certainly in no log; `reason` says why, `leader` whom to ask
  superseded,  ///< not applied, and never will be: another leader's log has won
  unknown,     ///< applied or not: the node stopped, a snapshot went past it, or no leader answered
  /// applied, but what the machine said is longer than max_response_bytes
  response_too_large,
  pending,  ///< a held question has timed out without an answer: ask again
};
/// The highest valid value; decoding refuses any above it.
constexpr outcome last_value(outcome) noexcept { return outcome::pending; }
constexpr char const* name_of(outcome what) noexcept {
  constexpr char const* names[] = {"response",           "refused", "superseded", "unknown",
                                   "response_too_large", "pending"};
  return names[static_cast<int>(what)];
}

/// One answer per entry; `offset` counts the entries of one proposal. A refusal, and the unknown,
/// end the whole proposal (or what is left of it) with one answer, whose `offset` means nothing.
///
/// A question gets one answer: a response, `response_too_large`, `pending`, or a refusal, also
/// if the leader it was forwarded to has gone: it was in no log, and may be asked again.
struct answer {
  outcome what = outcome::unknown;
  std::uint32_t offset = 0;
  std::span<std::byte const> response;  ///< valid only during `on_answer`
  refusal reason = refusal::stopped;
  std::optional<node_id> leader;
};

/// To a question that has no answer yet.
constexpr answer no_answer() noexcept { return {outcome::pending, 0, {}, refusal::stopped, {}}; }
constexpr answer refused(refusal reason, std::optional<node_id> leader = {}) noexcept {
  return {outcome::refused, 0, {}, reason, leader};
}

/// Who waits for an answer: a client of this node, by its ticket; or another node on behalf of one
/// of its own, by the number of the request that it forwarded. Nobody: no answer was asked for, or
/// that node has gone, which means that the connection to it broke.
struct requester {
  enum class kind : std::uint8_t { client, node, nobody };

  std::uint64_t number = 0;
  node_id from;  ///< of a node
  kind is = kind::client;

  static constexpr requester client(ticket id) noexcept { return {id.value, {}, kind::client}; }
  static constexpr requester node(node_id from, std::uint64_t number) noexcept {
    return {number, from, kind::node};
  }
  static constexpr requester nobody() noexcept { return {0, {}, kind::nobody}; }
  /// Forgets a node that has gone: it is told nothing any more.
  constexpr void forget(node_id gone) noexcept {
    if (is == kind::node && from == gone) is = kind::nobody;
  }
};

/// Who hears the answers: `on_answer(ticket, answer)`. It must not call the replica. To propose
/// something because of an answer, wait until the call that brought the answer has returned.
template <class H>
concept answer_handler = requires(H& handler, ticket id, answer const& what) {
  { handler.on_answer(id, what) } noexcept;
};

}  // namespace synod::inline SYNOD_ABI
