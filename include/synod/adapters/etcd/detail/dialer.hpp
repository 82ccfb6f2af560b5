// SPDX-License-Identifier: BSL-1.0
// Validates the options, and makes gRPC channels from them.
#pragma once

#include <grpcpp/grpcpp.h>

#include <cstddef>
#include <fstream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/etcd/detail/messages.hpp"
#include "synod/adapters/etcd/detail/options.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// The connections to one member. Watches have their own, so that they cannot use up the streams
/// or the flow control window that calls need.
struct member_link {
  std::string endpoint;
  std::shared_ptr<grpc::Channel> calls;
  std::shared_ptr<grpc::Channel> watches;
  member_fixes fixes{};

  bool is_connected() const { return calls->GetState(false) == GRPC_CHANNEL_READY; }
};
using link_ptr = std::shared_ptr<member_link>;

class dialer {
 public:
  /// Throws `service_error`.
  explicit dialer(etcd_options const& options)
      : tls_(options.tls), max_response_bytes_(static_cast<int>(options.max_response_bytes)) {
    check_limits(options);
    require(options.password.empty() || !options.user.empty(), "password: requires a user");
    std::istringstream list{options.endpoints + ","};
    for (std::string each; std::getline(list, each, ',');) add_endpoint(each);
    if (!tls_) return;
    require(options.endpoints.find("http://") == std::string::npos,
            "endpoints: http:// cannot be combined with tls or https://");
    require(tls_->certificate.empty() == tls_->key.empty(),
            "tls: certificate and key must be given together");
    std::string const problem = load_files();
    require(problem.empty(), problem);
  }

  std::size_t size() const noexcept { return endpoints_.size(); }
  std::string const& endpoint(std::size_t member) const { return endpoints_[member]; }
  bool uses_tls() const noexcept { return tls_.has_value(); }
  /// Connects on first use.
  link_ptr dial(std::size_t member) {
    if (tls_) load_files();  // on failure, the previous contents stay in use
    std::string const& to = endpoint(member);
    return std::make_shared<member_link>(member_link{to, channel_to(to), channel_to(to)});
  }

 private:
  static constexpr std::size_t max_file_bytes = std::size_t{4} << 20;
  static constexpr int keepalive_ms = 10'000;  // by default, etcd allows a ping every 5 s

  static void require(bool condition, std::string const& otherwise) {
    if (!condition) throw service_error{"etcd_options::" + otherwise};
  }
  static void check_limits(etcd_options const& options) {
    require(options.call_timeout.ns != 0, "call_timeout: must be positive");
    for (auto const& [value, name] :
         {std::pair<duration, std::string>{options.failover_timeout, "failover_timeout"},
          {options.connect_timeout, "connect_timeout"},
          {options.watch_progress_interval, "watch_progress_interval"}})
      require(value >= milliseconds(10) && value <= hours(24), name + ": must be 10 ms to 24 h");
    require(options.max_calls != 0, "max_calls: must be positive");
    require(options.max_pending_bytes != 0, "max_pending_bytes: must be positive");
    require(options.max_watches != 0, "max_watches: must be positive");
    require(options.max_response_bytes >= 1024 && options.max_response_bytes <= INT32_MAX,
            "max_response_bytes: must be at least 1 KiB and less than 2 GiB");
    require(options.max_txn_operations >= 6, "max_txn_operations: must be at least 6");
  }
  void add_endpoint(std::string const& given) {
    std::string text = given.substr(0, given.find_last_not_of(" /") + 1);
    text.erase(0, text.find_first_not_of(' '));
    if (text.starts_with("https://") && !tls_) tls_.emplace();
    if (text.starts_with("https://") || text.starts_with("http://"))
      text.erase(0, text.find('/') + 2);
    auto const address = parse_peer_address(text);
    // The text is not repeated: a URL may contain a password.
    require(address && address->port != 0 && text.find_first_of(" @?#=") == std::string::npos,
            "endpoints: entry " + std::to_string(endpoints_.size() + 1) +
                " is not HOST:PORT, http://HOST:PORT or https://HOST:PORT");
    endpoints_.push_back(to_text(*address));
  }

  static bool read_pem(std::string const& path, char const* label, std::string& into) {
    if (path.empty()) return true;
    std::ifstream file{path};
    for (char next = 0; into.size() < max_file_bytes && file.get(next);) into += next;
    return file.eof() && into.find(label) != into.rfind(label);  // BEGIN and END
  }
  /// Returns what is wrong, if anything.
  std::string load_files() {
    grpc::SslCredentialsOptions files;
    if (!read_pem(tls_->authorities, "CERTIFICATE-----", files.pem_root_certs))
      return "tls.authorities: cannot read a PEM certificate from this file";
    if (!read_pem(tls_->certificate, "CERTIFICATE-----", files.pem_cert_chain))
      return "tls.certificate: cannot read a PEM certificate from this file";
    if (!read_pem(tls_->key, "PRIVATE KEY-----", files.pem_private_key) ||
        files.pem_private_key.find("ENCRYPTED") != std::string::npos)
      return "tls.key: cannot read an unencrypted PEM key from this file";
    credentials_ = grpc::SslCredentials(files);
    return {};
  }
  std::shared_ptr<grpc::Channel> channel_to(std::string const& endpoint) const {
    grpc::ChannelArguments arguments;
    arguments.SetMaxReceiveMessageSize(max_response_bytes_);
    // A new channel must inherit neither a dead connection nor its backoff.
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
    // A retry policy from DNS could repeat writes.
    arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, keepalive_ms);
    arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, keepalive_ms);
    arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
    if (tls_ && !tls_->server_name.empty()) arguments.SetSslTargetNameOverride(tls_->server_name);
    return grpc::CreateCustomChannel("dns:///" + endpoint, credentials_, arguments);
  }

  std::optional<etcd_tls> tls_;
  int max_response_bytes_;
  std::vector<std::string> endpoints_;
  std::shared_ptr<grpc::ChannelCredentials> credentials_ = grpc::InsecureChannelCredentials();
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
