// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/client_tls.hpp"

#include <cstdint>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/daemon/failure.hpp"
#include "synod/adapters/detail/file_version.hpp"
#include "synod/adapters/openssl/detail/certificate_chain.hpp"
#include "synod/adapters/openssl/detail/standard_context.hpp"
#include "synod/adapters/openssl/detail/tls_stream.hpp"

namespace synod_etcd {

namespace {

namespace adapters = synod::adapters;

class client_encryption final : public adapters::encryption {
 public:
  client_encryption(synod::backend_tls files, synod_daemon::event_log& out)
      : files_(std::move(files)), out_(out) {
    if (std::string const error = load(); !error.empty())
      throw synod_daemon::failure{synod_daemon::exit_command_line, "TLS for clients: " + error};
  }

  std::unique_ptr<adapters::encrypted_stream> begin(adapters::link_side) override {
    return accept_client({});
  }
  std::unique_ptr<adapters::encrypted_stream> accept_client(
      adapters::accept_options const& options) override {
    auto stream = std::make_unique<adapters::tls_stream>(trust_->context.get(), options);
    if (!files_.authorities.empty()) stream->follow(trust_);
    return stream;
  }
  std::uint64_t expires_at() const noexcept override { return expires_at_; }
  std::uint64_t authority_expires_at() const override {
    return files_.authorities.empty()
               ? 0
               : adapters::detail::next_authority_expiry(trust_->context.get());
  }
  bool is_outdated() const noexcept override { return is_outdated_; }
  void look() override {
    if (versions() != loaded_) reload_certificates();
  }
  bool reload_certificates() override {
    std::string const error = load();
    is_outdated_ = !error.empty();
    error.empty() ? out_.info("reloaded the TLS files for clients")
                  : out_.warn("the previous TLS files for clients stay in use: " + error);
    return error.empty();
  }

 private:
  std::vector<adapters::detail::file_version> versions() const {
    using adapters::detail::version_of_file;
    return {version_of_file(files_.certificate), version_of_file(files_.key),
            version_of_file(files_.authorities)};
  }
  std::string load() {
    loaded_ = versions();
    std::string error;
    auto made = adapters::detail::standard_tls_context(files_, error);
    if (!made) return error;
    adapters::detail::issue_tickets(made.get());
    // Without authorities nobody is verified, and a client may offer any certificate.
    if (files_.authorities.empty())
      SSL_CTX_set_cert_verify_callback(
          made.get(), [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
    expires_at_ = static_cast<std::uint64_t>(adapters::detail::earliest_expiry(made.get()).at);
    trust_->replace(std::move(made));
    return {};
  }

  synod::backend_tls files_;
  synod_daemon::event_log& out_;
  std::vector<adapters::detail::file_version> loaded_;
  std::uint64_t expires_at_ = 0;
  bool is_outdated_ = false;
  std::shared_ptr<adapters::detail::tls_trust> trust_ =
      std::make_shared<adapters::detail::tls_trust>();
};

}  // namespace

std::unique_ptr<adapters::encryption> open_client_tls(synod::backend_tls const& files,
                                                      synod_daemon::event_log& out) {
  return std::make_unique<client_encryption>(files, out);
}

}  // namespace synod_etcd
