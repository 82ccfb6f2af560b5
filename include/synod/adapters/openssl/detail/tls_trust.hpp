// SPDX-License-Identifier: BSL-1.0
// Whom one side trusts now. Its streams share it, so that a reload reaches open connections.
#pragma once

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/openssl/detail/certificate_chain.hpp"
#include "synod/adapters/openssl/detail/certificate_names.hpp"
#include "synod/adapters/openssl/detail/handles.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

struct tls_trust {
  std::shared_ptr<SSL_CTX> context;
  std::uint64_t withdrawals = 0;  ///< reloads after which open connections are verified again
  std::vector<certificate_ptr> peer_authorities{};
  std::vector<std::string> node_names{};

  void replace(std::shared_ptr<SSL_CTX> next, std::vector<certificate_ptr> for_peers = {}) {
    bool const keeps_all =
        includes(for_peers, peer_authorities) && for_peers.empty() == peer_authorities.empty() &&
        (!context || includes(authorities_of(next.get()), authorities_of(context.get())));
    withdrawals += keeps_all ? 0 : 1;
    context = std::move(next);
    peer_authorities = std::move(for_peers);
  }

  /// Whether these two decide who is a node, instead of its address.
  bool names_nodes() const noexcept { return !peer_authorities.empty() || !node_names.empty(); }

  /// Why a verified chain is not a node's by those two; empty if it is.
  std::string node_problem(STACK_OF(X509) * chain) const {
    bool is_signed = peer_authorities.empty();
    for (int i = 1; i < sk_X509_num(chain); ++i) {
      for (certificate_ptr const& each : peer_authorities)
        is_signed = is_signed || X509_cmp(each.get(), sk_X509_value(chain, i)) == 0;
    }
    if (!is_signed) return "is not signed by the peer authorities";
    auto const names = names_in(sk_X509_value(chain, 0));
    bool const is_named = std::find_first_of(names.begin(), names.end(), node_names.begin(),
                                             node_names.end()) != names.end();
    return is_named || node_names.empty() ? "" : "has none of the node names";
  }

  /// Nodes may also share one certificate, or one set of names.
  bool is_node_at(X509* shown, std::string const& host) const {
    if (names_nodes()) return true;
    X509* const own = SSL_CTX_get0_certificate(context.get());
    auto const names = names_in(shown);
    if (X509_cmp(shown, own) == 0 || (!names.empty() && names == names_in(own))) return true;
    return !host.empty() && (X509_check_ip_asc(shown, host.c_str(), 0) == 1 ||
                             X509_check_host(shown, host.data(), host.size(), 0, nullptr) == 1);
  }

  /// Why a certificate would now be rejected. Otherwise it sets the `expiry` of its chain.
  std::string problem_with(X509* shown, STACK_OF(X509) * intermediates, bool wants_node,
                           std::int64_t& expiry) const {
    openssl_ptr<X509_STORE_CTX, &X509_STORE_CTX_free> const state{X509_STORE_CTX_new()};
    if (!state || X509_STORE_CTX_init(state.get(), SSL_CTX_get_cert_store(context.get()), shown,
                                      intermediates) != 1)
      throw std::bad_alloc{};
    bool const is_verified = X509_verify_cert(state.get()) == 1;
    ERR_clear_error();
    if (!is_verified) return X509_verify_cert_error_string(X509_STORE_CTX_get_error(state.get()));
    expiry = expiry_before(INT64_MAX, X509_STORE_CTX_get0_chain(state.get()));
    return wants_node ? node_problem(X509_STORE_CTX_get0_chain(state.get())) : "";
  }

 private:
  static bool includes(std::vector<certificate_ptr> const& all,
                       std::vector<certificate_ptr> const& some) {
    return std::all_of(some.begin(), some.end(), [&](certificate_ptr const& one) {
      return std::any_of(all.begin(), all.end(), [&](certificate_ptr const& each) {
        return X509_cmp(each.get(), one.get()) == 0;
      });
    });
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
