// SPDX-License-Identifier: BSL-1.0
// Who sent an entry of a session, as the node that received it has verified. The stamp follows the
// entry in the log, so that every replica takes the same decisions (docs/stored-formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/session_commands.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

inline constexpr std::byte trusted_stamp{0xc0};
inline constexpr std::byte restricted_stamp{0xc1};
inline constexpr std::size_t stamp_head = 9;  // one of these two, and the caller

/// The size of a session's entry without a stamp; 0 for other entries, and those that end early.
inline std::size_t session_entry_size(std::span<std::byte const> entry) noexcept {
  constexpr std::size_t short_size = 1 + 8;
  constexpr std::size_t request_head = 1 + 3 * 8 + 4;
  if (entry.size() < short_size || entry[0] > static_cast<std::byte>(session_verb::close)) return 0;
  if (entry[0] != static_cast<std::byte>(session_verb::request)) return short_size;
  std::uint32_t length = 0;
  if (entry.size() < request_head) return 0;
  synod::detail::byte_reader{entry, request_head - sizeof length}.get(length);
  return length <= entry.size() - request_head ? request_head + length : 0;
}

/// The whole entry unless it has a valid stamp.
inline std::span<std::byte const> without_stamp(std::span<std::byte const> entry) noexcept {
  std::size_t const size = session_entry_size(entry);
  std::size_t const rest = entry.size() - size;
  bool const has_stamp = size != 0 && rest >= stamp_head && (rest - stamp_head) % 8 == 0 &&
                         (entry[size] == trusted_stamp || entry[size] == restricted_stamp);
  return has_stamp ? entry.first(size) : entry;
}

/// Empty for any other entry. The request refers into it.
template <int = 0>  // so that only a node compiles it
std::optional<session_request> request_in(std::span<std::byte const> entry) noexcept {
  if (entry.empty() || entry[0] != static_cast<std::byte>(session_verb::request))
    return std::nullopt;
  auto const request = decode<session_request>(without_stamp(entry).subspan(1));
  return request ? std::optional{*request} : std::nullopt;
}

/// `stamp` is what `without_stamp` has left out.
inline synod::detail::command_caller read_stamp(std::span<std::byte const> stamp) noexcept {
  synod::detail::command_caller caller{0, stamp[0] == restricted_stamp, stamp.subspan(stamp_head)};
  synod::detail::byte_reader{stamp, 1}.get(caller.id);
  return caller;
}

/// Appends the entry, with its length and its stamp, to a payload.
template <int = 0>
void append_stamped(std::vector<std::byte>& payload, std::span<std::byte const> entry,
                    std::uint64_t caller, bool is_restricted,
                    std::span<lease_id const> leases = {}) {
  append(payload, static_cast<std::uint32_t>(entry.size() + stamp_head + 8 * leases.size()));
  payload.insert(payload.end(), entry.begin(), entry.end());
  payload.push_back(is_restricted ? restricted_stamp : trusted_stamp);
  append(payload, caller);
  for (lease_id const each : leases) append(payload, each.value);
}

}  // namespace synod::inline SYNOD_ABI::machine::detail
