// SPDX-License-Identifier: BSL-1.0
// TLS for a `redis_client`. Link synod::tls as well.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include "synod/base/detail/suspend_macros.inc"

#include <memory>
#include <new>
#include <string>
#include <utility>

#include "synod/adapters/backend_tls.hpp"
#include "synod/adapters/openssl/certificates.hpp"
#include "synod/adapters/openssl/tls_stream.hpp"
#include "synod/base/abi.hpp"
#include "synod/service/service_options.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters::detail {

/// Null, with the reason in `error`, if a file is unusable.
inline openssl_ptr<SSL_CTX, &SSL_CTX_free> client_context(backend_tls const& files,
                                                          std::string& error) {
  ERR_clear_error();
  openssl_ptr<SSL_CTX, &SSL_CTX_free> context{SSL_CTX_new(TLS_method())};
  if (!context) throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  auto const passes = [&](char const* member, std::string const& file, std::string const& why) {
    ERR_clear_error();
    if (!why.empty()) error = std::string(member) + " '" + file + "': " + why;
    return why.empty();
  };
  if (files.authorities.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else if (!passes("authorities", files.authorities,
                     load_authorities(context.get(), files.authorities))) {
    return nullptr;
  }
  if (files.certificate.empty() && files.key.empty()) return context;
  bool const is_usable =
      passes("certificate", files.certificate, load_chain(context.get(), files.certificate)) &&
      passes("key", files.key, load_key(context.get(), {files.certificate, files.key, {}}));
  return is_usable ? std::move(context) : nullptr;
}

}  // namespace adapters::detail

/// For `redis_options::tls`. Throws `service_error` if a file is unusable.
///
///     synod::redis_client redis{{.endpoint = "cache:6379", .tls = synod::redis_tls()}};
inline auto redis_tls(backend_tls const& files = {}) {
  if (std::string error; !adapters::detail::client_context(files, error))
    throw service_error("tls: " + error);
  return [files](std::string const& host,
                 std::string& error) -> std::unique_ptr<adapters::encrypted_stream> {
    auto const context = adapters::detail::client_context(files, error);
    if (!context) return nullptr;
    return std::make_unique<adapters::tls_stream>(
        context.get(), files.server_name.empty() ? host : files.server_name);
  };
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"

#endif
