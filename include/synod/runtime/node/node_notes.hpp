// SPDX-License-Identifier: BSL-1.0
// What a node notes beside its log: of which cluster it is, and which disks the others have.
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// How many calls the program had retired that last started on this log.
inline constexpr std::string_view retired_calls_note = "retired calls";
/// It was founded beside a cluster that runs.
inline constexpr std::string_view second_cluster_note = "second cluster";
/// Ends the `incarnation_note` of a node that has left.
inline constexpr char const* left_mark = " left";

/// What people are told of a log with the `old_copy_note`.
inline constexpr char const* old_copy_advice =
    "stale data directory: peers have seen this node with another copy of its directory, so this "
    "one may lack acknowledged votes and entries. Replace the node, using a new ID and an empty "
    "directory";

inline constexpr char const* conflict_advice =
    "the cluster was bootstrapped twice, and this node has met the other history. Keep all "
    "directories, and choose the history that holds your data. If its majority runs, replace this "
    "node; otherwise recover from it (docs/data-safety.md)";

/// Removes a decimal number, and one space before it, from the front of `text`.
inline bool take_decimal(std::string_view& text, std::uint64_t& number) {
  if (text.starts_with(' ')) text.remove_prefix(1);
  auto const [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return failed == std::errc{};
}

/// On disk when it returns.
inline error write_note(any_log& log, std::string_view name, std::string_view text) {
  log.put_note(name, text);
  return log.sync();
}

inline std::optional<std::uint64_t> noted_incarnation(any_log const& log, node_id peer) {
  auto const noted = log.note(incarnation_note(peer));
  if (!noted) return std::nullopt;
  std::uint64_t incarnation = 0;
  auto const [end, wrong] =
      std::from_chars(noted->data(), noted->data() + noted->size(), incarnation);
  return wrong == std::errc{} ? std::optional{incarnation} : std::nullopt;
}

/// Whether a node was a member, and is none now.
inline bool has_left(any_log const& log, node_id peer) {
  return log.note(incarnation_note(peer)).value_or("").ends_with(left_mark);
}
/// The disk of a node that is met for the first time, which may be after it has left. On disk when
/// it returns.
inline error note_incarnation(any_log& log, node_id peer, std::uint64_t incarnation) {
  return write_note(log, incarnation_note(peer),
                    std::to_string(incarnation) + (has_left(log, peer) ? left_mark : ""));
}
/// A node is no member any more. Other disks are still refused under its number.
inline void note_departure(any_log& log, node_id peer) {
  auto const disk = noted_incarnation(log, peer);
  log.put_note(incarnation_note(peer), (disk ? std::to_string(*disk) : "") + left_mark);
}
/// A node has become a member. True: the disk that it had when it left is forgotten. It is not
/// if the caller knows that the node `has_same_disk`.
inline bool note_arrival(any_log& log, node_id peer, bool has_same_disk) {
  auto const disk = noted_incarnation(log, peer);
  bool const was_away = has_left(log, peer) || disk == 0u;  // 0: `go_on_alone`
  if (!disk && !was_away) return false;
  bool const forgets = was_away && !has_same_disk;
  log.put_note(incarnation_note(peer), forgets || !disk ? "" : std::to_string(*disk));
  return forgets;
}

/// The nodes that the log is of, as `list_of` writes them.
inline std::string members_in(any_log const& log) {
  node_list held;
  if (auto const last = log.wide().configuration_before({max_index})) {
    for (group_member const& one : last->who.members) held.push_back({one.node, {}, one.learner});
  }
  return adapters::list_of(held);
}

inline bool is_sole_member(any_log const& log) {
  auto const last = log.wide().configuration_before({max_index});
  return last && last->who.members.size() == 1;
}

/// Whether the log holds nothing but the list that it was founded with.
inline bool is_unused(any_log const& log) {
  return log.base().index == log_index{} && !log.run_at({2});
}

/// Whether the log tells who the nodes are, and not the list that it was founded with: of a node
/// that joins, and once they have changed.
inline bool tells_nodes(any_log const& log) {
  auto const last = log.wide().configuration_before({max_index});
  return !last || last->at.index > log_index{1};
}

/// Founds a log that is empty, unless its node `joins`: true, it did. Errors: those of the log;
/// `bad_option` where no node that `agrees_by` that protocol may start on it in this way.
inline result<bool> found_if_empty(any_log& log, node_list const& nodes, bool joins,
                                   std::string const& agrees_by) {
  auto const refused = [](char const* why) { return error{errc::bad_option, why, 0}; };
  if (log.note(second_cluster_note)) {
    return refused(
        "it belongs to a second cluster, bootstrapped while another was running. Remove it. If "
        "this node has another directory, start it there. Otherwise use the others' node list if "
        "it is an initial member that has never run with them, or join under a new ID");
  }
  if (!log.note(old_copy_note).value_or("").empty()) {
    return refused(old_copy_advice);
  }
  if (!log.note(synod::detail::conflict_note).value_or("").empty())
    return refused(runtime::conflict_advice);
  if (log.note(protocol_note).value_or(agrees_by) != agrees_by) {
    return refused(
        "the log was written by another protocol. Start with the one that it was created "
        "with. If this node never got into its cluster, remove the directory instead");
  }
  if (joins) return false;
  auto const founded = log.wide().bootstrap(founding_members<largest_group_size>(nodes));
  if (!founded && founded.error().code != errc::not_empty) return founded.error();
  if (members_in(log).empty()) {
    return refused("it has not finished joining a cluster: start this node as a joining node");
  }
  if (!log.note(founders_note) && !tells_nodes(log)) {
    error const wrong = write_note(log, founders_note, members_in(log));
    if (wrong.code != errc::ok) return wrong;
  }
  return static_cast<bool>(founded);
}

}  // namespace synod::inline SYNOD_ABI::runtime
