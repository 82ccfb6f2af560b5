// SPDX-License-Identifier: BSL-1.0
// TLS for a `redis_client`. Link synod::tls as well.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <string>

#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/adapters/openssl/detail/standard_context.hpp"
#include "synod/adapters/openssl/detail/tls_stream.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/service_options.hpp"

namespace synod::inline SYNOD_ABI {

/// For `redis_options::tls`. Throws `service_error` if a file is unusable.
///
///     synod::redis_client redis{{.endpoint = "cache:6379", .tls = synod::redis_tls()}};
inline auto redis_tls(backend_tls const& files = {}) {
  if (std::string error; !adapters::detail::standard_tls_context(files, error))
    throw service_error("tls: " + error);
  return [files](std::string const& host,
                 std::string& error) -> std::unique_ptr<adapters::encrypted_stream> {
    auto const context = adapters::detail::standard_tls_context(files, error);
    if (!context) return nullptr;
    return std::make_unique<adapters::tls_stream>(
        context.get(), files.server_name.empty() ? host : files.server_name);
  };
}

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
