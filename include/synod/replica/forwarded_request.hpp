// SPDX-License-Identifier: BSL-1.0
// What one replica asks of another for its clients: to do what only a leader can.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/consensus/log_protocol.hpp"
#include "synod/replica/answer.hpp"

namespace synod::inline SYNOD_ABI {

enum class forwarded_type : std::uint8_t {
  propose,
  query,
  answer,
  // The rest serve joining and leaving (adapters/asio/reconfiguration.hpp). The list of nodes
  // (`node_list`) is kept in the log of a service: who is to be a member, with id and address.
  /// bytes: the newcomer's entry for the list of nodes; number: the id of the member that it
  /// replaces, or 0; entries: 1 if it can read a `required_versions` reply.
  join,
  join_reply,    ///< bytes: why it cannot join; empty if it is in the list of nodes
  check_member,  ///< a learner without a leader asks whether it still belongs to the group
  not_member,    ///< it does not; number: the index of the committed configuration without it
  /// bytes: the versions of the machine that a newcomer's program must support
  /// (service/required_versions.hpp).
  required_versions,
};
/// Whether it is for the host of a replica. A replica ignores it.
constexpr bool is_between_hosts(forwarded_type type) noexcept {
  return type > forwarded_type::answer;
}

/// A request, or the answer to one:
///
/// | type    | number          | bytes sent with it                       |
/// |---------|-----------------|------------------------------------------|
/// | propose | the requester's | the framed entries, `entries` of them    |
/// | query   | the requester's | the question                             |
/// | answer  | the same        | the response, if `outcome` is `response` |
struct forwarded_request {
  forwarded_type type = forwarded_type::propose;
  std::uint64_t number = 0;
  std::uint32_t entries = 0;
  std::uint32_t offset = 0;  ///< of an answer: which of the entries
  synod::outcome outcome = synod::outcome::unknown;
  refusal reason = refusal::stopped;  ///< of a refusal
  std::optional<node_id> leader;      ///< of a refusal: whom to ask
};

/// What goes back to the node that forwarded the request of this number.
constexpr forwarded_request answer_to(std::uint64_t number, answer const& what) noexcept {
  return {forwarded_type::answer, number, 0, what.offset, what.what, what.reason, what.leader};
}

/// A transport that carries forwarded requests too. They may be lost, but are neither duplicated
/// nor reordered as long as a connection lasts. If `send` gives a bool, false means: certainly
/// not sent.
template <class T>
concept forwards_requests =
    requires(T& net, node_id to, forwarded_request const& what, std::span<std::byte const> bytes) {
      { net.send(to, what, bytes) } noexcept;
    };

/// False: certainly not sent.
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
