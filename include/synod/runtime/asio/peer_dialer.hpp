// SPDX-License-Identifier: BSL-1.0
// Dials one node: looks its name up, and connects.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/chrono.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/runtime/asio/sockets.hpp"
#include "synod/runtime/asio/tcp_connector.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Each dial ends in the owner's on_dialled(node, socket), on_dial_failed(node, reason) or, if this
/// host is the cause, on_local_shortage(node, reason). The name is looked up for every dial.
template <class Owner>
class peer_dialer {
 public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;

  peer_dialer(boost::asio::io_context& loop, adapters::peer_location to,
              adapters::peer_options const& chosen)
      : to_(std::move(to)),
        longest_dial_(chosen.hello_timeout),
        lookup_(loop),
        connector_(loop),
        timer_(loop) {}

  /// The next dial goes there; not while one is under way.
  void redirect(adapters::peer_address const& at) { to_.at = at; }

  void dial(std::shared_ptr<Owner> const& owner) {
    if (is_stopped_) return;
    wait(longest_dial_, [this, owner] {
      lookup_.cancel();
      on_lookup(owner, {boost::asio::error::timed_out, {}});
    });
    lookup_.start(to_.at.host, to_.at.port,
                  [this, owner](lookup_result found) { on_lookup(owner, std::move(found)); });
  }

  void stop() {
    is_stopped_ = true;
    cancel();
  }
  void cancel() {
    stop_waiting();
    lookup_.cancel();
    connector_.cancel();
  }

 private:
  // One wait at a time: a new one, or the end of it, makes the handler of the old one void, even
  // where that is about to run.
  template <class F>
  void wait(duration span, F then) {
    timer_.expires_after(to_chrono(span));
    wait_on(timer_, [this, then = std::move(then), mine = ++waits_](error_code stopped) {
      if (!stopped && mine == waits_) then();
    });
  }
  void stop_waiting() {
    ++waits_;
    timer_.cancel();
  }

  void on_lookup(std::shared_ptr<Owner> const& owner, lookup_result found) {
    stop_waiting();
    if (found.failed) {
      return fail(owner, found.failed, "the host '" + to_.at.host + "' cannot be resolved: ");
    }
    put_reached_last(found.endpoints);
    auto then = [this, owner](error_code failed, tcp::socket socket) {
      if (failed) return fail(owner, failed, "");
      error_code ignored;
      tcp::endpoint const remote = socket.remote_endpoint(ignored);
      std::erase(reached_, remote);
      reached_.push_back(remote);
      enable_keep_alive(socket);
      owner->on_dialled(to_.node, std::move(socket));
    };
    connector_.start(std::move(found.endpoints), to_chrono(longest_dial_), std::move(then));
  }

  // Otherwise an address that accepts connections but fails the handshake would hide the others.
  void put_reached_last(std::vector<tcp::endpoint>& endpoints) {
    std::vector<tcp::endpoint> current;
    for (tcp::endpoint const& each : reached_) {
      if (std::erase(endpoints, each) != 0) current.push_back(each);
    }
    endpoints.insert(endpoints.end(), current.begin(), current.end());
    reached_ = std::move(current);
  }

  void fail(std::shared_ptr<Owner> const& owner, error_code failed, std::string const& prefix) {
    if (is_local_shortage(failed)) {
      return owner->on_local_shortage(
          to_.node, "cannot dial " + to_text(to_.at) + ": " + socket_error_text(failed));
    }
    bool const is_late = failed == boost::asio::error::timed_out;
    owner->on_dial_failed(to_.node, prefix + (is_late ? "timed out" : failed.message()));
  }

  adapters::peer_location to_;
  duration longest_dial_;
  name_lookup lookup_;
  tcp_connector connector_;
  std::vector<tcp::endpoint> reached_;  // addresses that accepted a connection, the latest last
  boost::asio::steady_timer timer_;
  std::uint64_t waits_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
