// SPDX-License-Identifier: BSL-1.0
// Every field of a message as a 64-bit number, for a program's own wire format.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/raft/message.hpp"

namespace synod::inline SYNOD_ABI::raft {

/// Calls `put(std::uint64_t)` 12 times, and twice more for each member if the message has any.
template <std::size_t N>
constexpr void write_fields(basic_message<N> const& from, auto put) {
  auto const& [type, yes, kind, count, term, position, entry_term, commit, number, total, who] =
      from;
  std::uint64_t const members = !who ? 0U : who->auto_leave ? 2U : 1U;
  std::uint64_t const numbers[] = {static_cast<std::uint64_t>(type),
                                   yes,
                                   static_cast<std::uint64_t>(kind),
                                   count,
                                   term.value,
                                   position.index.value,
                                   position.ballot.value,
                                   entry_term.value,
                                   commit.value,
                                   number,
                                   total,
                                   members};
  for (std::uint64_t const field : numbers) put(field);
  if (!who) return;
  for (group_member const& member : who->members) {
    put(member.node.value);
    put(member.bits());
  }
}

/// The inverse. Empty for numbers that `write_fields` does not produce.
template <std::size_t N = max_group_size>
std::optional<basic_message<N>> read_fields(std::span<std::uint64_t const> numbers) noexcept {
  constexpr std::size_t fixed = 12;
  if (numbers.size() < fixed || numbers.size() > fixed + (2 * N)) return std::nullopt;
  basic_message<N> made;
  made.type = static_cast<message_type>(numbers[0]);
  made.yes = numbers[1] != 0;
  made.kind = static_cast<entry_kind>(numbers[2]);
  made.count = static_cast<std::uint32_t>(numbers[3]);
  made.term = {numbers[4]};
  made.position = {{numbers[5]}, {numbers[6]}};
  made.entry_term = {numbers[7]};
  made.commit = {numbers[8]};
  made.number = numbers[9];
  made.total = numbers[10];
  if (numbers[11] != 0) {
    auto& who = made.who.emplace();
    who.auto_leave = numbers[11] == 2;
    for (std::size_t i = fixed + 1; i < numbers.size(); i += 2)
      who.members.push_back(group_member::of({numbers[i - 1]}, numbers[i]));
  }
  bool is_exact = made.type <= message_type::read_index && made.kind <= entry_kind::configuration;
  std::size_t compared = 0;
  write_fields(made, [&](std::uint64_t field) { is_exact &= field == numbers[compared++]; });
  if (!is_exact || compared != numbers.size()) return std::nullopt;
  return made;
}

}  // namespace synod::inline SYNOD_ABI::raft

#include "synod/base/detail/restore_macros.inc"
