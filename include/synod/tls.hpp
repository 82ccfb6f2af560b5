// SPDX-License-Identifier: BSL-1.0
// TLS for services, their clients and servers. Needs OpenSSL; what does not include it, does not.
#pragma once

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <sys/stat.h>

#include <array>
#include <cstdint>
#include <ctime>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/adapters/asio/encryption.hpp"
#include "synod/adapters/detail/posix.hpp"
#include "synod/adapters/openssl/certificates.hpp"
#include "synod/adapters/openssl/tls_stream.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/service/service_options.hpp"

namespace synod::inline SYNOD_ABI {

namespace adapters {

/// Reads the files again where they have changed, before a connection begins: those that are open
/// go on. Where the new files are no good, it says so once and goes on with the old ones.
class tls_encryption final : public encryption {
 public:
  /// Without a context (`is_open`), `wrong` says why.
  tls_encryption(certificate_files files, encryption_opening opening, std::string& wrong)
      : files_(std::move(files)),
        opening_(std::move(opening)),
        read_at_(state()),
        context_(read_certificates(files_, opening_.is_node, wrong)),
        expires_at_(context_ ? expiry_of(context_.get()) : 0) {}
  bool is_open() const noexcept { return context_ != nullptr; }

  std::unique_ptr<encrypted_stream> begin(link_side side) override {
    renew_if_changed();
    return std::make_unique<tls_stream>(context_.get(), side);
  }
  /// Looks at the files once a minute, and says each day that the certificate is to be renewed.
  void look() override {
    std::time_t const now = std::time(nullptr);
    if (now < next_look_) return;
    next_look_ = now + 60;
    renew_if_changed();
    std::time_t const days = (expires_at_ - now) / a_day;
    if (days >= warned_days || now < next_warning_) return;
    next_warning_ = now + a_day;
    say("tls: certificate '" + files_.certificate + "' " +
        (expires_at_ < now ? "has expired" : "expires in " + std::to_string(days) + " days"));
  }
  std::uint64_t expires_at() const noexcept override {
    return static_cast<std::uint64_t>(expires_at_);
  }
  bool reload_certificates() override {
    auto const previous = context_;
    read_at_.fill({-1, -1, -1, -1});
    renew_if_changed();
    return context_ != previous;
  }

 private:
  static constexpr int warned_days = 30;
  static constexpr std::time_t a_day = 86'400;

  /// Of each file: where it is, its length, and when it was written.
  using file_states = std::array<std::array<std::int64_t, 4>, 3>;

  file_states state() const {
    file_states all{};
    std::array const names{&files_.certificate, &files_.key, &files_.authorities};
    for (std::size_t i = 0; i < names.size(); ++i) {
      struct stat found{};
      if (stat(names[i]->c_str(), &found) != 0) continue;
      auto const modified = adapters::detail::modification_time(found);
      all[i] = {static_cast<std::int64_t>(found.st_ino), found.st_size, modified.tv_sec,
                modified.tv_nsec};
    }
    return all;
  }
  void renew_if_changed() {
    file_states const now = state();
    if (SYNOD_MUTANT(tls_reads_files_once, now == read_at_, true)) return;
    read_at_ = now;
    next_warning_ = 0;
    std::string wrong;
    if (auto read = read_certificates(files_, opening_.is_node, wrong)) {
      context_ = std::move(read);
      expires_at_ = expiry_of(context_.get());
      return say("tls: new certificates are in use");
    }
    say("tls: " + wrong + "; the certificates before stay in use");
  }
  void say(std::string const& event) const {
    if (opening_.events) opening_.events(event);
  }

  certificate_files files_;
  encryption_opening opening_;
  file_states read_at_;
  std::shared_ptr<SSL_CTX> context_;
  std::time_t expires_at_;
  std::time_t next_look_ = 0;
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
