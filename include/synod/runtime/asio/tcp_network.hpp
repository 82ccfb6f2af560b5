// SPDX-License-Identifier: BSL-1.0
// The `peer_network` on TCP, with or without TLS.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/peer_connection.hpp"
#include "synod/runtime/asio/peer_dialer.hpp"
#include "synod/runtime/node/node_driver.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Makes a `tcp_network` accept the certificates of clients.
class client_port_encryption final : public adapters::encryption {
 public:
  explicit client_port_encryption(adapters::encryption* tls) : tls_(tls) {}
  std::unique_ptr<adapters::encrypted_stream> begin(adapters::link_side) override {
    auto stream = adapters::begin_stream(tls_, adapters::link_side::from_client);
    if (stream) stream->is_from_client = true;
    return stream;
  }

 private:
  adapters::encryption* tls_;
};

class tcp_network final : public peer_network, public std::enable_shared_from_this<tcp_network> {
 public:
  tcp_network(boost::asio::io_context& loop, adapters::peer_options const& options,
              link_events& events)
      : loop_(loop), options_(options), events_(events), acceptor_(loop) {}

  maybe_error listen(adapters::peer_address const& at) override {
    if (auto const why = acceptor_.listen(at)) return service_error{*why, failure_kind::address};
    return std::nullopt;
  }
  std::uint16_t port() const override { return acceptor_.port(); }
  void start_accepting() override { acceptor_.accept(shared_from_this()); }

  void dial(adapters::peer_location const& to) override {
    auto& dialer = dialers_.try_emplace(to.node, loop_, to, options_).first->second;
    dialer.redirect(to.at);
    dialer.dial(shared_from_this());
  }
  void cancel_dial(node_id node) override {
    if (auto const found = dialers_.find(node); found != dialers_.end()) found->second.cancel();
  }
  void stop() override {
    acceptor_.stop();
    for (auto& each : dialers_) each.second.stop();
  }

  // --- called by the acceptor and the dialers ---

  void on_accepted(boost::asio::ip::tcp::socket socket) {
    events_.on_accepted(
        *connect(std::move(socket), link_stage::hello_awaited,
                 adapters::begin_stream(options_.encryption, adapters::link_side::from_node)));
  }
  void on_dialled(node_id node, boost::asio::ip::tcp::socket socket) {
    events_.on_dialled(
        node, *connect(std::move(socket), link_stage::hello_sent,
                       options_.encryption != nullptr ? options_.encryption->resume(node.value)
                                                      : nullptr));
  }
  void on_accept_failed(std::string const& reason) { events_.on_accept_failed(reason); }
  void on_dial_failed(node_id node, std::string const& reason) {
    events_.on_dial_failed(node, reason);
  }
  void on_local_shortage(node_id node, std::string const& reason) {
    events_.on_local_shortage(node, reason);
  }

 private:
  std::shared_ptr<peer_link> connect(boost::asio::ip::tcp::socket socket, link_stage stage,
                                     std::unique_ptr<adapters::encrypted_stream> tls) {
    auto link = std::make_shared<peer_connection<link_events>>(events_, std::move(socket), options_,
                                                               stage, std::move(tls));
    link->begin();
    return link;
  }

  boost::asio::io_context& loop_;
  adapters::peer_options options_;
  link_events& events_;
  peer_acceptor acceptor_;
  std::map<node_id, peer_dialer<tcp_network>> dialers_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
