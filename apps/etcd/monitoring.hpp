// SPDX-License-Identifier: BSL-1.0
// Health checks, the version and the page of metrics.
#pragma once

#include <functional>
#include <string>
#include "apps/etcd/local_member.hpp"

namespace synod_etcd {

void add_monitoring(routes& to, local_member& self,
                    std::function<std::string()> const& more_metrics);

}  // namespace synod_etcd
