// SPDX-License-Identifier: BSL-1.0
// Status, alarms, defragmentation, leader transfer and backups.
#pragma once

#include <cstdint>
#include <vector>
#include "apps/etcd/local_member.hpp"
#include "etcd.pb.h"

namespace synod_etcd {

/// The release of etcd whose API this is. Clients choose features by it.
inline constexpr char api_version[] = "3.7.0";

std::vector<pb::AlarmMember> active_alarms(local_member const& self);
/// The last snapshot and the log entries after it.
std::uint64_t database_bytes(local_member const& self);

void add_maintenance(routes& to, local_member& self);
void add_snapshot(routes& to, local_member& self);

}  // namespace synod_etcd
