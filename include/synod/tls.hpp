// SPDX-License-Identifier: BSL-1.0
// TLS for services, their clients and servers. Needs OpenSSL; what does not include it, does not.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <sys/stat.h>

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

#include "synod/adapters/asio/encryption.hpp"
#include "synod/adapters/openssl/certificates.hpp"
#include "synod/adapters/openssl/tls_stream.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/detail/single_line.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters {

/// Reloads changed files before a connection starts; open connections continue. A failed reload
/// keeps the previous certificates, is reported once, and is retried every second.
class tls_encryption final : public encryption {
 public:
  /// Without a context (`is_open`), `wrong` says why.
  tls_encryption(certificate_files files, encryption_opening opening, std::string& wrong)
      : files_(std::move(files)),
        opening_(std::move(opening)),
        read_at_(state()),
        context_(read_certificates(files_, opening_.is_node, wrong)),
        expiry_(context_ ? detail::earliest_expiry(context_.get()) : detail::chain_expiry{}) {}
  bool is_open() const noexcept { return context_ != nullptr; }

  std::unique_ptr<encrypted_stream> begin(link_side side) override {
    reload_if_due();
    return std::make_unique<tls_stream>(context_.get(), side);
  }
  std::unique_ptr<encrypted_stream> accept_client(accept_options const& options) override {
    reload_if_due();
    return std::make_unique<tls_stream>(context_.get(), options);
  }
  std::unique_ptr<encrypted_stream> resume(std::uint64_t server) override {
    if (opening_.is_node) return begin(link_side::to_node);
    reload_if_due();
    auto& saved = sessions_[server];
    if (!saved) saved = std::make_shared<detail::saved_session>();
    return std::make_unique<tls_stream>(context_.get(), link_side::to_node, saved);
  }

  /// Checks the files once a minute, and warns daily of an approaching expiry.
  void look() override {
    std::time_t const now = std::time(nullptr);
    bool const is_urgent = !failure_.empty() || expiry_.at < now;
    if (clock::now() < looked_at_ + (is_urgent ? retry_interval : look_interval)) return;
    looked_at_ = clock::now();
    reload_if_due();
    // The files may also hold a renewed issuer, which takes over when the old one expires.
    if (expiry_.at < now) expiry_ = detail::earliest_expiry(context_.get());
    warn_of_expiry(now);
  }
  std::uint64_t expires_at() const noexcept override {
    return static_cast<std::uint64_t>(expiry_.at);
  }
  bool reload_certificates() override {
    failure_.clear();
    return reload();
  }

 private:
  using clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds look_interval{60};
  static constexpr std::chrono::seconds retry_interval{1};
  static constexpr int warned_days = 30;
  static constexpr std::time_t a_day = 86'400;

  /// Device, inode, size and status change time of each file. Unlike the modification time, that
  /// one follows `chmod` and cannot be preserved by `cp -p`.
  using file_states = std::array<std::array<std::int64_t, 5>, 3>;

  file_states state() const {
    file_states all{};
    std::array const names{&files_.certificate, &files_.key, &files_.authorities};
    for (std::size_t i = 0; i < names.size(); ++i) {
      struct stat found{};
      if (stat(names[i]->c_str(), &found) != 0 || !S_ISREG(found.st_mode)) continue;
#if defined(__linux__)
      std::timespec const changed = found.st_ctim;
#else
      std::timespec const changed = found.st_ctimespec;
#endif
      all[i] = {static_cast<std::int64_t>(found.st_dev), static_cast<std::int64_t>(found.st_ino),
                found.st_size, changed.tv_sec, changed.tv_nsec};
    }
    return all;
  }
  // A failure can end without any change to the files: a descriptor is freed, or a certificate
  // becomes valid.
  void reload_if_due() {
    bool const retries = !failure_.empty() && clock::now() >= next_retry_;
    if (SYNOD_MUTANT(tls_reads_files_once, state() != read_at_, false) || retries) reload();
  }
  bool reload() {
    read_at_ = state();
    std::string wrong;
    auto loaded = read_certificates(files_, opening_.is_node, wrong);
    bool const is_repeated = std::exchange(failure_, wrong) == wrong;
    if (!loaded) {
      next_retry_ = clock::now() + retry_interval;
      if (!is_repeated) say("tls: " + wrong + "; the previous certificates stay in use");
      return false;
    }
    context_ = std::move(loaded);
    sessions_.clear();
    expiry_ = detail::earliest_expiry(context_.get());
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
    if (opening_.events) opening_.events(detail::single_line(event));
  }

  certificate_files files_;
  encryption_opening opening_;
  file_states read_at_;
  std::shared_ptr<SSL_CTX> context_;
  detail::chain_expiry expiry_;
  std::map<std::uint64_t, std::shared_ptr<detail::saved_session>> sessions_;
  std::string failure_;  // of the last reload; empty if it succeeded
  clock::time_point next_retry_;
  clock::time_point looked_at_ = clock::now() - look_interval;
  std::time_t next_warning_ = 0;
};

}  // namespace adapters

/// TLS 1.3 in which both sides show a certificate, for `service_options::tls` and
/// `client_options::tls`. All are files in the PEM format, read again when they change.
///
///     .tls = synod::tls{.certificate = "node-1.pem", .key = "node-1.key", .authorities = "ca.pem"}
///
/// Whose certificate allows `serverAuth` explicitly (extendedKeyUsage) is a node, any of them;
/// any other is a client at most.
struct tls {
  std::string certificate;  ///< of this side, and behind it those between it and the authority
  std::string key;          ///< that of the certificate, without a password
  std::string authorities;  ///< those who sign the certificates of the other sides

  /// Empty where the files are no good: `wrong` begins with the member that is to blame.
  std::shared_ptr<adapters::encryption> operator()(encryption_opening const& opening,
                                                   std::string& wrong) const {
    auto made = std::make_shared<adapters::tls_encryption>(
        adapters::certificate_files{certificate, key, authorities}, opening, wrong);
    return made->is_open() ? made : nullptr;
  }
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
