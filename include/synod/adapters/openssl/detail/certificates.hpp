// SPDX-License-Identifier: BSL-1.0
// Certificate, key and authorities: read, checked, and given to OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstddef>
#include <ctime>
#include <memory>
#include <new>
#include <string>
#include <vector>

#include "synod/adapters/openssl/detail/certificate_chain.hpp"
#include "synod/adapters/openssl/detail/handles.hpp"
#include "synod/adapters/openssl/detail/pem_file.hpp"
#include "synod/adapters/openssl/detail/session_tickets.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Files in the PEM format.
struct certificate_files {
  std::string certificate;
  std::string key;
  std::string authorities;
  std::string peer_authorities = {};
};

namespace detail {

// These functions return the error, or nothing on success.

inline std::string load_chain(SSL_CTX* context, std::string const& path) {
  std::vector<certificate_ptr> chain;
  if (auto why = pem_file(path).certificates(chain); !why.empty()) return why;
  if (SSL_CTX_use_certificate(context, chain.front().get()) != 1) return openssl_error();
  for (std::size_t i = 1; i < chain.size(); ++i) {
    if (SSL_CTX_add1_chain_cert(context, chain[i].get()) != 1) return openssl_error();
  }
  return validity_error(chain.front().get());
}

// Compares before loading: OpenSSL keeps one certificate per key type, so it would accept a key of
// another type and leave the context without a current certificate.
inline std::string load_key(SSL_CTX* context, certificate_files const& files) {
  private_key_ptr key;
  if (auto why = pem_file(files.key).private_key(key); !why.empty()) return why;
  if (X509_check_private_key(SSL_CTX_get0_certificate(context), key.get()) == 1) {
    return SSL_CTX_use_PrivateKey(context, key.get()) == 1 ? "" : openssl_error();
  }
  bool const is_other_type = ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_TYPE_MISMATCH;
  std::string const name = "'" + files.certificate + "'";
  STACK_OF(X509)* rest = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&rest));
  for (int i = 0; i < sk_X509_num(rest); ++i) {
    if (X509_check_private_key(sk_X509_value(rest, i), key.get()) == 1) {
      return "its certificate must come first in " + name;
    }
  }
  if (is_other_type) return "has a different type than the key in the certificate " + name;
  return "is not that of the certificate " + name;
}

// One valid root is enough: bundles often keep expired ones.
inline std::string load_authorities(SSL_CTX* context, std::string const& path) {
  std::vector<certificate_ptr> all;
  if (auto why = pem_file(path).certificates(all); !why.empty()) return why;
  std::string problem =
      "contains no root certificate: add " + quoted_name(X509_get_issuer_name(all.back().get()));
  for (certificate_ptr const& each : all) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each.get()) != 1)
      return openssl_error();
    bool const is_root =
        X509_check_trust(each.get(), X509_TRUST_SSL_SERVER, 0) == X509_TRUST_TRUSTED;
    if (!is_root || problem.empty()) continue;
    problem = validity_error(each.get());
    if (problem.empty()) continue;
    problem.insert(0, "root " + quoted_name(X509_get_subject_name(each.get())) + " ");
  }
  return problem;
}

// They may be intermediates, whose root is among the authorities.
inline std::string load_peer_authorities(SSL_CTX* context, std::string const& path,
                                         std::vector<certificate_ptr>& into) {
  if (path.empty()) return {};
  if (auto why = pem_file(path).certificates(into); !why.empty()) return why;
  for (certificate_ptr const& each : into) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), each.get()) != 1)
      return openssl_error();
  }
  return {};
}

// OpenSSL loads keys that TLS 1.3 cannot sign with, such as DSA or secp256k1. Responding to a
// ClientHello in memory reveals them.
inline std::string try_handshake(SSL_CTX* context) {
  openssl_ptr<SSL, &SSL_free> const dialer{SSL_new(context)};
  openssl_ptr<SSL, &SSL_free> const listener{SSL_new(context)};
  BIO* one = nullptr;
  BIO* other = nullptr;
  if (!dialer || !listener || BIO_new_bio_pair(&one, 0, &other, 0) != 1) throw std::bad_alloc{};
  SSL_set_bio(dialer.get(), one, one);
  SSL_set_bio(listener.get(), other, other);
  SSL_connect(dialer.get());
  if (SSL_get_error(listener.get(), SSL_accept(listener.get())) != SSL_ERROR_SSL) return {};
  return "cannot be used with TLS 1.3: " + openssl_error();
}

}  // namespace detail

/// The context for new connections. Null if the files are unusable; `wrong` then starts with the
/// member of `certificate_files` that is at fault.
inline std::shared_ptr<SSL_CTX> read_certificates(
    certificate_files const& files, bool is_node, std::string& wrong,
    std::vector<detail::certificate_ptr>* peer_authorities = nullptr) {
  std::vector<detail::certificate_ptr> unused;
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context{SSL_CTX_new(TLS_method()), &SSL_CTX_free};
  SSL_CTX* const c = context.get();
  auto const passes = [&](char const* member, std::string const& file, std::string const& why) {
    ERR_clear_error();
    if (!why.empty()) wrong = std::string(member) + " '" + file + "': " + why;
    return why.empty();
  };
  if (!passes("certificate", files.certificate, context ? "" : detail::openssl_error())) return {};
  SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION);
  // Who signed a certificate is not shown unless its file says so: the other side knows them.
  SSL_CTX_set_mode(c, SSL_MODE_NO_AUTO_CHAIN);
  bool const is_usable =
      passes("certificate", files.certificate, detail::load_chain(c, files.certificate)) &&
      passes("key", files.key, detail::load_key(c, files)) &&
      passes("authorities", files.authorities, detail::load_authorities(c, files.authorities)) &&
      passes("peer_authorities", files.peer_authorities,
             detail::load_peer_authorities(
                 c, files.peer_authorities,
                 peer_authorities != nullptr ? *peer_authorities : unused)) &&
      passes("certificate", files.certificate, detail::chain_problem(c, is_node)) &&
      passes("key", files.key, detail::try_handshake(c));
  if (is_usable) detail::issue_tickets(c);
  return is_usable ? context : nullptr;
}

/// The earliest expiry in this side's chain, including intermediates and the root.
inline std::time_t expiry_of(SSL_CTX* context) { return detail::earliest_expiry(context).at; }

}  // namespace synod::inline SYNOD_ABI::adapters
