// SPDX-License-Identifier: BSL-1.0
// The commands by which a group gets other nodes, and agrees on what these understand. A header of
// their own: few send them, and their codec is dear to compile.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/reflect/members.hpp"

namespace synod::inline SYNOD_ABI::machine {

/// Who the nodes of the group are to be, and where: a text that only hosts read, of 1 to
/// `max_node_list_bytes`. The last one counts.
struct session_nodes {
  static constexpr session_verb verb = session_verb::nodes;
  std::span<std::byte const> list;
};

/// The same, but only `instead_of` that list, where one is given (an empty one: there is none yet);
/// otherwise it is `stale`. A `bad_command` until `amended_nodes_version` is in force.
struct session_amend_nodes {
  static constexpr session_verb verb = session_verb::amend_nodes;
  std::span<std::byte const> list;
  std::optional<std::span<std::byte const>> instead_of;
};

/// Every node of the group runs a program that knows this `protocol_version`, which is in force
/// from then on. It never falls: a program that does not know it stops.
struct session_protocol {
  static constexpr session_verb verb = session_verb::protocol;
  std::uint32_t version = 0;
};

/// Sets the cluster ID if it equals `expected` (0: none); otherwise the status is `stale`. A
/// `bad_command` until `cluster_id_version` is in force.
struct session_cluster_id {
  static constexpr session_verb verb = session_verb::cluster_id;
  std::uint64_t id = 0;
  std::uint64_t expected = 0;
};

namespace detail {

/// Begins an `era`; `stale` unless the floor rises. A `bad_command` until `history_version` is in
/// force.
struct session_era {
  static constexpr session_verb verb = session_verb::era;
  std::uint64_t floor = 0;
};

}  // namespace detail

/// A command as one entry of a log.
template <class Command>
std::vector<std::byte> framed_command(Command const& command) {
  std::vector<std::byte> bytes(synod::detail::command_size(command));
  (void)encode_command(command, bytes);
  std::vector<std::byte> framed(framed_bytes(bytes.size()));
  frame_entry(bytes, framed.data());
  return framed;
}

}  // namespace synod::inline SYNOD_ABI::machine

BOOST_HANA_ADAPT_STRUCT(synod::machine::session_nodes, list);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_amend_nodes, list, instead_of);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_protocol, version);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_cluster_id, id, expected);
BOOST_HANA_ADAPT_STRUCT(synod::machine::detail::session_era, floor);
