// SPDX-License-Identifier: BSL-1.0
// Checks this side's certificate chain as its peers will.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <limits>
#include <map>
#include <new>
#include <string>
#include <vector>

#include "synod/adapters/openssl/detail/handles.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// X.509 allows any use of a certificate without extendedKeyUsage. A node's must list serverAuth
/// explicitly, so that no client is a node by accident.
inline bool is_of_node(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) != 0 &&
         (X509_get_extended_key_usage(certificate) & XKU_SSL_SERVER) != 0;
}

/// "'/CN=name'". OpenSSL escapes all but printable ASCII.
inline std::string quoted_name(X509_NAME const* name) {
  std::array<char, 256> text{};
  X509_NAME_oneline(name, text.data(), static_cast<int>(text.size()));
  return std::string("'") + text.data() + "'";
}

/// Saturates, since roots often outlast a 32-bit time_t.
inline std::time_t to_time(ASN1_TIME const* time) {
  openssl_ptr<ASN1_TIME, &ASN1_TIME_free> const epoch{ASN1_TIME_set(nullptr, 0)};
  int days = 0;
  int rest = 0;
  ASN1_TIME_diff(&days, &rest, epoch.get(), time);
  return static_cast<std::time_t>(std::clamp<std::int64_t>(
      std::int64_t{days} * 86'400 + rest, 0, std::numeric_limits<std::time_t>::max()));
}

/// Empty within the validity period.
inline std::string validity_error(X509* certificate) {
  std::time_t const now = std::time(nullptr);
  if (to_time(X509_get0_notAfter(certificate)) < now) return "has expired";
  return to_time(X509_get0_notBefore(certificate)) > now ? "is not valid yet" : "";
}

/// The certificates that the context trusts.
inline std::vector<certificate_ptr> authorities_of(SSL_CTX* context) {
  std::vector<certificate_ptr> all;
  auto const add = [&](X509* one) {
    if (one == nullptr) return;
    certificate_ptr& kept = all.emplace_back();
    X509_up_ref(one);
    kept.reset(one);
  };
#if OPENSSL_VERSION_NUMBER >= 0x30000000L
  auto* const trusted = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  if (trusted == nullptr) throw std::bad_alloc{};
  for (int i = 0; i < sk_X509_num(trusted); ++i) add(sk_X509_value(trusted, i));
  sk_X509_pop_free(trusted, X509_free);
#else
  auto* const trusted = X509_STORE_get0_objects(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_OBJECT_num(trusted); ++i)
    add(X509_OBJECT_get0_X509(sk_X509_OBJECT_value(trusted, i)));
#endif
  return all;
}

/// The earliest expiry among the authorities that the file does not renew. One that is over two
/// weeks past is ignored, since bundles keep old roots; 0 if all are.
inline std::uint64_t next_authority_expiry(SSL_CTX* context) {
  std::map<std::string, std::time_t> latest;  // by subject
  for (certificate_ptr const& each : authorities_of(context)) {
    std::time_t& end = latest[quoted_name(X509_get_subject_name(each.get()))];
    end = std::max(end, to_time(X509_get0_notAfter(each.get())));
  }
  std::time_t const since = std::time(nullptr) - std::time_t{14} * 86'400;
  std::time_t next = 0;
  for (auto const& [subject, end] : latest) {
    if (end >= since && (next == 0 || end < next)) next = end;
  }
  return static_cast<std::uint64_t>(next);
}

/// The earliest end of a certificate in the chain, or `limit`.
inline std::int64_t expiry_before(std::int64_t limit, STACK_OF(X509) * chain) {
  for (int i = 0; i < sk_X509_num(chain); ++i)
    limit = std::min<std::int64_t>(limit, to_time(X509_get0_notAfter(sk_X509_value(chain, i))));
  return limit;
}

struct chain_expiry {
  std::time_t at = 0;
  std::string issuer;  ///< "issuer 'NAME' " if one expires before the leaf, otherwise empty
};

/// The chain from a context's certificate toward a root, as far as it can be built.
class certificate_chain {
 public:
  certificate_chain(SSL_CTX* context, int purpose) : state_(X509_STORE_CTX_new()) {
    STACK_OF(X509)* sent = nullptr;
    SSL_CTX_get0_chain_certs(context, static_cast<void*>(&sent));
    if (!state_ || X509_STORE_CTX_init(state_.get(), SSL_CTX_get_cert_store(context),
                                       SSL_CTX_get0_certificate(context), sent) != 1) {
      throw std::bad_alloc{};
    }
    X509_STORE_CTX_set_purpose(state_.get(), purpose);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(state_.get()),
                                     SSL_CTX_get_security_level(context));
    is_verified_ = X509_verify_cert(state_.get()) == 1;
    ERR_clear_error();
  }

  /// Why peers would reject the chain; empty if they would not.
  std::string problem(bool needs_root) const {
    for (int depth = 0; depth < size(); ++depth) {
      if (auto const why = validity_error(at(depth)); !why.empty()) return issuer(depth) + why;
    }
    int const code = X509_STORE_CTX_get_error(state_.get());
    if (is_verified_ || (lacks_root(code) && !needs_root)) return {};
    std::string const why = std::string("fails verification against the authorities: ") +
                            X509_verify_cert_error_string(code);
    if (!lacks_root(code)) return issuer(X509_STORE_CTX_get_error_depth(state_.get())) + why;
    return why + "; " + quoted_name(X509_get_issuer_name(at(size() - 1))) +
           " is missing: append an intermediate to the certificate file, a root to the authorities";
  }

  chain_expiry expiry() const {
    chain_expiry first;
    for (int depth = 0; depth < size(); ++depth) {
      std::time_t const end = to_time(X509_get0_notAfter(at(depth)));
      if (depth == 0 || end < first.at) first = {end, issuer(depth)};
    }
    return first;
  }

 private:
  static bool lacks_root(int code) noexcept {
    return code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
           code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           code == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
           code == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
  }
  int size() const { return sk_X509_num(X509_STORE_CTX_get0_chain(state_.get())); }
  X509* at(int depth) const {
    return sk_X509_value(X509_STORE_CTX_get0_chain(state_.get()), depth);
  }
  std::string issuer(int depth) const {
    if (depth <= 0 || depth >= size()) return {};
    return "issuer " + quoted_name(X509_get_subject_name(at(depth))) + " ";
  }

  openssl_ptr<X509_STORE_CTX, &X509_STORE_CTX_free> state_;
  bool is_verified_ = false;
};

inline chain_expiry earliest_expiry(SSL_CTX* context) {
  return certificate_chain(context, X509_PURPOSE_SSL_CLIENT).expiry();
}

/// Why peers would reject this side; empty if they would not. A client's own root need not be
/// among its authorities: nodes may trust a separate one for clients.
inline std::string chain_problem(SSL_CTX* context, bool is_node) {
  X509* const own = SSL_CTX_get0_certificate(context);
  bool const is_client = (X509_get_extended_key_usage(own) & XKU_SSL_CLIENT) != 0;
  if (is_node && !(is_client && is_of_node(own))) {
    return "is not a node certificate: it needs extendedKeyUsage=serverAuth,clientAuth";
  }
  if (!is_client) return "needs extendedKeyUsage=clientAuth";
  if ((X509_get_key_usage(own) & KU_DIGITAL_SIGNATURE) == 0)
    return "needs keyUsage=digitalSignature";
  std::string why = certificate_chain(context, X509_PURPOSE_SSL_CLIENT).problem(is_node);
  if (!why.empty() || !is_node) return why;
  return certificate_chain(context, X509_PURPOSE_SSL_SERVER).problem(true);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
