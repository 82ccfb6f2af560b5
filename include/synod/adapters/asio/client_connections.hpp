// SPDX-License-Identifier: BSL-1.0
// The sockets of remote clients. node/detail/client_table.hpp has the protocol and the decisions.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "synod/adapters/asio/call_host.hpp"
#include "synod/adapters/asio/detail/peer_acceptor.hpp"
#include "synod/adapters/asio/detail/peer_connection.hpp"
#include "synod/adapters/asio/detail/sockets.hpp"
#include "synod/adapters/asio/encryption.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/chrono.hpp"
#include "synod/node/client_calls.hpp"
#include "synod/node/detail/client_table.hpp"
#include "synod/replica/answer.hpp"
#include "synod/wire/peer_address.hpp"
#include "synod/wire/peer_frames.hpp"
#include "synod/wire/peer_options.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// The limits of a connection between a client and a service, on both sides.
inline peer_options client_link_options() noexcept {
  peer_options o;
  o.max_frame_bytes = std::size_t{2} << 20;
  o.max_queue_bytes = std::size_t{64} << 20;
  o.max_queue_frames = std::size_t{1} << 20;
  return o;
}

/// Listens for clients, and brings their requests to the node. Bytes that are no request close the
/// connection they came on, and change nothing else.
class client_connections : public std::enable_shared_from_this<client_connections> {
 public:
  using connection = detail::peer_connection<client_connections>;
  static constexpr std::size_t max_connections = 4096;

  /// `refused(who, why)` hears of those who do not speak as clients do, each minute once.
  client_connections(boost::asio::io_context& loop, call_host& node, std::string cluster,
                     client_calls known, encryption* tls,
                     std::function<void(std::string const&, std::string const&)> refused,
                     std::size_t max_clients = max_connections,
                     detail::query_holder* holder = nullptr)
      : tls_(tls),
        acceptor_(loop),
        table_(node, std::move(cluster), std::move(known), max_clients, std::move(refused),
               holder) {}

  /// As of `asio_transport::listen`.
  std::optional<std::string> listen(peer_address const& at) { return acceptor_.listen(at); }
  void begin() { acceptor_.accept(shared_from_this()); }
  void stop() {
    acceptor_.stop();
    table_.stop();
  }
  detail::client_table<call_host> const& table() const noexcept { return table_; }

  /// Whether a request of a client bears this number, not one of the node's own.
  static constexpr bool owns(ticket id) noexcept { return detail::is_client_ticket(id); }
  void on_answer(ticket id, answer const& what) { table_.on_answer(id, what); }

  // --- of the acceptor and the connections ---

  void on_accepted(boost::asio::ip::tcp::socket socket) {
    bool const is_reserved = detail::is_reserved_descriptor(socket.native_handle());
    auto const link = std::make_shared<connection>(*this, std::move(socket), options_,
                                                   detail::link_stage::hello_awaited,
                                                   begin_stream(tls_, link_side::from_client));
    link->begin();
    table_.on_accepted(*link, is_reserved, now());
  }
  void on_accept_failed(std::string const& why) { table_.on_accept_failed(why, now()); }
  std::optional<error> on_frame(connection& c, frame_kind kind, std::span<std::byte const> body) {
    return table_.on_frame(c, kind, body);
  }
  void on_late(connection& c) { table_.drop(c); }
  void on_end(connection& c, detail::link_stage before, std::string const& why) {
    table_.on_end(c, before == detail::link_stage::hello_awaited && c.is_to_blame, why, now());
  }

 private:
  static instant now() { return from_chrono(std::chrono::steady_clock::now()); }

  encryption* tls_;
  peer_options options_ = client_link_options();
  detail::peer_acceptor acceptor_;
  detail::client_table<call_host> table_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
