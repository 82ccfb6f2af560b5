// SPDX-License-Identifier: BSL-1.0
// Sorts commands into kinds, whose costs a replica measures separately.
#pragma once

#include <cstddef>
#include <span>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Different calls may share a kind. 0 is left for the entries of the library itself.
inline constexpr std::size_t call_kinds = 32;

/// By the first byte.
constexpr std::size_t kind_of_bytes(std::span<std::byte const> command) noexcept {
  return command.empty() ? 0 : 1 + std::to_integer<std::size_t>(command[0]) % (call_kinds - 1);
}
/// By the number of a typed call, whose second byte tells the part.
constexpr std::size_t kind_of_call(std::span<std::byte const> command) noexcept {
  if (command.size() < 2) return 0;
  auto const byte = [&](std::size_t at) { return std::to_integer<std::size_t>(command[at]); };
  return 1 + (byte(0) + byte(1)) % (call_kinds - 1);
}
std::size_t call_kind([[maybe_unused]] auto const& machine,
                      std::span<std::byte const> command) noexcept {
  if constexpr (requires { machine.call_kind(command); }) {
    return machine.call_kind(command);
  } else if constexpr (requires { machine.known_versions(); }) {
    return kind_of_call(command);
  } else {
    return kind_of_bytes(command);
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
