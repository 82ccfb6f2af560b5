// SPDX-License-Identifier: BSL-1.0
// Decides whether two nodes may work together, and whether this one must stop, in plain and sharded
// services alike. Each wire protocol converts its handshake to `node_evidence`.
// docs/data-safety.md states the rules.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/node/cluster_history.hpp"
#include "synod/runtime/node/durable_marks.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/wire/detail/peer_hello.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Nodes that are all empty bootstrap, even if their `peers` omit members that have the data. Those
/// dial them. So a new node stops for an outsider that has served with another disk under its ID,
/// until it has run for this long without a restart, and has other members. Later, a forgotten node
/// of an abandoned cluster cannot stop it.
inline constexpr duration bootstrap_probation = minutes(10);

/// A new cluster of one, or of shards, needs no election timeout. So it serves only after this
/// time, in which every running node that has a member at its address dials it.
inline duration listening_period(adapters::peer_options const& links) noexcept {
  duration const pause = links.longest_pause;
  return {pause.ns + pause.ns / 2};
}
inline constexpr std::string_view listening_text =
    "first start: listening for nodes of an earlier cluster";

inline constexpr std::string_view bootstrap_wait_prefix = "bootstrap waits for node ";

inline std::string bootstrap_wait_text(node_list const& missing) {
  return std::string{bootstrap_wait_prefix} + adapters::list_of(missing) +
         ", which may hold the cluster's data, as this node has none. Start every initial node. To "
         "form a new cluster without them, set bootstrap to majority; to add this node to a "
         "running cluster, empty its directory and let it join";
}

/// One start of a node.
struct boot_evidence {
  std::uint64_t boot = 0;
  std::uint64_t process = 0;
  durable_position found;  ///< on the disk at this start
};

/// What one node has seen of a disk that ran under the other's ID.
struct disk_sighting {
  std::uint64_t disk = 0;
  /// Set if the ID belongs to this disk: the generation of that assignment.
  std::optional<std::uint64_t> owns_id = {};
  std::uint64_t boot = 0;
  std::optional<std::uint64_t> process = {};  ///< of that boot
  durable_position reached = {};              ///< in that boot
};

/// One side of a handshake. What a protocol does not send stays empty, and proves nothing.
struct node_evidence {
  node_id node;
  std::uint64_t disk = 0;
  std::vector<boot_evidence> boots;  ///< the latest ones, oldest first; not empty
  std::vector<disk_sighting> seen = {};
  std::uint64_t generation = 0;  ///< 0 unless the log has assigned the ID to this disk
  durable_position position = {};
  cluster_history history = {};
  bool is_provisional = false;  ///< an initial member that it has not met may show another history
  bool has_entries = false;
};

inline node_evidence evidence_of(adapters::peer_identity const& who) {
  return {who.node, who.incarnation, {{who.life.value, who.process, {}}}};
}

struct admission_fault {
  adapters::peer_refusal reason;
  node_id subject;  ///< whose disk is wrong; 0: the histories differ
};

/// Empty members: the peer is admitted, and this node continues.
struct admission {
  std::optional<admission_fault> rejects;
  std::optional<admission_fault> fences;
};

/// Why the two cannot be one history; empty if they can.
inline std::optional<adapters::peer_refusal> conflict_between(cluster_history const& own,
                                                              cluster_history const& other) {
  auto const differ = [](std::string const& what, std::uint64_t found, std::uint64_t expected) {
    return adapters::peer_refusal{adapters::hello_refusal::another_history,
                                  what + std::to_string(found), std::to_string(expected)};
  };
  if (own.cluster_id != 0 && other.cluster_id != 0) {
    if (own.cluster_id == other.cluster_id) return std::nullopt;
    return differ("cluster ID ", other.cluster_id, own.cluster_id);
  }
  if (own.is_upgraded && other.is_upgraded) return std::nullopt;  // they never compared disks
  for (initial_disk const& each : other.disks) {
    std::uint64_t const known = own.disk_of(each.node).value_or(each.incarnation);
    if (known == each.incarnation) continue;
    return differ("node " + std::to_string(each.node.value) + " on disk ", each.incarnation, known);
  }
  return std::nullopt;
}

/// What the sighting proves to be wrong with the owner's disk.
inline std::optional<adapters::peer_refusal> disk_fault(node_evidence const& owner,
                                                        disk_sighting const& seen) {
  if (seen.disk != owner.disk) {
    if (!seen.owns_id || owner.generation > *seen.owns_id) return std::nullopt;
    if (*seen.owns_id > owner.generation && owner.has_entries)
      return adapters::refused_for(adapters::hello_refusal::superseded, owner.node.value, 0);
    return adapters::refused_for(adapters::hello_refusal::another_incarnation, owner.disk,
                                 seen.disk);
  }
  boot_evidence const& current = owner.boots.back();
  if (seen.process && seen.boot >= owner.boots.front().boot) {
    if (seen.boot > current.boot)
      return adapters::refused_for(adapters::hello_refusal::older_life, current.boot, seen.boot);
    if (std::ranges::none_of(owner.boots, [&](boot_evidence const& each) {
          return each.boot == seen.boot && each.process == seen.process;
        }))
      return adapters::refused_for(adapters::hello_refusal::second_process, current.boot,
                                   seen.boot);
  }
  // What a restarted node has learned from a third one must not hide a loss.
  auto const later = std::ranges::find_if(
      owner.boots, [&](boot_evidence const& each) { return each.boot > seen.boot; });
  durable_position held = later != owner.boots.end() ? later->found : current.found;
  if (seen.boot == current.boot) held = owner.position;
  if (held >= seen.reached) return std::nullopt;
  return adapters::peer_refusal{adapters::hello_refusal::lost_state, held.text(),
                                seen.reached.text()};
}

inline std::optional<admission_fault> disk_fault(node_evidence const& owner,
                                                 node_evidence const& witness) {
  for (disk_sighting const& each : witness.seen) {
    if (auto const reason = disk_fault(owner, each)) return admission_fault{*reason, owner.node};
  }
  return std::nullopt;
}

inline admission admit(node_evidence const& self, node_evidence const& peer) {
  std::optional<admission_fault> theirs = disk_fault(peer, self);
  if (theirs && adapters::is_for_a_copy(theirs->reason.why)) return {theirs, {}};
  std::optional<adapters::peer_refusal> conflict = conflict_between(self.history, peer.history);
  if (!conflict) {
    std::optional<admission_fault> const own = disk_fault(self, peer);
    return {theirs ? theirs : own, own};
  }

  admission verdict{admission_fault{*conflict, {}}, {}};
  std::uint64_t const known = peer.history.disk_of(self.node).value_or(self.disk);
  bool const is_replaced = known != self.disk && self.history.disk_of(self.node) == self.disk;
  if (self.is_provisional) {
    if (is_replaced) {
      verdict.fences = {
          adapters::refused_for(adapters::hello_refusal::another_incarnation, self.disk, known),
          self.node};
    } else if (peer.has_entries) {
      verdict.fences = verdict.rejects;
    }
  }
  bool const compares_ids = self.history.cluster_id != 0 && peer.history.cluster_id != 0;
  if (theirs && theirs->reason.why == adapters::hello_refusal::another_incarnation &&
      !compares_ids) {
    verdict.rejects = theirs;  // the better advice
  } else if (!self.has_entries && verdict.fences && is_replaced) {
    verdict.rejects = {
        adapters::refused_for(adapters::hello_refusal::lost_disk, self.node.value, 0), self.node};
  } else if (!self.has_entries) {
    verdict.rejects->reason.why = adapters::hello_refusal::another_bootstrap;
  }
  return verdict;
}

}  // namespace synod::inline SYNOD_ABI::runtime
