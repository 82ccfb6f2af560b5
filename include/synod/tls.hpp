// SPDX-License-Identifier: BSL-1.0
// TLS for services, their clients and servers. Needs OpenSSL; what does not include it, does not.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <array>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/detail/file_version.hpp"
#include "synod/adapters/openssl/detail/certificates.hpp"
#include "synod/adapters/openssl/detail/tls_stream.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters {

/// Reloads changed files. Open connections continue while their certificates are trusted. A failed
/// reload keeps the previous certificates, is reported once, and is retried every second.
class tls_encryption final : public encryption {
 public:
  /// Without a context (`is_open`), `wrong` says why.
  tls_encryption(certificate_files files, encryption_opening opening, std::string& wrong,
                 std::vector<std::string> node_names = {})
      : files_(std::move(files)), opening_(std::move(opening)) {
    trust_->node_names = std::move(node_names);
    load(wrong);
  }
  bool is_open() const noexcept { return context() != nullptr; }

  std::unique_ptr<encrypted_stream> begin(link_side side) override {
    reload_if_due();
    return make_stream(side);
  }
  std::unique_ptr<encrypted_stream> accept_client(accept_options const& options) override {
    reload_if_due();
    return make_stream(options);
  }
  std::unique_ptr<encrypted_stream> resume(std::uint64_t server) override {
    if (opening_.is_node) return begin(link_side::to_node);
    reload_if_due();
    auto& saved = sessions_[server];
    if (!saved) saved = std::make_shared<detail::saved_session>();
    return make_stream(link_side::to_node, saved);
  }

  /// Checks the files, and warns daily of an approaching expiry.
  void look() override {
    std::time_t const now = std::time(nullptr);
    reload_if_due();
    // The files may also hold a renewed issuer, which takes over when the old one expires.
    if (expiry_.at < now) expiry_ = detail::earliest_expiry(context());
    warn_of_expiry(now);
  }
  std::uint64_t expires_at() const noexcept override {
    return static_cast<std::uint64_t>(expiry_.at);
  }
  std::uint64_t authority_expires_at() const override {
    return detail::next_authority_expiry(context());
  }
  bool is_outdated() const noexcept override { return !failure_.empty(); }
  bool reload_certificates() override {
    failure_.clear();
    return reload();
  }

 private:
  using clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds retry_interval{1};
  static constexpr int warned_days = 30;
  static constexpr std::time_t a_day = 86'400;

  using file_states = std::array<detail::file_version, 4>;

  file_states state() const {
    return {detail::version_of_file(files_.certificate), detail::version_of_file(files_.key),
            detail::version_of_file(files_.authorities),
            detail::version_of_file(files_.peer_authorities)};
  }
  SSL_CTX* context() const noexcept { return trust_->context.get(); }
  std::unique_ptr<encrypted_stream> make_stream(auto const&... arguments) const {
    auto made = std::make_unique<tls_stream>(context(), arguments...);
    made->follow(trust_);
    return made;
  }
  bool load(std::string& wrong) {
    read_at_ = state();
    std::vector<detail::certificate_ptr> peer_authorities;
    auto loaded = read_certificates(files_, opening_.is_node, wrong, &peer_authorities);
    if (!loaded) return false;
    trust_->replace(std::move(loaded), std::move(peer_authorities));
    expiry_ = detail::earliest_expiry(context());
    return true;
  }
  // A failure can end without any change to the files: a descriptor is freed, or a certificate
  // becomes valid.
  void reload_if_due() {
    bool const retries = !failure_.empty() && clock::now() >= next_retry_;
    if (state() != read_at_ || retries) reload();
  }
  bool reload() {
    std::string wrong;
    bool const loaded = load(wrong);
    bool const is_repeated = std::exchange(failure_, wrong) == wrong;
    if (!loaded) {
      next_retry_ = clock::now() + retry_interval;
      if (!is_repeated) say("tls: " + wrong + "; the previous certificates stay in use");
      return false;
    }
    sessions_.clear();
    next_warning_ = 0;
    say(std::string{detail::certificates_reloaded});
    return true;
  }
  void warn_of_expiry(std::time_t now) {
    std::time_t const days = (expiry_.at - now) / a_day;
    if (days >= warned_days || now < next_warning_) return;
    bool const has_expired = expiry_.at < now;
    next_warning_ = has_expired || days > 0 ? now + a_day : expiry_.at + 1;
    say("tls: certificate '" + files_.certificate + (expiry_.issuer.empty() ? "' " : "': ") +
        expiry_.issuer +
        (has_expired ? "has expired" : "expires in " + std::to_string(days) + " days"));
  }
  void say(std::string const& event) const {
    if (opening_.events) opening_.events(runtime::single_line(event));
  }

  certificate_files files_;
  encryption_opening opening_;
  file_states read_at_{};
  std::shared_ptr<detail::tls_trust> trust_ = std::make_shared<detail::tls_trust>();
  detail::chain_expiry expiry_;
  std::map<std::uint64_t, std::shared_ptr<detail::saved_session>> sessions_;
  std::string failure_;  // of the last reload; empty if it succeeded
  clock::time_point next_retry_;
  std::time_t next_warning_ = 0;
};

}  // namespace adapters

/// TLS 1.3 in which both sides show a certificate, for `service_options::tls` and
/// `client_options::tls`. All are files in the PEM format, read again when they change.
///
///     .tls = synod::tls{.certificate = "node-1.pem", .key = "node-1.key", .authorities = "ca.pem"}
///
/// A node's certificate allows `serverAuth` explicitly (extendedKeyUsage), and names the host that
/// the cluster lists for it. The last two members replace the check of the host (docs/security.md).
struct tls {
  std::string certificate;  ///< of this side, and behind it those between it and the authority
  std::string key;          ///< that of the certificate, without a password
  std::string authorities;  ///< those who sign the certificates of the other sides
  std::string peer_authorities = {};  ///< a node's certificate must be signed by one of these
  std::vector<std::string> node_names = {};  ///< it must have one of these names

  /// Empty where the files are no good: `wrong` begins with the member that is to blame.
  std::shared_ptr<adapters::encryption> operator()(encryption_opening const& opening,
                                                   std::string& wrong) const {
    auto made = std::make_shared<adapters::tls_encryption>(
        adapters::certificate_files{certificate, key, authorities, peer_authorities}, opening,
        wrong, node_names);
    return made->is_open() ? made : nullptr;
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
