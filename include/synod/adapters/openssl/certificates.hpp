// SPDX-License-Identifier: BSL-1.0
// Certificate, key and authorities: read, checked, and given to OpenSSL.
#pragma once

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstring>
#include <ctime>
#include <memory>
#include <string>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Files in the PEM format.
struct certificate_files {
  std::string certificate;
  std::string key;
  std::string authorities;
};

namespace detail {

template <auto Free>
struct freed_by {
  template <class T>
  void operator()(T* what) const noexcept {
    Free(what);
  }
};
template <class T, auto Free>
using openssl_ptr = std::unique_ptr<T, freed_by<Free>>;

/// The first thing that went wrong in this thread, in words; forgets all.
inline std::string openssl_error() {
  unsigned long const first = ERR_peek_error();
  ERR_clear_error();
  if (first == 0) return "unknown";
  if (ERR_GET_LIB(first) == ERR_LIB_SYS) return std::strerror(ERR_GET_REASON(first));
  char const* const reason = ERR_reason_error_string(first);
  return reason != nullptr ? reason : "error " + std::to_string(first);
}

/// Whether a certificate says by itself that its holder may serve. One without a purpose may be
/// used for anything as X.509 has it; a node must be more than that, so that no client is one.
inline bool is_of_node(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) != 0;
}

/// Why the others would refuse this node; empty: they would not.
inline std::string why_no_node(SSL_CTX* context) {
  X509* const own = SSL_CTX_get0_certificate(context);
  if (!is_of_node(own) || X509_check_purpose(own, X509_PURPOSE_SSL_CLIENT, 0) != 1) {
    return "is not of a node: it needs extendedKeyUsage=serverAuth,clientAuth";
  }
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  openssl_ptr<X509_STORE_CTX, &X509_STORE_CTX_free> const check{X509_STORE_CTX_new()};
  X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), own, chain);
  if (X509_verify_cert(check.get()) == 1) return {};
  return std::string("is not valid by the authorities: ") +
         X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
}

}  // namespace detail

/// What connections are made of. Empty where the files are no good: `wrong` begins with the member
/// of `certificate_files` then.
inline std::shared_ptr<SSL_CTX> read_certificates(certificate_files const& files, bool is_node,
                                                  std::string& wrong) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> context{SSL_CTX_new(TLS_method()), &SSL_CTX_free};
  SSL_CTX* const c = context.get();
  auto const refuse = [&](char const* what, std::string const& file, std::string const& why) {
    wrong = std::string(what) + " '" + file + "': " + why;
    return nullptr;
  };
  SSL_CTX_set_min_proto_version(c, TLS1_3_VERSION);
  // Each connection shows its certificates: none is let in by what an earlier one has shown.
  SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(c, 0);
  // Who signed a certificate is not shown unless its file says so: the other side knows them.
  SSL_CTX_set_mode(c, SSL_MODE_NO_AUTO_CHAIN);
  // Otherwise OpenSSL asks for a password at the terminal.
  SSL_CTX_set_default_passwd_cb(c, [](char*, int, int, void*) { return -1; });
  if (SSL_CTX_use_certificate_chain_file(c, files.certificate.c_str()) != 1) {
    return refuse("certificate", files.certificate, detail::openssl_error());
  }
  if (SSL_CTX_use_PrivateKey_file(c, files.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    bool const is_other = ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_VALUES_MISMATCH ||
                          ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_TYPE_MISMATCH;
    std::string const why = detail::openssl_error();
    return refuse("key", files.key,
                  is_other ? "is not that of the certificate '" + files.certificate + "'" : why);
  }
  // OpenSSL keeps one certificate per key type, so loading a key of another type succeeds and
  // leaves the context without a current certificate.
  if (SSL_CTX_check_private_key(c) != 1) {
    ERR_clear_error();
    return refuse(
        "key", files.key,
        "has a different type than the key in the certificate '" + files.certificate + "'");
  }
  if (SSL_CTX_load_verify_locations(c, files.authorities.c_str(), nullptr) != 1) {
    return refuse("authorities", files.authorities, detail::openssl_error());
  }
  X509* const own = SSL_CTX_get0_certificate(c);
  if (ASN1_TIME_cmp_time_t(X509_get0_notAfter(own), std::time(nullptr)) < 0) {
    return refuse("certificate", files.certificate, "has expired");
  }
  if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(own), std::time(nullptr)) > 0) {
    return refuse("certificate", files.certificate, "is not valid yet");
  }
  if (std::string const why = is_node ? detail::why_no_node(c) : ""; !why.empty()) {
    return refuse("certificate", files.certificate, why);
  }
  return context;
}

/// When this side's own certificate expires.
inline std::time_t expiry_of(SSL_CTX* context) {
  std::tm end{};
  ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(context)), &end);
  return ::timegm(&end);
}

}  // namespace synod::inline SYNOD_ABI::adapters
