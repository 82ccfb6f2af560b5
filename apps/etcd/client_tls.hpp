// SPDX-License-Identifier: BSL-1.0
// TLS for clients with etcd's certificate options, which are separate from those for peers.
#pragma once

#include <memory>

#include "apps/daemon/log.hpp"
#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod_etcd {

/// Reloads the files when they change. Throws `synod_daemon::failure` if they are unusable now.
std::unique_ptr<synod::adapters::encryption> open_client_tls(synod::backend_tls const& files,
                                                             synod_daemon::event_log& out);

}  // namespace synod_etcd
