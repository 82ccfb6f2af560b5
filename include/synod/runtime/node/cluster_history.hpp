// SPDX-License-Identifier: BSL-1.0
// Tells the histories of two bootstraps apart.
//
// A cluster ID enters the log once every member is known to support it. Until then a history is
// identified by the disks of its initial members. A node stores all that a peer knows of them
// before it accepts a message from that peer, so a node with entries knows the disks that elected
// the first leader. Two such majorities overlap in a node, which had a different disk in each.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct initial_disk {
  node_id node;
  std::uint64_t incarnation = 0;

  friend bool operator==(initial_disk const&, initial_disk const&) = default;
};

struct cluster_history {
  std::uint64_t cluster_id = 0;  ///< 0: none yet
  bool is_upgraded = false;      ///< bootstrapped before protocol 8
  std::vector<initial_disk> disks;

  std::optional<std::uint64_t> disk_of(node_id node) const noexcept {
    for (initial_disk const& each : disks) {
      if (each.node == node) return each.incarnation;
    }
    return std::nullopt;
  }

  /// An initial member that has not been met may still show another history.
  bool is_provisional() const noexcept { return cluster_id == 0 && !is_upgraded && !disks.empty(); }

  void merge(cluster_history const& other) {
    if (cluster_id == 0) cluster_id = other.cluster_id;
    is_upgraded = is_upgraded || other.is_upgraded;
    for (initial_disk const& each : other.disks) {
      if (!disk_of(each.node) && disks.size() < adapters::max_service_nodes) disks.push_back(each);
    }
  }

  friend bool operator==(cluster_history const&, cluster_history const&) = default;
};

/// The text of the `history_note`: "ID [UPGRADED [NODE DISK]...]", all in decimal.
inline std::string history_text(cluster_history const& history) {
  std::string text = std::to_string(history.cluster_id) + (history.is_upgraded ? " 1" : " 0");
  for (initial_disk const& each : history.disks) {
    text += " " + std::to_string(each.node.value) + " " + std::to_string(each.incarnation);
  }
  return text;
}

inline std::optional<cluster_history> parse_history(std::string_view text) {
  auto const take = [&](std::uint64_t& number) { return take_decimal(text, number); };
  cluster_history history;
  std::uint64_t upgraded = 0;
  if (!take(history.cluster_id) || (!text.empty() && !take(upgraded))) return std::nullopt;
  history.is_upgraded = upgraded != 0;
  while (!text.empty()) {
    initial_disk& disk = history.disks.emplace_back();
    if (history.disks.size() > adapters::max_service_nodes || !take(disk.node.value) ||
        !take(disk.incarnation))
      return std::nullopt;
  }
  return history;
}

/// Reads the history of a log that has been bootstrapped or is about to join. Stores that of a new
/// bootstrap.
inline result<cluster_history> open_history(any_log& log, node_id self, bool joins) {
  if (auto const noted = log.note(synod::detail::history_note)) {
    if (auto history = parse_history(*noted)) return *history;
    return error{errc::corrupt, "the stored cluster identity is unreadable", 0};
  }
  cluster_history history;
  history.is_upgraded = !is_unused(log);
  auto const initial = log.wide().configuration_before({max_index});
  if (!initial || joins || tells_nodes(log)) return history;
  for (group_member const& one : initial->who.members) {
    auto const disk =
        one.node == self ? std::optional{log.incarnation()} : noted_incarnation(log, one.node);
    if (disk) history.disks.push_back({one.node, *disk});
  }
  if (history.is_upgraded) return history;
  error const failed = write_note(log, synod::detail::history_note, history_text(history));
  if (failed.code != errc::ok) return failed;
  return history;
}

}  // namespace synod::inline SYNOD_ABI::runtime
