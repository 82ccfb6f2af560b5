// SPDX-License-Identifier: BSL-1.0
// What the program of a newcomer must know of a typed machine before it joins.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The versions that are in force in a `typed_machine`, as bytes: its own, then those of its parts.
std::vector<std::byte> required_versions(auto const& typed) {
  std::vector<std::byte> bytes;
  for (std::size_t n = 0; !typed.agreed(n).heard.empty(); ++n) {
    machine::detail::append(bytes, typed.agreed(n).in_force);
  }
  return bytes;
}

/// Why the program of `typed` would halt in a service that requires these; otherwise `ok`. What
/// cannot be read is left to the log, which halts it in any case.
error check_required_versions(auto const& typed, std::span<std::byte const> required) {
  std::vector<machine_version> const known = typed.known_versions();
  detail::byte_reader from{required};
  for (std::size_t n = 0;; ++n) {
    machine_version in_force;
    if (!from.get(in_force)) return {};
    machine_version const own = n < known.size() ? known[n] : machine_version{};
    if (own.agrees_with(in_force) && own.covers(in_force)) continue;
    detail::program_types types;
    if constexpr (requires { typed.types(); }) types = typed.types();
    return {
        errc::unknown,
        detail::kept_text(
            "cannot join: this program's state machine is older than the cluster's, or a different "
            "one" +
            detail::version_mismatch(own, in_force, types, n) +
            ". Start this node with the program that the others run"),
        n};
  }
}

}  // namespace synod::inline SYNOD_ABI::runtime
