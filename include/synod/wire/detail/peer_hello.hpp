// SPDX-License-Identifier: BSL-1.0
// What two nodes say before anything else, and why one of them may not go on.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/members.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// The longest text in a hello.
inline constexpr std::size_t max_peer_text = 64;

/// Instead of the founders: of a node that joins a cluster, and does not know yet which.
inline constexpr std::string_view any_founders = "*";

namespace detail {
/// Instead of the founders: of a `node_probe`. No cluster has them.
inline constexpr std::string_view probe_founders = "a recovery's check";
}  // namespace detail

/// Who a node is, as it says itself.
struct peer_identity {
  std::string cluster;  ///< the same on all nodes of one cluster; at most 64 characters
  node_id node;
  synod::life life;
  /// Of the disk: drawn when it was founded, and kept on it.
  std::uint64_t incarnation = 0;
  /// Drawn anew by every process: two that run from copies of one disk tell themselves apart.
  std::uint64_t process = 0;
  std::string about;  ///< anything the host wants the others to know; at most 64 characters
  /// The nodes that founded the cluster (`list_of`), whoever belongs to it today: with another
  /// list, another majority would have decided.
  std::string founders = {};
  std::string agrees_by = {};  ///< the protocol: "raft", "paxos", "zab"

  friend bool operator==(peer_identity const&, peer_identity const&) = default;
};

/// The first frame of either side. Programs of later versions may say more behind it.
struct peer_hello {
  std::uint32_t protocol = protocol_version;
  peer_identity from;
  node_id to;
  std::uint32_t oldest = oldest_protocol_version;  ///< that the sender works together with

  friend bool operator==(peer_hello const&, peer_hello const&) = default;
};

/// Why a hello is refused.
enum class hello_refusal : std::uint8_t {
  another_protocol,
  another_cluster,
  own_id,               ///< it claims the id of the node it speaks to
  not_addressed,        ///< meant for another node
  unknown_node,         ///< not among the peers
  wrong_direction,      ///< of two nodes, the one with the lower id dials; `expected`: where
  another_incarnation,  ///< another disk than the one known for that node, or a stolen id
  older_life,           ///< a later life of that node was met before
  second_process,       ///< the same life, in another process: a copied disk
  not_recorded,         ///< the incarnation could not be stored
  no_hello,             ///< it said nothing in time
  stops,                ///< of a peer that was let in: this node stops
  other_members,        ///< it was given other nodes than a cluster that runs
  other_founders,       ///< the same, and neither of the two has a leader yet
  another_agreement,    ///< `peer_identity::agrees_by`
  another_machine,      ///< of a client; `found`: the number of a call that differs
  another_history,    ///< the two nodes come from different bootstraps, and the sender has entries
  another_bootstrap,  ///< the same, but the sender has no entries
  lost_state,         ///< the sender has less than it acknowledged
  lost_disk,          ///< the sender, node `found`, does not have the disk that the cluster knows
  superseded,         ///< the ID, `found`, has been given to another disk
  // From `one_history_version` on.
  another_quorum_rule,
  another_platform,
  not_added,                ///< no administrator has added node `found`
  not_a_node,               ///< the certificate of node `found` does not name its host, `expected`
  lacks_rules,              ///< to a client: see `access_requirement`
  another_initial_machine,  ///< other versions or types, and neither of the two has entries
};
constexpr hello_refusal last_value(hello_refusal) { return hello_refusal::another_initial_machine; }

namespace detail {
inline constexpr char const* lacks_rules_text =
    "the cluster requires access rules, and this node has none, so it serves no client";
}  // namespace detail

/// A refusal as it travels. `found` is what the hello said, `expected` what it had to say; of what,
/// depends on `why`.
struct peer_refusal {
  hello_refusal why = hello_refusal::no_hello;
  std::string found;
  std::string expected;

  friend bool operator==(peer_refusal const&, peer_refusal const&) = default;
};

/// Whether the refused node has run on another copy of its disk.
constexpr bool is_for_a_copy(hello_refusal why) noexcept {
  return why == hello_refusal::older_life || why == hello_refusal::second_process;
}

inline peer_refusal refused_for(hello_refusal why, std::uint64_t found, std::uint64_t expected) {
  return {why, std::to_string(found), std::to_string(expected)};
}

/// Text from the network as it may stand in a log: at most so many characters, and nothing but
/// printable ASCII.
inline std::string printable(std::string_view text, std::size_t longest = max_peer_text) {
  std::string shown(text.substr(0, longest));
  for (char& c : shown) {
    if (c < ' ' || c > '~') c = '?';
  }
  return shown;
}

inline peer_refusal refused_for(hello_refusal why, std::string_view found,
                                std::string_view expected) {
  return {why, printable(found), printable(expected)};
}

/// A refusal in words, the same on both sides.
inline std::string to_text(peer_refusal const& r) {
  std::string const found = printable(r.found);
  std::string const expected = printable(r.expected);
  std::string const instead = " (" + found + " instead of " + expected + ")";
  char const* const only_clients =
      "this port accepts only clients: nodes connect to the address in `peers`";
  switch (r.why) {
    case hello_refusal::another_protocol:
      for (std::string const* version : {&found, &expected}) {
        if (std::strtoul(version->c_str(), nullptr, 10) < oldest_protocol_version) {
          return "another protocol version" + instead +
                 ": programs before synod 0.3.0 cannot connect to this release; upgrade that side";
        }
      }
      return "another protocol version" + instead;
    case hello_refusal::another_cluster: return "another cluster" + instead;
    case hello_refusal::own_id:
      return "node " + found + " was contacted by a node with the same ID";
    case hello_refusal::not_addressed:
      if (expected == "0") return only_clients;
      return "meant for node " + found + ", reached node " + expected;
    case hello_refusal::unknown_node: return "node " + found + " is not among the peers";
    case hello_refusal::wrong_direction:
      return "it dials node " + found + " itself, at " + expected +
             ": is that node listening there?";
    case hello_refusal::another_incarnation:
      if (expected == "0")
        return "the cluster was recovered without this node: it must join with a new ID";
      return "another disk than the one known for this node" + instead +
             ": check the path. A node that has lost its disk needs a new ID";
    case hello_refusal::older_life:
      return "stale data directory: boot count " + found + ", previously " + expected;
    case hello_refusal::second_process:
      return "a second process of the same node with boot count " + found +
             ": is its data directory a copy?";
    case hello_refusal::not_recorded: return "incarnation " + found + " could not be recorded";
    case hello_refusal::no_hello: return "no hello within " + expected + " ms";
    case hello_refusal::stops: return "it stops";
    case hello_refusal::other_members:
    case hello_refusal::other_founders:
    case hello_refusal::another_agreement:
      // A client names neither nodes nor a protocol.
      if (found.empty())
        return "this port accepts only nodes: connect to the node's `clients` address";
      if (expected.empty()) return only_clients;
      if (r.why == hello_refusal::another_agreement) return "another consensus protocol" + instead;
      return "node list mismatch" + instead;
    case hello_refusal::another_machine:
      return "another machine: call " + found +
             " has different types in the client and the service";
    case hello_refusal::another_history:
    case hello_refusal::another_bootstrap:
      return "the two nodes come from different bootstraps" + instead;
    case hello_refusal::lost_state:
      return "state was lost: the log has " + found + ", but acknowledged " + expected;
    case hello_refusal::lost_disk:
      return "node " + found + " has another disk than the one known for it";
    case hello_refusal::superseded:
      return "node " + found + " was removed, and its ID has been given to another disk";
    case hello_refusal::another_quorum_rule:
      return "nodes " + found + " and " + expected +
             " have different quorum rules, which could elect two leaders and lose writes: run the "
             "same rule on all nodes";
    case hello_refusal::another_platform:
      return "another platform" + instead +
             ", on which a command could have another result: run all nodes on one, or clear "
             "`platform` if no command depends on it";
    case hello_refusal::not_added:
      return "node " + found +
             " is not known as a member: with authentication, an administrator adds a node before "
             "it joins";
    case hello_refusal::not_a_node:
      return "the certificate of node " + found + " does not name its host " + expected +
             ": add that to its subjectAltName, or give all nodes `node_names` or "
             "`peer_authorities`";
    case hello_refusal::lacks_rules: return detail::lacks_rules_text;
    case hello_refusal::another_initial_machine:
      return "another version of the state machine: bootstrap with one program, and upgrade "
             "afterwards";
  }
  return "unknown reason";
}

/// What a node knows of the one that says hello; empty: nothing yet.
struct known_peer {
  std::optional<std::uint64_t> incarnation;
  std::optional<synod::life> life;
  std::uint64_t process = 0;  ///< of that life
  bool is_guest = false;      ///< where it listens is not known: it may dial, whatever its id
};

/// Whether its sender and this program understand each other.
constexpr bool is_understood(peer_hello const& hello) noexcept {
  return hello.protocol >= oldest_protocol_version && hello.oldest <= protocol_version;
}
inline peer_refusal another_protocol(peer_hello const& hello) {
  return refused_for(hello_refusal::another_protocol, hello.protocol, protocol_version);
}

/// Whether two nodes can be of one cluster.
inline bool may_belong_together(peer_identity const& a, peer_identity const& b) {
  return a.founders == b.founders || a.founders == any_founders || b.founders == any_founders;
}

/// Judges a hello: empty, or why it is refused. `dialled`: the node that was dialled; empty where
/// the other side dialled. `known`: empty for a node that is not among the peers.
inline std::optional<peer_refusal> judge(peer_hello const& hello, peer_identity const& self,
                                         std::optional<node_id> dialled,
                                         std::optional<known_peer> const& known) {
  peer_identity const& from = hello.from;
  auto const refused = [](hello_refusal why, std::uint64_t found, std::uint64_t expected) {
    return std::optional(refused_for(why, found, expected));
  };
  if (!is_understood(hello)) return another_protocol(hello);
  if (from.cluster != self.cluster) {
    return refused_for(hello_refusal::another_cluster, from.cluster, self.cluster);
  }
  if (from.agrees_by != self.agrees_by) {
    auto const protocol_of = [](peer_identity const& who) {  // none is what a client says
      return who.agrees_by.empty() && who.node != node_id{} ? "one without a name" : who.agrees_by;
    };
    return refused_for(hello_refusal::another_agreement, protocol_of(from), protocol_of(self));
  }
  if (!may_belong_together(from, self)) {
    return refused_for(hello_refusal::other_members, from.founders, self.founders);
  }
  if (from.node == self.node)
    return refused(hello_refusal::own_id, from.node.value, self.node.value);
  if (hello.to != self.node) {
    return refused(hello_refusal::not_addressed, hello.to.value, self.node.value);
  }
  if (dialled && *dialled != from.node) {
    return refused(hello_refusal::not_addressed, dialled->value, from.node.value);
  }
  if (!known) return refused(hello_refusal::unknown_node, from.node.value, 0);
  if (!dialled && self.node < from.node && !known->is_guest) {
    return refused(hello_refusal::wrong_direction, from.node.value, self.node.value);
  }
  if (known->incarnation && *known->incarnation != from.incarnation) {
    return refused(hello_refusal::another_incarnation, from.incarnation, *known->incarnation);
  }
  if (known->life && from.life < *known->life) {
    return refused(hello_refusal::older_life, from.life.value, known->life->value);
  }
  if (known->life == from.life && known->process != from.process) {
    return refused(hello_refusal::second_process, from.life.value, known->life->value);
  }
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::adapters

BOOST_HANA_ADAPT_STRUCT(synod::adapters::peer_identity, cluster, node, life, incarnation, process,
                        about, founders, agrees_by);
BOOST_HANA_ADAPT_STRUCT(synod::adapters::peer_hello, protocol, from, to, oldest);
BOOST_HANA_ADAPT_STRUCT(synod::adapters::peer_refusal, why, found, expected);

namespace synod::inline SYNOD_ABI::adapters {

/// Errors: as of `decode`. Of another version whose hello looks different, only that is read, and
/// it is not understood.
inline result<peer_hello> read_hello(std::span<std::byte const> body) {
  auto whole = decode_prefix<peer_hello>(body);
  if (whole) return std::move(whole->first);
  auto const version = decode_prefix<std::uint32_t>(body);
  if (!version || version->first == protocol_version) return whole.error();
  peer_hello hello;
  hello.protocol = hello.oldest = version->first;
  return hello;
}

}  // namespace synod::inline SYNOD_ABI::adapters
