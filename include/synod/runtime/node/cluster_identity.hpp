// SPDX-License-Identifier: BSL-1.0
// What a node tells its clients about its cluster, and how two such identities are related.
//
// From `one_history_version` on, it is the first frame to a client, as a `message`, and is sent
// again when it changes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct cluster_identity {
  struct disk {
    std::uint64_t node = 0;
    std::uint64_t id = 0;
  };
  /// So that the frame fits `max_hello_bytes`.
  static constexpr std::size_t max_disks = 16;

  std::uint64_t id = 0;         ///< 0: compare the disks
  std::uint64_t restored = 0;   ///< the floor of the era that gave it a new identity, or 0
  std::uint64_t recovered = 0;  ///< of the last forced recovery that kept the identity, or 0
  std::uint64_t ancestor = 0;   ///< a name of the cluster that it was restored from; 0: not known
  bool excludes_older_nodes = false;   ///< all members send an identity
  std::vector<std::uint64_t> names{};  ///< that a descendant may have as its `ancestor`
  std::vector<disk> disks{};           ///< of initial members
  bool is_waiting = false;  ///< for the bootstrap, so it may yet become part of any history

  /// The node has not become part of a cluster yet.
  bool is_blank() const noexcept { return is_waiting || (id == 0 && disks.empty()); }
};

inline std::vector<std::byte> encode_identity(cluster_identity const& of) {
  std::vector<std::byte> bytes;
  auto const put = [&](std::uint64_t number) { machine::detail::append(bytes, number); };
  for (std::uint64_t const each : {of.id, of.restored, of.recovered, of.ancestor}) put(each);
  put((of.excludes_older_nodes ? 1U : 0U) | (of.is_waiting ? 2U : 0U));
  put(of.names.size());
  for (std::uint64_t const name : of.names) put(name);
  put(of.disks.size());
  for (cluster_identity::disk const& each : of.disks) put(each.node), put(each.id);
  return bytes;
}

/// Ignores trailing bytes, which later protocols may add.
inline std::optional<cluster_identity> decode_identity(std::span<std::byte const> bytes) {
  cluster_identity read;
  synod::detail::byte_reader from{bytes};
  std::uint64_t flags = 0;
  std::uint64_t count = 0;
  if (!(from.get(read.id) && from.get(read.restored) && from.get(read.recovered) &&
        from.get(read.ancestor) && from.get(flags) && from.get(count)) ||
      flags > 3 || count > cluster_identity::max_disks)
    return std::nullopt;
  read.excludes_older_nodes = (flags & 1) != 0;
  read.is_waiting = (flags & 2) != 0;
  for (; count != 0; --count) {
    if (!from.get(read.names.emplace_back())) return std::nullopt;
  }
  if (!from.get(count) || count > cluster_identity::max_disks) return std::nullopt;
  for (; count != 0; --count) {
    cluster_identity::disk& each = read.disks.emplace_back();
    if (!from.get(each.node) || !from.get(each.id)) return std::nullopt;
  }
  return read;
}

/// The initial members for which both know the same disk, less those for which they differ.
inline int disk_balance(cluster_identity const& a, cluster_identity const& b) noexcept {
  int balance = 0;
  for (cluster_identity::disk const& ours : a.disks) {
    for (cluster_identity::disk const& theirs : b.disks) {
      if (ours.node == theirs.node) balance += ours.id == theirs.id ? 1 : -1;
    }
  }
  return balance;
}
/// Whether they come from one bootstrap or restore. Each side knows the disks of a majority, but
/// may also know one that was wiped before it became a member.
inline bool share_origin(cluster_identity const& a, cluster_identity const& b) noexcept {
  return a.id != 0 && b.id != 0 ? a.id == b.id : disk_balance(a, b) > 0;
}

enum class kinship : std::uint8_t {
  same,
  successor,           ///< a later restore or recovery of the same data
  possible_successor,  ///< a later one, but one of the two had no ID to record
  predecessor,
  unrelated,
};

/// What `other` is to `known`. Two restores of one backup are ordered by their eras.
inline kinship kinship_of(cluster_identity const& other, cluster_identity const& known) noexcept {
  if (share_origin(other, known)) {
    if (other.recovered == known.recovered) return kinship::same;
    return other.recovered > known.recovered ? kinship::successor : kinship::predecessor;
  }
  auto const descends = [](cluster_identity const& later, cluster_identity const& earlier) {
    return later.restored > earlier.restored &&
           std::find(earlier.names.begin(), earlier.names.end(), later.ancestor) !=
               earlier.names.end();
  };
  if (descends(other, known)) return kinship::successor;
  if (descends(known, other)) return kinship::predecessor;
  bool const lacks_name = other.ancestor == 0 || known.names.empty();
  return lacks_name && other.restored > known.restored ? kinship::possible_successor
                                                       : kinship::unrelated;
}

}  // namespace synod::inline SYNOD_ABI::runtime
