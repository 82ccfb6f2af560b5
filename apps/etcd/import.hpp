// SPDX-License-Identifier: BSL-1.0
// The method through which synod-etcd-import copies an etcd into an unused cluster.
#pragma once

#include "apps/etcd/member.hpp"

namespace synod_etcd {

void add_import(routes& to, member& node);

}  // namespace synod_etcd
