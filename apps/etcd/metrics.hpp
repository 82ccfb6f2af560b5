// SPDX-License-Identifier: BSL-1.0
// The metrics of synod-etcd, including those that etcd's standard alerts read.
#pragma once

#include <string>

#include "apps/etcd/listener.hpp"
#include "apps/etcd/local_member.hpp"

namespace synod_etcd {

/// What this program adds to a service's metrics, in the Prometheus text format.
/// `client_tls` is null unless clients have their own TLS files.
std::string program_metrics(local_member const& self, listener const& clients,
                            synod::adapters::encryption const* client_tls);

}  // namespace synod_etcd
