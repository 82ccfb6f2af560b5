// SPDX-License-Identifier: BSL-1.0
// What the KV and Watch methods share.
#pragma once

#include <cstdint>
#include <utility>

#include "apps/etcd/member.hpp"
#include "etcd.pb.h"

namespace synod_etcd {

namespace mvcc = synod::detail::mvcc;
namespace store_calls = synod::coordination::store_calls;

inline void move_item(mvcc::key_value& from, pb::KeyValue& to) {
  to.set_key(std::move(from.key));
  if (!from.value.empty()) to.set_value(std::move(from.value));
  to.set_create_revision(from.create_revision);
  to.set_mod_revision(from.mod_revision);
  to.set_version(from.version);
  to.set_lease(static_cast<std::int64_t>(from.lease.value));
}

inline std::uint64_t response_limit(member const& node) {
  return std::uint64_t{node.settings().max_response_mib} << 20;
}

}  // namespace synod_etcd
