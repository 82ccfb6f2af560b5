// SPDX-License-Identifier: BSL-1.0
// Listens, and accepts for as long as its owner lives.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/runtime/asio/sockets.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class peer_acceptor {
 public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;

  explicit peer_acceptor(boost::asio::io_context& loop) : loop_(loop) {}

  /// Binds every address of the host that this system has. Returns the error, if any.
  std::optional<std::string> listen(adapters::peer_address const& at) {
    stop();
    std::string const prefix = "cannot listen on " + to_text(at) + ": ";
    auto const found = look_up_now(at.host, at.port);
    if (found.failed) {
      return prefix + "the host '" + at.host +
             "' cannot be resolved: " + socket_error_text(found.failed);
    }
    error_code const failed = open_listeners(loop_, found.endpoints, acceptors_);
    if (failed == boost::asio::error::address_in_use) {
      return prefix + "this port is in use, by another process or by this one";
    }
    if (failed) return prefix + failed.message();
    while (pauses_.size() < acceptors_.size()) pauses_.emplace_back(loop_);
    return std::nullopt;
  }

  /// The port that is listened on; 0: none.
  std::uint16_t port() const {
    if (acceptors_.empty()) return 0;
    error_code ignored;
    return acceptors_.front().local_endpoint(ignored).port();
  }

  /// Calls the owner's on_accepted(socket) and on_accept_failed(reason) until `stop`.
  template <class Owner>
  void accept(std::shared_ptr<Owner> const& owner) {
    for (std::size_t index = 0; index < acceptors_.size(); ++index) wait(owner, index);
  }

  void stop() {
    acceptors_.clear();
    pauses_.clear();
  }

 private:
  template <class Owner>
  void wait(std::shared_ptr<Owner> const& owner, std::size_t index) {
    if (index >= acceptors_.size()) return;
    acceptors_[index].async_wait(tcp::acceptor::wait_read,
                                 any_handler{[this, owner, index] { on_ready(owner, index); }});
  }

  template <class Owner>
  void on_ready(std::shared_ptr<Owner> const& owner, std::size_t index) {
    error_code failed;
    // Several, so that those whose dialers have given up do not hold back the rest.
    for (int left = 16; left != 0 && !failed; --left) {
      if (index >= acceptors_.size()) return;
      tcp::socket socket(loop_);
      failed = accept_socket(acceptors_[index], socket);
      if (failed) break;
      enable_keep_alive(socket);
      owner->on_accepted(std::move(socket));
    }
    if (!failed || failed == boost::asio::error::would_block) return wait(owner, index);
    // The connection is still pending, so retrying immediately would spin.
    pauses_[index].expires_after(std::chrono::milliseconds(100));
    wait_on(pauses_[index], [this, owner, index] { wait(owner, index); });
    owner->on_accept_failed(socket_error_text(failed));
  }

  boost::asio::io_context& loop_;
  std::vector<tcp::acceptor> acceptors_;
  std::vector<boost::asio::steady_timer> pauses_;  // one for each acceptor
};

}  // namespace synod::inline SYNOD_ABI::runtime
