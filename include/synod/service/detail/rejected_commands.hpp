// SPDX-License-Identifier: BSL-1.0
// How a node stores an operator's requests to reject commands, and the rejections that are final.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/machine/detail/command_scope.hpp"

namespace synod::inline SYNOD_ABI::detail {

// The names of a log's notes, and of a sharded node's records. Each item follows a space.

/// The IDs of the commands that this node skips.
inline constexpr std::string_view rejected_note = "rejected";
/// `ID,STAGE[,LOST]...` for each `rejection_request`.
inline constexpr std::string_view rejecting_note = "rejecting";
/// Of either note. The oldest is dropped.
inline constexpr std::size_t max_rejected_commands = 256;

enum class rejection_stage : char {
  failed = 'f',     ///< the last attempt has failed here, and there is no request yet
  requested = 'r',  ///< this node has yet to attempt the command
  confirmed = 'c',  ///< requested and failed: no further attempt, unless it is cancelled
  cancelled = 'x',  ///< some member has executed the command
};

struct rejection_request {
  command_id id;
  rejection_stage stage = rejection_stage::requested;
  std::vector<std::uint64_t> lost{};  ///< nodes that the operator has given up
};

inline bool parse_number(std::string_view digits, auto& number, int base = 10) {
  char const* const end = std::to_address(digits.end());
  auto const found = std::from_chars(std::to_address(digits.begin()), end, number, base);
  return found.ec == std::errc{} && found.ptr == end;
}
/// Removes it from `text`, with the separator after it.
inline std::string_view take_item(std::string_view& text, char separator) {
  std::string_view const item = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), item.size() + 1));
  return item;
}

/// Reads `[SHARD:]INDEX-HASH`, as `command_id_text` writes it.
inline std::optional<command_id> parse_command_id(std::string_view text) {
  command_id id;
  if (text.size() > 40) return std::nullopt;
  if (text.find(':') != std::string_view::npos &&
      (!parse_number(take_item(text, ':'), id.shard) || id.shard == command_id::no_shard))
    return std::nullopt;
  if (!parse_number(take_item(text, '-'), id.index) || text.size() != 8 ||
      !parse_number(text, id.hash, 16))
    return std::nullopt;
  return id;
}
/// The command that a failure's `rejection_advice` names, if it has one.
inline std::optional<command_id> failed_command_in(std::string_view failure) {
  constexpr std::string_view before = "`synod-log reject DIRECTORY ";
  std::size_t const at = failure.rfind(before);
  if (at == std::string_view::npos) return std::nullopt;
  failure.remove_prefix(at + before.size());
  return parse_command_id(take_item(failure, '`'));
}

inline std::vector<command_id> rejected_in(std::string_view note) {
  std::vector<command_id> all;
  while (!note.empty()) {
    if (auto const id = parse_command_id(take_item(note, ' '))) all.push_back(*id);
  }
  return all;
}
inline std::string rejected_text(std::span<command_id const> all) {
  std::string note;
  for (command_id const& id : all.last(std::min(all.size(), max_rejected_commands)))
    note.append(" ").append(command_id_text{id}.text);
  return note;
}

inline std::vector<rejection_request> requests_in(std::string_view note) {
  std::vector<rejection_request> all;
  while (!note.empty()) {
    std::string_view item = take_item(note, ' ');
    auto const id = parse_command_id(take_item(item, ','));
    std::string_view const stage = take_item(item, ',');
    if (!id || stage.size() != 1 || stage.find_first_of("frcx") != 0) continue;
    all.push_back({*id, static_cast<rejection_stage>(stage[0])});
    for (std::uint64_t node = 0; parse_number(take_item(item, ','), node);)
      all.back().lost.push_back(node);
  }
  return all;
}
inline std::string requests_text(std::span<rejection_request const> all) {
  std::string note;
  for (rejection_request const& each : all.last(std::min(all.size(), max_rejected_commands))) {
    note.append(" ").append(command_id_text{each.id}.text).append(",");
    note.push_back(static_cast<char>(each.stage));
    for (std::uint64_t const node : each.lost) note.append(",").append(std::to_string(node));
  }
  return note;
}

/// Adds a request to the `rejecting_note` of a stopped node, or replaces its lost nodes.
/// `applied_in(shard)` returns how far the node had applied that log, or `no_shard`'s.
error request_rejection(std::string& note, std::string_view rejected, std::string_view text,
                        std::span<std::uint64_t const> lost, bool is_sharded,
                        auto const& applied_in) {
  std::optional<command_id> const id = parse_command_id(text);
  if (!id || (id->shard != command_id::no_shard) != is_sharded) {
    return {errc::bad_input, is_sharded
                                 ? "reject: expected SHARD:INDEX-HASH, as the node reported it"
                                 : "reject: expected INDEX-HASH, as the node reported it"};
  }
  if (std::ranges::count(lost, 0U) != 0) return {errc::bad_input, "reject: no node has the ID 0"};
  if (std::ranges::count(rejected_in(rejected), *id) != 0) return {};
  if (applied_in(id->shard) >= log_index{id->index}) {
    return {errc::bad_option,
            "reject: this node is past that command. Unless its state came from a node that had "
            "rejected it, the command was executed, and its caller may have seen it succeed: "
            "repair or replace the nodes that fail",
            id->index};
  }
  std::vector<rejection_request> all = requests_in(note);
  auto own = std::ranges::find(all, *id, &rejection_request::id);
  if (own == all.end()) own = all.insert(own, {*id});
  if (own->stage == rejection_stage::cancelled) {
    return {errc::bad_option,
            "reject: a member has executed that command, and its caller may have seen it succeed: "
            "repair or replace the nodes that fail",
            id->index};
  }
  if (own->stage == rejection_stage::failed) own->stage = rejection_stage::confirmed;
  own->lost.assign(lost.begin(), lost.end());
  note = requests_text(all);
  return {};
}

}  // namespace synod::inline SYNOD_ABI::detail
