// SPDX-License-Identifier: BSL-1.0
// The commands that an operator has rejected, as a node stores them: their IDs, each after a space.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/error.hpp"
#include "synod/base/ids.hpp"
#include "synod/machine/detail/command_scope.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The name of a log's note, and of a sharded node's record.
inline constexpr std::string_view rejected_note = "rejected";
inline constexpr std::size_t max_rejected_commands = 256;

/// Reads `[SHARD:]INDEX-HASH`, as `rejection_advice` writes it.
inline std::optional<command_id> parse_command_id(std::string_view text) {
  auto const read = [](std::string_view digits, auto& number, int base) {
    char const* const end = std::to_address(digits.end());
    auto const found = std::from_chars(std::to_address(digits.begin()), end, number, base);
    return found.ec == std::errc{} && found.ptr == end;
  };
  command_id id;
  if (text.size() > 40) return std::nullopt;
  if (std::size_t const colon = text.find(':'); colon != std::string_view::npos) {
    if (!read(text.substr(0, colon), id.shard, 10) || id.shard == command_id::no_shard)
      return std::nullopt;
    text.remove_prefix(colon + 1);
  }
  std::size_t const dash = text.find('-');
  if (dash == std::string_view::npos || text.size() != dash + 9 ||
      !read(text.substr(0, dash), id.index, 10) || !read(text.substr(dash + 1), id.hash, 16))
    return std::nullopt;
  return id;
}

inline std::vector<command_id> rejected_in(std::string_view note) {
  std::vector<command_id> all;
  while (!note.empty()) {
    std::string_view const word = note.substr(1, note.find(' ', 1) - 1);
    if (auto const id = parse_command_id(word)) all.push_back(*id);
    note.remove_prefix(1 + word.size());
  }
  return all;
}

/// `applied_in(shard)` returns how far the stopped node had applied that log, or `no_shard`'s.
error add_rejection(std::string& note, std::string_view text, bool is_sharded,
                    auto const& applied_in) {
  std::optional<command_id> const id = parse_command_id(text);
  if (!id || (id->shard != command_id::no_shard) != is_sharded) {
    return {errc::bad_input, is_sharded
                                 ? "reject: expected SHARD:INDEX-HASH, as the node reported it"
                                 : "reject: expected INDEX-HASH, as the node reported it"};
  }
  std::vector<command_id> const known = rejected_in(note);
  if (std::ranges::count(known, *id) != 0) return {};
  if (applied_in(id->shard) >= log_index{id->index}) {
    return {errc::bad_option,
            "reject: this node is past that command. Unless its state came from a node that had "
            "rejected it, the command was executed: repair or replace the nodes that fail",
            id->index};
  }
  if (known.size() >= max_rejected_commands) note.erase(0, note.find(' ', 1));
  note.append(" ").append(text);
  return {};
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
