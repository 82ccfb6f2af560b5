// SPDX-License-Identifier: BSL-1.0
// Shards that were stored under protocols 8 and 9, before versions had schemas.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/shard/base/ids.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding::replay {

/// Whether the shard still executes only trimmed calls, which no program sends. Its leader then
/// accepts no call until it has logged a version with a schema.
inline bool awaits_schema(any_machine const& user) noexcept {
  return user.has_agreed() && !detail::schema_of(user.agreed().in_force);
}

/// Whether such a shard executes a call of a transaction. `type` is this program's.
inline bool fits_layout(byte_view members, detail::type_view type,
                        struct_layout const& in_force) noexcept {
  auto const scanned = detail::scan_call(members, type);
  return scanned && scanned->head.form == detail::call_form::trimmed &&
         scanned->head.used <= in_force.members.size();
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::replay
