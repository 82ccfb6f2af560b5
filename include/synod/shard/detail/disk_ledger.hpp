// SPDX-License-Identifier: BSL-1.0
// Detects wiped, reverted and copied disks, and second bootstraps.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"

namespace synod::inline SYNOD_ABI::detail::sharding {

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

  void add_boot(node_id owner, disk_record const& now) {
    if (boots.size() >= max_boots) boots.erase(boots.begin());
    boots.push_back({now.boot, now.process, now.mark});
    disks[owner] = now;
  }

  bool disagrees_on(node_id node, disk_ledger const& other) const {
    auto const mine = disks.find(node);
    auto const theirs = other.disks.find(node);
    return mine != disks.end() && theirs != other.disks.end() &&
           SYNOD_MUTANT(mesh_admits_wiped_disk, mine->second.disk != theirs->second.disk, false);
  }

  /// What `witness` proves to be wrong with the owner's disk; null if nothing.
  char const* fault_of(node_id owner, disk_ledger const& witness) const {
    auto const found = witness.disks.find(owner);
    if (found == witness.disks.end()) return nullptr;
    if (disagrees_on(owner, witness)) return "has another disk than the one known for it";
    disk_record const& seen = found->second;
    if (seen.boot < boots.front().boot) return nullptr;
    auto at = std::find_if(boots.begin(), boots.end(), [&](boot_record const& each) {
      return each.boot == seen.boot && each.process == seen.process;
    });
    if (at == boots.end()) return "has run on another copy of its directory";
    ++at;
    bool const is_behind = at != boots.end() && at->first_mark < seen.mark;
    if (SYNOD_MUTANT(mesh_admits_reverted_disk, !is_behind, true)) return nullptr;
    return "has less on its disk than it acknowledged: state was lost";
  }

  /// Returns whether a disk or a boot was new.
  bool merge(disk_ledger const& other) {
    bool is_new = false;
    for (auto const& [node, theirs] : other.disks) {
      auto const [at, is_added] = disks.try_emplace(node, theirs);
      disk_record& mine = at->second;
      if (mine.disk != theirs.disk) continue;
      is_new |= is_added || mine.boot < theirs.boot;
      if (std::tie(mine.boot, mine.mark) < std::tie(theirs.boot, theirs.mark)) mine = theirs;
    }
    return is_new;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::sharding
