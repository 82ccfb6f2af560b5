// SPDX-License-Identifier: BSL-1.0
// What a sharded node knows of all disks, as it is stored and sent.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/runtime/node/admission.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// One start of a node.
struct boot_record {
  std::uint64_t boot = 0;
  std::uint64_t process = 0;     ///< random
  std::uint64_t first_mark = 0;  ///< found on the disk at this start
};

/// The latest known state of a node's disk.
struct disk_record {
  std::uint64_t disk = 0;
  std::uint64_t boot = 0;
  std::uint64_t process = 0;
  std::uint64_t mark = 0;  ///< a counter that a busy node raises, and announces once it is durable
};

/// Nodes store this, and exchange it in every handshake.
struct disk_ledger {
  static constexpr std::size_t max_boots = 16;

  std::vector<node_id> initial_nodes;
  std::vector<boot_record> boots;        ///< the owner's last ones, oldest first
  std::map<node_id, disk_record> disks;  ///< including the owner's

  bool is_valid_for(node_id owner) const { return !boots.empty() && disks.contains(owner); }

  bool is_initial(node_id node) const {
    return std::find(initial_nodes.begin(), initial_nodes.end(), node) != initial_nodes.end();
  }

  std::size_t initial_disks() const {
    std::size_t count = 0;
    for (node_id const node : initial_nodes) count += disks.count(node);
    return count;
  }

  /// 0 unless all these disks are known, and there is one.
  std::uint64_t hash_of_disks(std::vector<node_id> const& nodes) const {
    std::uint64_t sum = 0;
    for (node_id const node : nodes) {
      if (!disks.contains(node)) return 0;
      sum += mix64(disks.at(node).disk + mix64(node.value));
    }
    return nodes.empty() ? 0 : sum | 1;
  }

  void add_boot(node_id owner, disk_record const& now) {
    if (boots.size() >= max_boots) boots.erase(boots.begin());
    boots.push_back({now.boot, now.process, now.mark});
    disks[owner] = now;
  }

  /// The owner's side of a handshake with `other`. Requires `is_valid_for(owner)`.
  runtime::node_evidence evidence(node_id owner, node_id other) const {
    runtime::node_evidence all{owner, disks.at(owner).disk, {}};
    for (boot_record const& each : boots)
      all.boots.push_back({each.boot, each.process, {0, each.first_mark}});
    all.position = {UINT64_MAX, 0};  // within one boot, a mark is announced once it is durable
    if (auto const found = disks.find(other); found != disks.end()) {
      disk_record const& seen = found->second;
      all.seen.push_back({seen.disk, 0, seen.boot, seen.process, {0, seen.mark}});
    }
    for (node_id const node : initial_nodes) {
      if (disks.contains(node)) all.history.disks.push_back({node, disks.at(node).disk});
    }
    all.has_entries = 2 * initial_disks() > initial_nodes.size();
    return all;
  }

  /// Returns whether a disk or a boot was new. Later boots of the `witnessed` nodes are ignored:
  /// the other side may have admitted a reverted copy.
  bool merge(disk_ledger const& other, std::set<node_id> const& witnessed = {}) {
    bool is_new = false;
    for (auto const& [node, theirs] : other.disks) {
      auto const [at, is_added] = disks.try_emplace(node, theirs);
      disk_record& mine = at->second;
      if (mine.disk != theirs.disk) continue;
      if (theirs.mark < mine.mark) continue;  // a later boot with a lower mark is a reverted copy
      if (theirs.boot == mine.boot && theirs.process != mine.process) continue;  // one is a copy
      if (theirs.boot > mine.boot && witnessed.contains(node)) continue;
      is_new |= is_added || mine.boot < theirs.boot;
      if (std::tie(mine.boot, mine.mark) < std::tie(theirs.boot, theirs.mark)) mine = theirs;
    }
    return is_new;
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
