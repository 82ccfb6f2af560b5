// SPDX-License-Identifier: BSL-1.0
// One side of a TLS connection, by OpenSSL, on bytes in memory.
#pragma once

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <ctime>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/openssl/detail/certificate_names.hpp"
#include "synod/adapters/openssl/detail/certificates.hpp"
#include "synod/adapters/openssl/detail/session_tickets.hpp"
#include "synod/adapters/openssl/detail/tls_trust.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/encryption.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Both sides show a certificate. That of a node must be one (`detail::is_of_node`).
class tls_stream final : public encrypted_stream {
 public:
  /// A client resumes the `saved` session, or saves a new one there.
  tls_stream(SSL_CTX* context, link_side side, std::shared_ptr<detail::saved_session> saved = {})
      : ssl_(SSL_new(context)),
        saved_(std::move(saved)),
        wants_node_(side != link_side::from_client) {
    BIO* const bytes = ssl_ ? BIO_new(in_memory()) : nullptr;
    if (bytes == nullptr) throw std::bad_alloc{};
    BIO_set_data(bytes, this);
    BIO_set_init(bytes, 1);
    SSL_set_bio(ssl_.get(), bytes, bytes);
    SSL_set_app_data(ssl_.get(), this);
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, &judge);
    if (side == link_side::to_node) {
      SSL_set_connect_state(ssl_.get());
      if (saved_ && saved_->session && std::time(nullptr) < saved_->expiry) {
        // OpenSSL invalidates the session of a connection that breaks.
        decltype(saved_->session) const copy{SSL_SESSION_dup(saved_->session.get())};
        SSL_set_session(ssl_.get(), copy.get());
      }
      SSL_do_handshake(ssl_.get());  // says hello
    } else {
      SSL_set_accept_state(ssl_.get());
      resume_only(wants_node_ ? "peer" : "client");
      if (wants_node_) SSL_set_num_tickets(ssl_.get(), 0);
      if (!wants_node_) SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);
    }
  }
  /// The server's side. Installs an ALPN callback in the context.
  tls_stream(SSL_CTX* context, accept_options const& options)
      : tls_stream(context, link_side::from_client) {
    protocols_ = options.protocols;
    SSL_CTX_set_alpn_select_cb(context, &select_protocol, nullptr);
    if (!options.requires_certificate) {
      SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, &judge);
      resume_only("anyone");
    }
    if (options.allows_tls_1_2 &&
        SSL_set_cipher_list(ssl_.get(), "ECDHE+AESGCM:ECDHE+CHACHA20") == 1) {
      SSL_set_options(ssl_.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
      SSL_set_min_proto_version(ssl_.get(), TLS1_2_VERSION);
    } else {
      SSL_set_min_proto_version(ssl_.get(), TLS1_3_VERSION);
    }
  }
  /// The client's side towards another system's server, whose certificate must name `host`.
  tls_stream(SSL_CTX* context, std::string const& host)
      : tls_stream(context, link_side::from_client) {
    SSL_set_connect_state(ssl_.get());
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_.get()), host.c_str()) != 1) {
      if (X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl_.get()), host.data(), host.size()) != 1)
        throw std::bad_alloc{};
      std::string name = host;
      SSL_ctrl(ssl_.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
    }
    SSL_do_handshake(ssl_.get());
  }

  /// Call it before any bytes are received. The trust has this stream's context.
  void follow(std::shared_ptr<detail::tls_trust const> trust) {
    trust_ = std::move(trust);
    withdrawals_ = trust_->withdrawals;
  }

  std::vector<std::string> peer_names() const override { return detail::names_in(peer()); }
  bool is_node_at(std::string const& host) const override {
    return !trust_ || (peer() != nullptr && trust_->is_node_at(peer(), host));
  }
  std::optional<std::string> lost_trust() override {
    std::int64_t const now = std::time(nullptr);
    if (!trust_ || (withdrawals_ == trust_->withdrawals && now <= trusted_until_) ||
        peer() == nullptr)
      return std::nullopt;
    // A resumed session has no intermediates. If it needs them, its client makes a full handshake.
    std::string const why = trust_->problem_with(peer(), SSL_get_peer_cert_chain(ssl_.get()),
                                                 wants_node_, trusted_until_);
    if (!why.empty()) return "its certificate '" + name_of(peer()) + "' is now rejected: " + why;
    withdrawals_ = trust_->withdrawals;
    return std::nullopt;
  }

  std::optional<std::string> receive(std::span<std::byte const> bytes, byte_buffer& said) override {
    if (!has_heard_ && !bytes.empty()) {
      has_heard_ = true;
      if (!begins_tls(bytes.front())) return refuse_plain();
    }
    arrived_ = bytes;
    ERR_clear_error();
    if (!is_open_) {
      int const done = SSL_do_handshake(ssl_.get());
      if (done != 1) return problem(done);
      is_open_ = true;
      note_expiry();
    }
    // Not once more in vain.
    while (!arrived_.empty() || SSL_has_pending(ssl_.get()) == 1) {
      std::span<std::byte> const room = said.room(SSL3_RT_MAX_PLAIN_LENGTH);
      std::size_t count = 0;
      int const done = SSL_read_ex(ssl_.get(), room.data(), room.size(), &count);
      if (done != 1) return problem(done);
      said.append(count);
      if (saved_) save_session();
    }
    return std::nullopt;
  }
  bool is_open() const noexcept override { return is_open_; }
  void send(std::span<std::byte const> said) override {
    std::size_t count = 0;
    // Into memory, all of it goes at once.
    if (SSL_write_ex(ssl_.get(), said.data(), said.size(), &count) != 1) throw std::bad_alloc{};
  }
  void end() override { SSL_shutdown(ssl_.get()); }

 private:
  /// Null before the handshake, and for a client without a certificate.
  X509* peer() const {
    return is_open_ ? SSL_SESSION_get0_peer(SSL_get_session(ssl_.get())) : nullptr;
  }
  void note_expiry() {
    if (SSL_session_reused(ssl_.get()) != 1) {
      trusted_until_ = detail::session_expiry(ssl_.get());
    } else {
      trusted_until_ = saved_ ? saved_->expiry : detail::ticket_expiry(SSL_get_session(ssl_.get()));
    }
  }
  /// A session is valid only on a port that makes the same demands on certificates.
  void resume_only(std::string_view kind) {
    SSL_set_session_id_context(ssl_.get(), reinterpret_cast<unsigned char const*>(kind.data()),
                               static_cast<unsigned>(kind.size()));
  }
  /// The ticket precedes the server's first data.
  void save_session() {
    auto const into = std::exchange(saved_, nullptr);
    SSL_SESSION* const current = SSL_get_session(ssl_.get());
    if (SSL_session_reused(ssl_.get()) == 1 || SSL_SESSION_has_ticket(current) != 1) return;
    into->session.reset(SSL_SESSION_dup(current));
    into->expiry = detail::session_expiry(ssl_.get());
  }

  static int select_protocol(SSL* ssl, unsigned char const** selected, unsigned char* size,
                             unsigned char const* offered, unsigned offered_size, void*) {
    auto const* const self = static_cast<tls_stream const*>(SSL_get_app_data(ssl));
    if (self == nullptr || self->protocols_.empty()) return SSL_TLSEXT_ERR_NOACK;
    unsigned char* match = nullptr;
    int const result = SSL_select_next_proto(
        &match, size, reinterpret_cast<unsigned char const*>(self->protocols_.data()),
        static_cast<unsigned>(self->protocols_.size()), offered, offered_size);
    *selected = match;
    return result == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
  }

  // --- the socket, as OpenSSL sees it ---

  static BIO_METHOD* in_memory() {
    static BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "synod");
      if (made == nullptr) throw std::bad_alloc{};
      BIO_meth_set_read(made, &take);
      BIO_meth_set_write(made, &give);
      BIO_meth_set_ctrl(
          made, [](BIO*, int what, long, void*) -> long { return what == BIO_CTRL_FLUSH ? 1 : 0; });
      return made;
    }();
    return method;
  }
  static tls_stream& of(BIO* bytes) { return *static_cast<tls_stream*>(BIO_get_data(bytes)); }
  static int take(BIO* from, char* into, int most) {
    std::span<std::byte const>& arrived = of(from).arrived_;
    BIO_clear_retry_flags(from);
    if (arrived.empty()) {
      BIO_set_retry_read(from);
      return -1;
    }
    std::size_t const count = std::min(arrived.size(), static_cast<std::size_t>(most));
    std::memcpy(into, arrived.data(), count);
    arrived = arrived.subspan(count);
    return static_cast<int>(count);
  }
  static int give(BIO* to, char const* bytes, int count) {
    auto const size = static_cast<std::size_t>(count);
    byte_buffer& out = of(to).to_send;
    std::memcpy(out.room(size).data(), bytes, size);
    out.append(size);
    return count;
  }

  // --- who the other side is ---

  static int judge(int is_good, X509_STORE_CTX* about) {
    auto* const ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(about, SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto& self = *static_cast<tls_stream*>(SSL_get_app_data(ssl));
    X509* const shown = X509_STORE_CTX_get0_cert(about);  // not one of those who signed it
    bool const is_last = X509_STORE_CTX_get_error_depth(about) == 0;
    std::string why;
    if (is_good != 1) {
      why = X509_verify_cert_error_string(X509_STORE_CTX_get_error(about));
      if (!is_last) why += " (at issuer '" + name_of(X509_STORE_CTX_get_current_cert(about)) + "')";
    } else if (is_last && self.wants_node_ && !detail::is_of_node(shown)) {
      X509_STORE_CTX_set_error(about, X509_V_ERR_INVALID_PURPOSE);
      why = "is not a node certificate (extendedKeyUsage=serverAuth)";
    } else {
      if (is_last && self.wants_node_ && self.trust_)
        why = self.trust_->node_problem(X509_STORE_CTX_get0_chain(about));
      if (why.empty()) return 1;
      X509_STORE_CTX_set_error(about, X509_V_ERR_CERT_REJECTED);
    }
    self.refused_ = "its certificate '" + name_of(shown) + "' is rejected: " + why;
    return 0;
  }
  static std::string name_of(X509* certificate) {
    char name[max_peer_text + 1] = "";
    if (certificate != nullptr) {
      X509_NAME_oneline(X509_get_subject_name(certificate), name, sizeof name);
    }
    return printable(name);
  }

  // --- what went wrong ---

  static bool begins_tls(std::byte first) noexcept {
    return first == std::byte{SSL3_RT_HANDSHAKE} || first == std::byte{SSL3_RT_ALERT};
  }
  /// Says so in a way that whoever knows TLS understands: a fatal alert, `protocol_version`.
  std::string refuse_plain() {
    constexpr std::byte alert[] = {std::byte{SSL3_RT_ALERT},
                                   std::byte{3},
                                   std::byte{3},
                                   std::byte{0},
                                   std::byte{2},
                                   std::byte{SSL3_AL_FATAL},
                                   std::byte{SSL_AD_PROTOCOL_VERSION}};
    std::memcpy(to_send.room(sizeof alert).data(), alert, sizeof alert);
    to_send.append(sizeof alert);
    return "the peer does not use TLS";
  }
  std::optional<std::string> problem(int done) {
    int const what = SSL_get_error(ssl_.get(), done);
    if (what == SSL_ERROR_WANT_READ) return std::nullopt;
    if (what == SSL_ERROR_ZERO_RETURN) return "closed by the other side";
    if (!refused_.empty()) return refused_;
    int const reason = ERR_GET_REASON(ERR_peek_error());
    if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE)
      return "the peer presented no certificate";
    if (reason > SSL_AD_REASON_OFFSET) {
      ERR_clear_error();
      int const alert = reason - SSL_AD_REASON_OFFSET;
      if (alert == SSL_AD_UNSUPPORTED_CERTIFICATE) {
        return "this port accepts only nodes: connect to the node's `clients` address";
      }
      return std::string("the peer rejected the TLS handshake: ") +
             (alert == SSL_AD_CERTIFICATE_REQUIRED ? "certificate required"  // unknown to the next
                                                   : SSL_alert_desc_string_long(alert));
    }
    return "TLS: " + detail::openssl_error();
  }

  detail::openssl_ptr<SSL, &SSL_free> ssl_;
  std::shared_ptr<detail::saved_session> saved_;
  std::shared_ptr<detail::tls_trust const> trust_;
  std::uint64_t withdrawals_ = 0;       // of `trust_`, when the other side was last verified
  std::int64_t trusted_until_ = 0;      // in Unix time
  std::span<std::byte const> arrived_;  // not taken yet, of what `receive` was given
  std::string refused_;                 // the other side's certificate, and why
  std::string_view protocols_;
  bool wants_node_;
  bool has_heard_ = false;
  bool is_open_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters
