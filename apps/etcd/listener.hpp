// SPDX-License-Identifier: BSL-1.0
// Serves gRPC, the JSON gateway and plain pages on one port.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "apps/etcd/access.hpp"
#include "apps/etcd/router.hpp"
#include "apps/etcd/rpc.hpp"
#include "apps/etcd/transport_limits.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod_etcd {

struct listener_options {
  transport_limits limits{};
  /// Outlives the listener. Null for plain text.
  synod::adapters::encryption* tls = nullptr;
  /// With `tls`: the acceptors from this one on serve plain text.
  std::size_t first_plain_acceptor = SIZE_MAX;
  /// If false, a TLS client may connect without a certificate.
  bool requires_client_certificate = true;
  bool allows_tls_1_2 = true;
  /// Receives one line per incident. `topic` is one of a few literals, for rate limiting.
  std::function<void(std::string_view topic, std::string_view text)> warn{};
  request_rules rules{};
};

/// Must be destroyed before the loop and before whatever the handlers refer to.
class listener {
 public:
  listener(boost::asio::io_context& loop, std::vector<boost::asio::ip::tcp::acceptor> acceptors,
           routes served, listener_options options);
  listener(listener const&) = delete;
  listener& operator=(listener const&) = delete;
  ~listener();

  /// Begins to accept connections. Until then they wait in the listen queue.
  void start();
  /// While false, calls that require a leader are rejected, and such streams are closed.
  /// Initially true.
  void set_has_leader(bool has_leader);
  void close_connections();
  /// Stops accepting, sends GOAWAY, and closes streams as Unavailable. Unary calls complete.
  void drain();
  /// After `drain`: whether every response has been sent.
  bool is_drained() const;
  /// Closes everything, and leaves no work on the loop. Not to be called by a method's handler.
  void stop();
  transport_counters const& counters() const;
  std::vector<routed_method> const& methods() const;

 private:
  class state;
  std::shared_ptr<state> state_;
};

}  // namespace synod_etcd
