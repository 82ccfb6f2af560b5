// SPDX-License-Identifier: BSL-1.0
// Which disk holds each node ID, and in which generation (docs/internals.md).
//
// A leader logs a vacancy before it adds an ID to the group, and assigns the ID to a disk only
// while the ID has no vote. Initial members have no record, which means generation 0.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/node/node_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct member_record {
  node_id node;
  std::uint64_t generation = 0;       ///< the table's version when the ID became vacant
  std::optional<std::uint64_t> disk;  ///< empty: vacant
  log_position since;                 ///< committed before the assignment, in the leader's term

  /// Whether a configuration at this position means this disk, and not an earlier holder.
  bool is_meant_by(log_position configuration) const noexcept {
    return configuration.index >= since.index && configuration.ballot >= since.ballot;
  }
  bool operator==(member_record const&) const = default;
};

struct member_table {
  /// Beyond this, the oldest record of a node that has left is dropped.
  static constexpr std::size_t max_records = 256;

  ballot term;  ///< of the leader that logged it
  std::uint64_t version = 0;
  std::vector<member_record> records;  ///< oldest first

  member_record const* find(node_id node) const noexcept {
    auto const found = std::ranges::find(records, node, &member_record::node);
    return found == records.end() ? nullptr : &*found;
  }
  bool is_vacant(node_id node) const noexcept {
    member_record const* const record = find(node);
    return record != nullptr && !record->disk;
  }
  /// Whether all listed nodes are members, and none of their IDs is vacant.
  bool is_settled(node_list const& listed,
                  synod::detail::wide_membership const& group) const noexcept {
    return std::ranges::all_of(listed, [&](adapters::peer_location const& each) {
      return group.find(each.node) != nullptr && !is_vacant(each.node);
    });
  }
  bool is_newer_than(member_table const& other) const noexcept {
    return std::tie(term, version) > std::tie(other.term, other.version);
  }
  bool operator==(member_table const&) const = default;
};

/// A connected node that asks for its ID.
struct application {
  /// As `generation`: an empty node whose ID has no record.
  static constexpr std::uint64_t unrecorded = ~std::uint64_t{0};
  /// As `generation`: a member that has joined before the log had a table.
  static constexpr std::uint64_t existing = unrecorded - 1;

  node_id node;
  std::uint64_t disk = 0;
  std::uint64_t generation = 0;  ///< of the vacancy that it has seen
};

/// The table that a leader logs next; empty if nothing is due. `group` is committed, and so is
/// `commit`, an entry of the leader's term.
inline std::optional<member_table> next_table(member_table const& current, node_list const& listed,
                                              synod::detail::wide_membership const& group,
                                              std::span<application const> applications,
                                              log_position commit) {
  member_table next{commit.ballot, current.version + 1, current.records};
  auto const put = [&](member_record const& record) {
    std::erase_if(next.records, [&](member_record const& old) { return old.node == record.node; });
    next.records.push_back(record);
  };
  for (adapters::peer_location const& each : listed) {
    if (group.find(each.node) == nullptr && !current.is_vacant(each.node))
      put({each.node, next.version, {}, {}});
  }
  for (application const& each : applications) {
    group_member const* const member = group.find(each.node);
    member_record const* const record = current.find(each.node);
    if (member == nullptr) continue;
    if (record == nullptr && each.generation == application::unrecorded) {
      put({each.node, next.version, {}, {}});
    } else if (record == nullptr && each.generation == application::existing) {
      put({each.node, next.version, each.disk, {{1}, {}}});
    } else if (current.is_vacant(each.node) && each.generation == record->generation &&
               !member->votes()) {
      put({each.node, record->generation, each.disk, commit});
    }
  }
  if (next.records == current.records) return std::nullopt;
  while (next.records.size() > member_table::max_records) {
    next.records.erase(std::ranges::find_if(
        next.records, [&](member_record const& old) { return group.find(old.node) == nullptr; }));
  }
  return next;
}

/// The list that the group may move toward; empty while a vacancy has yet to be logged. A voter
/// whose ID is vacant leaves the group, and then joins it again.
inline std::optional<node_list> admissible_nodes(member_table const& table, node_list listed,
                                                 synod::detail::wide_membership const& group) {
  for (adapters::peer_location const& each : listed) {
    if (group.find(each.node) == nullptr && !table.is_vacant(each.node)) return std::nullopt;
  }
  std::erase_if(listed, [&](adapters::peer_location const& each) {
    group_member const* const member = group.find(each.node);
    return member != nullptr && member->votes() && table.is_vacant(each.node);
  });
  return listed;
}

// --- the format, in the log, in the `members_note` and in claims ---

/// "TERM VERSION [NODE GENERATION DISK INDEX TERM]...", all in decimal. INDEX is 0 for a vacancy.
inline std::string table_text(member_table const& table) {
  std::string text = std::to_string(table.term.value) + " " + std::to_string(table.version);
  for (member_record const& each : table.records) {
    for (std::uint64_t const number : {each.node.value, each.generation, each.disk.value_or(0),
                                       each.since.index.value, each.since.ballot.value})
      text.append(" ").append(std::to_string(number));
  }
  return text;
}

inline std::optional<member_table> parse_table(std::string_view text) {
  auto const take = [&](std::uint64_t& number) { return take_decimal(text, number); };
  member_table table;
  if (!take(table.term.value) || !take(table.version)) return std::nullopt;
  while (!text.empty()) {
    member_record record;
    std::uint64_t disk = 0;
    if (table.records.size() == member_table::max_records || !take(record.node.value) ||
        !take(record.generation) || !take(disk) || !take(record.since.index.value) ||
        !take(record.since.ballot.value))
      return std::nullopt;
    if (record.since.index != log_index{}) record.disk = disk;
    table.records.push_back(record);
  }
  return table;
}

/// The first byte of an entry with a table. It is no `session_verb`, so the state is unchanged.
inline constexpr std::byte member_table_verb{0x81};

inline std::vector<std::byte> framed_table(member_table const& table) {
  std::string const command = static_cast<char>(member_table_verb) + table_text(table);
  std::vector<std::byte> framed(framed_bytes(command.size()));
  frame_entry(std::as_bytes(std::span{command}), framed.data());
  return framed;
}

}  // namespace synod::inline SYNOD_ABI::runtime
