// SPDX-License-Identifier: BSL-1.0
// The entries that a replica under the divergence alarm rejects (docs/data-safety.md).
#pragma once

#include <cstddef>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/caller_stamp.hpp"
#include "synod/machine/detail/session_commands.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Group` is a `hosted_group`. Backups, changes of members and restarts need the other entries.
template <class Group>
bool is_blocked_by_alarm(Group const& group, std::span<std::byte const> entry) {
  if (!machine::detail::reaches_machine(entry)) return false;
  if (auto const request = machine::detail::request_in(entry))
    return !group.serves_under_alarm(request->command);
  if (group.is_typed() && entry.front() == static_cast<std::byte>(machine::session_verb::direct)) {
    auto const direct = decode_prefix<machine::session_direct>(entry.subspan(1));
    return !direct || synod::detail::number_of_call(direct->first.command) !=
                          synod::detail::announcement_number;
  }
  return true;
}

bool is_blocked_by_alarm(auto const& group, payload entries) {
  for (payload_reader each{entries}; !each.done();) {
    if (runtime::is_blocked_by_alarm(group, each.next())) return true;
  }
  return false;
}

}  // namespace synod::inline SYNOD_ABI::runtime
