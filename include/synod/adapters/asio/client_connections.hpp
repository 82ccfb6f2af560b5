// SPDX-License-Identifier: BSL-1.0
// The sockets of remote clients. runtime/plain/client_table.hpp has the protocol and the
// decisions.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/chrono.hpp"
#include "synod/replica/answer.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/peer_connection.hpp"
#include "synod/runtime/asio/sockets.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/plain/client_table.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/wire/encryption.hpp"
#include "synod/wire/peer_address.hpp"
#include "synod/wire/peer_options.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// The limits of a connection between a client and a service, on both sides.
inline peer_options client_link_options() noexcept { return runtime::client_limits(); }

/// Listens for clients, and brings their requests to the node. Bytes that are no request close the
/// connection they came on, and change nothing else.
class client_connections : public std::enable_shared_from_this<client_connections> {
 public:
  using connection = runtime::peer_connection<client_connections>;
  static constexpr std::size_t max_connections = 4096;

  /// `refused(who, why)` hears of those who do not speak as clients do, each minute once.
  client_connections(boost::asio::io_context& loop, call_host& node, std::string cluster,
                     runtime::client_calls known, encryption* tls,
                     std::function<void(std::string const&, std::string const&)> refused,
                     std::size_t max_clients = max_connections,
                     runtime::query_holder* holder = nullptr)
      : tls_(tls),
        runner_(std::make_shared<runtime::node_runner>(loop)),
        table_(runner_->node(), runtime::client_limits(&tls_), node, std::move(cluster),
               std::move(known), max_clients, std::move(refused), holder) {}

  /// As of `asio_transport::listen`.
  std::optional<std::string> listen(peer_address const& at) {
    return synod::detail::error_text(table_.network().listen(at));
  }
  std::uint16_t port() { return tcp().port(); }
  void begin() { table_.network().start_accepting(); }
  void stop() { table_.stop(); }
  runtime::client_table<call_host>& table() noexcept { return table_; }
  runtime::client_table<call_host> const& table() const noexcept { return table_; }

  /// Whether a request of a client bears this number, not one of the node's own.
  static constexpr bool owns(ticket id) noexcept { return runtime::is_client_ticket(id); }
  void on_answer(ticket id, answer const& what) { table_.on_answer(id, what); }

  /// As if this object had accepted the socket, or failed to.
  void on_accepted(boost::asio::ip::tcp::socket socket) { tcp().on_accepted(std::move(socket)); }
  void on_accept_failed(std::string const& why) { tcp().on_accept_failed(why); }

 private:
  runtime::tcp_network& tcp() { return static_cast<runtime::tcp_network&>(table_.network()); }

  runtime::client_port_encryption tls_;
  std::shared_ptr<runtime::node_runner> runner_;
  runtime::client_table<call_host> table_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
