// SPDX-License-Identifier: BSL-1.0
// The `cluster_identity` of a plain node.
#pragma once

#include <algorithm>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/runtime/node/cluster_history.hpp"
#include "synod/runtime/node/cluster_identity.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/service/detail/era_options.hpp"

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

inline cluster_identity identity_of(plain_group const& group) {
  return identity_in(group.log(), group.has_leader(),
                     plain_state::history_access::of(group.state()).era_floor, group.protocol());
}

/// Cheap, and changes whenever the clients should get the identity again.
inline std::uint64_t identity_version(plain_group const& group) noexcept {
  return group.state().cluster_id() + plain_state::history_access::of(group.state()).era_floor +
         std::uint64_t{2} * group.protocol() + (group.has_leader() ? 1U : 0U);
}

}  // namespace synod::inline SYNOD_ABI::runtime
