// SPDX-License-Identifier: BSL-1.0
// A TLS context for other systems' protocols, without the rules for nodes.
#pragma once

#include <new>
#include <string>
#include <utility>

#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/adapters/openssl/detail/certificates.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// For TLS 1.2 and later, in either direction. Null, with the reason in `error`, if a file is
/// unusable.
inline openssl_ptr<SSL_CTX, &SSL_CTX_free> standard_tls_context(backend_tls const& files,
                                                                std::string& error) {
  ERR_clear_error();
  openssl_ptr<SSL_CTX, &SSL_CTX_free> context{SSL_CTX_new(TLS_method())};
  if (!context) throw std::bad_alloc{};
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION);
  auto const passes = [&](char const* member, std::string const& why) {
    ERR_clear_error();
    // The path is not repeated: it may be a key instead.
    if (!why.empty()) error = std::string(member) + ": " + why;
    return why.empty();
  };
  if (files.authorities.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else if (!passes("authorities", load_authorities(context.get(), files.authorities))) {
    return nullptr;
  }
  if (files.certificate.empty() && files.key.empty()) return context;
  bool const is_usable = passes("certificate", load_chain(context.get(), files.certificate)) &&
                         passes("key", load_key(context.get(), {files.certificate, files.key, {}}));
  return is_usable ? std::move(context) : nullptr;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
