// SPDX-License-Identifier: BSL-1.0
// The `cluster_identity` of a plain node.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/base/protocol_version.hpp"
#include "synod/runtime/node/cluster_history.hpp"
#include "synod/runtime/node/cluster_identity.hpp"
#include "synod/service/era_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline cluster_identity identity_in(any_log const& log, bool has_leader, std::uint64_t era_floor,
                                    std::uint32_t protocol) {
  auto const history = parse_history(log.note(synod::detail::history_note).value_or("0"));
  if (!history) return {};
  cluster_identity own{.id = history->cluster_id,
                       .restored = std::max(era_floor, synod::detail::noted_era(log)),
                       .ancestor = synod::detail::lineage_of(history->cluster_id),
                       .excludes_older_nodes = protocol >= one_history_version};
  own.is_waiting = own.id == 0 && !has_leader && is_unused(log);
  if (own.ancestor != 0) own.names = {own.ancestor};
  for (initial_disk const& each : history->disks)
    own.disks.push_back({each.node.value, each.incarnation});
  return own;
}

/// `member` is a `cluster_member`.
cluster_identity identity_of(auto const& member) {
  using history = typename std::remove_cvref_t<decltype(member->machine())>::history_access;
  return identity_in(member.log(), member.has_leader(), history::of(member->machine()).era_floor,
                     member.protocol());
}
/// Cheap, and changes whenever the clients should get the identity again.
std::uint64_t identity_version(auto const& member) noexcept {
  using history = typename std::remove_cvref_t<decltype(member->machine())>::history_access;
  return member->machine().cluster_id() + history::of(member->machine()).era_floor +
         2 * member.protocol() + (member.has_leader() ? 1U : 0U);
}

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
