// SPDX-License-Identifier: BSL-1.0
// Health checks, the version and metrics.
#pragma once

#include <functional>
#include <string>
#include "apps/etcd/local_member.hpp"
#include "apps/etcd/transport_limits.hpp"

namespace synod_etcd {

/// What this program adds to a service's metrics, in the Prometheus text format.
std::string program_metrics(local_member const& self, transport_counters const& clients);

void add_monitoring(routes& to, local_member& self,
                    std::function<std::string()> const& more_metrics);

}  // namespace synod_etcd
