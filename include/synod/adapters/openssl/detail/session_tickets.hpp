// SPDX-License-Identifier: BSL-1.0
// Lets clients resume TLS sessions, also after a restart of the node (docs/security.md).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <ctime>

#include <openssl/evp.h>
#include <openssl/ssl.h>

#include "synod/adapters/openssl/detail/certificate_chain.hpp"
#include "synod/adapters/openssl/detail/handles.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

inline constexpr long ticket_seconds = 7L * 86'400;  // the most that TLS 1.3 allows

/// After a full handshake: a session ends with the first certificate of the other side.
inline std::int64_t session_expiry(SSL* ssl) {
  return expiry_before(std::int64_t{std::time(nullptr)} + ticket_seconds,
                       SSL_get0_verified_chain(ssl));
}

/// The `session_expiry` that a server has put into the session's ticket; 0 without one.
inline std::int64_t ticket_expiry(SSL_SESSION* session) {
  void* data = nullptr;
  std::size_t size = 0;
  std::int64_t end = 0;
  if (SSL_SESSION_get0_ticket_appdata(session, &data, &size) == 1 && size == sizeof end)
    std::memcpy(&end, data, size);
  return end;
}

/// What a client keeps of one server.
struct saved_session {
  openssl_ptr<SSL_SESSION, &SSL_SESSION_free> session;
  std::int64_t expiry = 0;
};

namespace tickets {

inline int on_issue(SSL* ssl, void*) {
  if (SSL_session_reused(ssl) == 1) return 1;  // it keeps its expiry
  std::int64_t const end = session_expiry(ssl);
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &end, sizeof end);
}

inline SSL_TICKET_RETURN on_use(SSL*, SSL_SESSION* session, unsigned char const*, std::size_t,
                                SSL_TICKET_STATUS status, void*) {
  bool const is_read = status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
  return is_read && std::time(nullptr) < ticket_expiry(session) ? SSL_TICKET_RETURN_USE_RENEW
                                                                : SSL_TICKET_RETURN_IGNORE_RENEW;
}

/// A port that allows TLS 1.2 turns tickets off, since they would cost that version its forward
/// secrecy.
inline int on_hello(SSL* ssl, int*, void*) {
  unsigned char const* versions = nullptr;
  std::size_t size = 0;
  SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_supported_versions, &versions, &size);
  for (std::size_t at = 1; at + 1 < size; at += 2) {
    if ((versions[at] << 8 | versions[at + 1]) == TLS1_3_VERSION)
      SSL_clear_options(ssl, SSL_OP_NO_TICKET);
  }
  return SSL_CLIENT_HELLO_SUCCESS;
}

/// From the private key, the certificate and the authorities, so that a change of any ends all
/// sessions.
inline bool derive_keys(SSL_CTX* context, std::array<unsigned char, 80>& keys) {
  openssl_ptr<EVP_MD_CTX, &EVP_MD_CTX_free> const hash{EVP_MD_CTX_new()};
  constexpr char label[] = "synod session tickets 1";
  bool is_good = hash && EVP_DigestInit_ex(hash.get(), EVP_shake256(), nullptr) == 1 &&
                 EVP_DigestUpdate(hash.get(), label, sizeof label) == 1;
  auto const add = [&](auto encode, auto* what) {
    unsigned char* bytes = nullptr;
    auto const size =
        static_cast<std::size_t>(what != nullptr ? std::max(encode(what, &bytes), 0) : 0);
    is_good = is_good && size != 0 && EVP_DigestUpdate(hash.get(), bytes, size) == 1;
    OPENSSL_clear_free(bytes, size);
  };
  add(&i2d_PrivateKey, SSL_CTX_get0_privatekey(context));
  add(&i2d_X509, SSL_CTX_get0_certificate(context));
  for (certificate_ptr const& each : authorities_of(context)) add(&i2d_X509, each.get());
  return is_good && EVP_DigestFinalXOF(hash.get(), keys.data(), keys.size()) == 1;
}

}  // namespace tickets

/// For a context that has its files. If no keys can be derived, it keeps its random ones.
inline void issue_tickets(SSL_CTX* context) {
  std::array<unsigned char, 80> keys{};
  if (tickets::derive_keys(context, keys))
    SSL_CTX_set_tlsext_ticket_keys(context, keys.data(), static_cast<long>(keys.size()));
  OPENSSL_cleanse(keys.data(), keys.size());
  ERR_clear_error();
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_ticket_cb(context, &tickets::on_issue, &tickets::on_use, nullptr);
  SSL_CTX_set_client_hello_cb(context, &tickets::on_hello, nullptr);
  SSL_CTX_set_timeout(context, ticket_seconds);
  SSL_CTX_set_num_tickets(context, 1);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
