// SPDX-License-Identifier: BSL-1.0
// The frames of a sharded service, within the framing of runtime/wire/peer_frames.hpp.
//
// | kind      | body                                        |
// |-----------|---------------------------------------------|
// | hello     | peer_hello, shard_hello, and history_hello  |
// |           | with recovery_hello and bootstrap_hello, or |
// |           | client_calls                                |
// | refusal   | peer_refusal                                |
// | ready     | mesh_notice                                 |
// | message   | consensus messages of any number of groups  |
// | forwarded | call_record, repeated                       |
//
// A client's hello has the hash of its `call_catalog` as the `process`,
// and the node's as the `incarnation`. If they differ, the first ready frame has the node's
// schemas.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/detail/base_types.hpp"
#include "synod/reflect/detail/plain_struct.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/node/request_table.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/protocol/disk_ledger.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/service/detail/transaction_types.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline constexpr std::uint32_t mesh_version = 1;
/// In `peer_identity::agrees_by`, so that a single group rejects us, and in our own refusals.
inline constexpr char const* mesh_protocol = "sharded raft";
/// In a client's `peer_hello::to`, so that a single group's client port rejects it.
inline constexpr node_id any_sharded_node{UINT64_MAX};

/// Fixed when the service is created. Clients set only `machine`.
struct cluster_settings {
  std::uint64_t machine = 0;  ///< a `machine_program::signature`
  std::uint32_t shards = 0;
  std::uint32_t replicas = 0;
  std::uint64_t limits = 0;  ///< a hash of the `bootstrap_limits`
  std::uint64_t origin = 0;  ///< a hash of the initial map; 0 until a joining node is added
};

struct shard_hello {
  std::uint32_t version = mesh_version;
  std::uint32_t oldest = mesh_version;  ///< that the sender can work with
  cluster_settings settings;
  std::uint64_t map_version = 0;  ///< 0: no map
};

/// The options that a group applies until its log has recorded its limits.
struct bootstrap_limits {
  std::uint32_t max_sessions = 0;
  transaction_limits transactions;
};

/// Between nodes.
struct history_hello {
  bool is_upgraded = true;  ///< constant; nodes of protocol 10 read it
  bootstrap_limits limits;
  bool has_bootstrapped = false;  ///< the sender is an initial node; nodes of protocol 10 read it
};

/// Follows the `history_hello`.
struct recovery_hello {
  std::uint64_t last_plan = 0;  ///< of a forced recovery that the sender has executed or inherited
  std::uint64_t plans = 0;      ///< the number of those
  bool is_pending = false;
  std::uint64_t pending_plan = 0;  ///< 0 until it is computed
};

/// Follows the `recovery_hello`, from `one_history_version` on.
struct bootstrap_hello {
  bool has_served = false;          ///< the sender's bootstrap is over
  std::uint64_t receiver_disk = 0;  ///< as the sender knows it; 0: not at all
};

struct mesh_hello {
  adapters::peer_hello peer;
  shard_hello shard;
  std::optional<history_hello> history;  ///< between nodes, like `recovery` and `bootstrap`
  runtime::client_calls calls;           ///< from a client
  recovery_hello recovery{};
  bootstrap_hello bootstrap{};

  bool is_sharded() const { return peer.from.agrees_by == mesh_protocol; }
};

/// The second step of the handshake between nodes.
struct introduction {
  disk_ledger ledger;
  std::string client_address;
  byte_view map;  ///< empty unless it is newer than the receiver's
};
struct progress_notice {
  std::uint64_t map_version = 0;
  std::uint64_t mark = 0;
};
struct map_request {
  std::uint64_t known_version = 0;
};
struct map_response {
  byte_view map;  ///< empty if there is no newer one
};
/// From a node to its clients.
struct node_directory {
  std::uint64_t map_version = 0;
  std::map<node_id, std::string> client_addresses;  ///< of the nodes that it reaches
};
/// A `space_report`. Between nodes.
struct space_notice {
  std::uint64_t quota = 0;
  std::uint64_t headroom = 0;
};
/// Of a service's state machine. Every node stores it.
struct machine_history {
  machine_program original;  ///< that the service was created with
  machine_program required;  ///< all nodes have had it at the same time
};
/// Between nodes: before the introduction, and after a change.
struct machine_notice {
  machine_program own;
  std::optional<machine_history> history;  ///< empty until the sender has joined
};
/// The sender knows the disks of the remaining initial nodes. Between nodes.
struct bootstrap_notice {
  std::uint64_t cluster_id = 0;  ///< a hash of those disks
  std::uint64_t nodes = 0;       ///< their number
  bool is_settled = false;       ///< all of them are known to have sent this ID
  friend bool operator==(bootstrap_notice const&, bootstrap_notice const&) = default;
};
/// What has happened since a plan was executed. It only grows.
struct recovery_progress {
  std::uint64_t plan = 0;
  std::set<group_id> recreated{};
  std::set<transaction> dismissed{};  ///< torn, and repaired by the operator
  // In doubt, and resolved by the operator:
  std::set<transaction> committed{};
  std::set<transaction> aborted{};

  std::size_t size() const noexcept {
    return recreated.size() + dismissed.size() + committed.size() + aborted.size();
  }
};
/// Between nodes.
struct recovery_notice {
  std::uint64_t pending_plan = 0;
  byte_view request;  ///< ignored; 0.3.0 may send a `recovery_request`
  byte_view history;  ///< a `recovery_history`, or empty
  recovery_progress progress;
};
/// The service was restored from a backup. Every node stores it. From `one_history_version` on.
struct restore_notice {
  std::uint64_t ancestor = 0;  ///< the cluster ID in the backup
  std::uint64_t era_floor = 0;
};
/// For the `cluster_clock`. Between nodes, from `evolution_version` on.
struct clock_notice {
  std::uint64_t unix_ms = 0;
};
/// For the `leader_balancer`. Between nodes, from `one_history_version` on.
struct reach_notice {
  std::uint32_t peers = 0;  ///< that the sender is connected to
};
using mesh_notice = std::variant<introduction, progress_notice, map_request, map_response,
                                 node_directory, space_notice, machine_notice, bootstrap_notice,
                                 recovery_notice, restore_notice, clock_notice, reach_notice>;

enum class call_verb : std::uint8_t { propose, query, cancel, respond };
constexpr call_verb last_value(call_verb) noexcept { return call_verb::respond; }

struct call_record {
  call_verb verb = call_verb::propose;
  group_id group = 0;
  std::uint64_t number = 0;  ///< chosen by the requester
  std::uint32_t node = 0;    ///< a request's destination; a response's leader hint, or 0
  std::uint32_t count = 0;   ///< the responses that a request expects; a response's offset
  byte_view bytes = {};
  outcome what = outcome::unknown;
  refusal reason = refusal::stopped;
};

constexpr std::uint32_t wire_node(node_id node_or_replica) noexcept {
  return static_cast<std::uint32_t>(node_of(node_or_replica).value);
}

// Some members of a `call_record` have a second meaning:
// - a request's `what` tells its flow: `pending` if it is paced, `response` if it is urgent;
// - the `reason` of a response to an urgent request is `impossible`, unless it is a refusal;
// - `overloaded` travels as `full` with one byte.

inline call_record in_flow(flow_id flow, call_record request) noexcept {
  if (flow != flow_id{}) request.what = flow.is_paced() ? outcome::pending : outcome::response;
  return request;
}
/// Each sender has one flow.
inline flow_id flow_of(call_record const& request, std::uint64_t sender) noexcept {
  if (request.what == outcome::response) return flow_id::urgent();
  return request.what == outcome::pending ? flow_id::of(mix64(sender)) : flow_id{};
}
inline bool is_urgent(call_record const& record) noexcept {
  return record.what == outcome::response &&
         (record.verb == call_verb::propose || record.reason == refusal::impossible);
}

inline call_record response_record(group_id group, std::uint64_t number, answer const& what,
                                   flow_id flow = {}) {
  static constexpr std::array overload_mark{std::byte{1}};
  call_record record{
      call_verb::respond, group,         number,    wire_node(what.leader.value_or(node_id{})),
      what.offset,        what.response, what.what, what.reason};
  if (what.what == outcome::response && flow == flow_id::urgent())
    record.reason = refusal::impossible;
  if (what.what == outcome::refused && what.reason == refusal::overloaded) {
    record.reason = refusal::full;
    record.bytes = overload_mark;
  }
  return record;
}

inline answer answer_in(call_record const& response) {
  answer what{response.what, response.count, response.bytes, response.reason, {}};
  if (response.node != 0) what.leader = node_id{response.node};
  if (what.what == outcome::refused && what.reason == refusal::full && !what.response.empty())
    return refused(refusal::overloaded);
  return what;
}

using runtime::ends_request;

inline constexpr error unexpected_frame{errc::bad_input, "frame: not expected here", 0};

template <class... Values>
std::vector<std::byte> mesh_bytes(Values const&... values) {
  std::vector<std::byte> bytes;
  machine::detail::append(bytes, values...);
  return bytes;
}

/// Leaves out the calls that do not fit.
inline std::vector<std::byte> hello_bytes(mesh_hello const& hello) {
  std::vector<std::byte> bytes = mesh_bytes(hello.peer, hello.shard);
  if (hello.history)
    machine::detail::append(bytes, *hello.history, hello.recovery, hello.bootstrap);
  if (hello.calls.empty()) return bytes;
  std::size_t const room = runtime::max_hello_bytes - runtime::peer_frame_bytes(bytes.size());
  machine::detail::append(bytes, runtime::shortened(hello.calls, room));
  return bytes;
}

/// Of a protocol that `check_hello` rejects, it reads only the `peer_hello`.
inline result<mesh_hello> read_mesh_hello(byte_view body) {
  mesh_hello hello;
  detail::byte_reader reader{body};
  if (!reader.get(hello.peer)) return reader.error();
  if (!hello.is_sharded() || !adapters::is_understood(hello.peer)) return hello;
  if (!reader.get(hello.shard)) return reader.error();
  if (reader.at() == body.size()) return hello;
  bool const is_read = hello.peer.from.node == node_id{}
                           ? reader.get(hello.calls)
                           : reader.get(hello.history.emplace()) && reader.get(hello.recovery) &&
                                 (reader.at() == body.size() || reader.get(hello.bootstrap));
  if (!is_read) return reader.error();
  return hello;
}

/// Stops at the first record that is malformed, or for which `accept` returns false.
template <class Accept>
std::optional<error> read_calls(byte_view body, Accept accept) {
  for (detail::byte_reader reader{body}; reader.at() != body.size();) {
    std::size_t const start = reader.at();
    call_record record;
    if (!reader.get(record)) return reader.error();
    if (!accept(record)) return error{errc::bad_input, "call: not allowed here", start};
  }
  return std::nullopt;
}

inline constexpr std::size_t max_refusal_text = 400;
/// Begins the refusal of another cluster name, which has no dedicated reason in this protocol.
inline constexpr char const* another_cluster_text = "another cluster (";

inline adapters::peer_refusal mesh_refusal(
    std::string_view text, adapters::hello_refusal why = adapters::hello_refusal::other_members) {
  return {why, adapters::printable(text, max_refusal_text), mesh_protocol};
}

inline std::string refusal_text(adapters::peer_refusal const& sent) {
  if (sent.expected != mesh_protocol) return "it runs a single group, not a sharded service";
  if (sent.why == adapters::hello_refusal::another_agreement) return adapters::to_text(sent);
  // A node of an unsupported protocol names both versions, but not the remedy.
  for (std::uint32_t theirs = 0; theirs < oldest_protocol_version; ++theirs) {
    std::string text = adapters::to_text(
        adapters::refused_for(adapters::hello_refusal::another_protocol, protocol_version, theirs));
    if (text.starts_with(sent.found + ":")) return text;
  }
  return adapters::printable(sent.found, max_refusal_text);
}

/// The checks that apply to both nodes and clients.
inline std::optional<adapters::peer_refusal> check_hello(mesh_hello const& theirs,
                                                         mesh_hello const& ours) {
  using adapters::hello_refusal;
  if (!theirs.is_sharded())
    return mesh_refusal("a single group", adapters::hello_refusal::another_agreement);
  if (!adapters::is_understood(theirs.peer))
    return mesh_refusal(adapters::to_text(adapters::another_protocol(theirs.peer)));
  if (theirs.shard.oldest > mesh_version || theirs.shard.version < ours.shard.oldest) {
    return mesh_refusal("another sharding protocol version (" +
                        std::to_string(theirs.shard.version) + " instead of " +
                        std::to_string(mesh_version) + ")");
  }
  if (theirs.peer.from.cluster != ours.peer.from.cluster) {
    return mesh_refusal(another_cluster_text + theirs.peer.from.cluster + " instead of " +
                        ours.peer.from.cluster + ")");
  }
  if (theirs.shard.settings.machine == ours.shard.settings.machine) return std::nullopt;
  if (theirs.history && ours.history) return std::nullopt;  // their `machine_notice`s decide
  return mesh_refusal("another machine: its type or version differs",
                      adapters::hello_refusal::another_machine);
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
