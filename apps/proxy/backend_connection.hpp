// SPDX-License-Identifier: BSL-1.0
// A connection to a backend, counted against the descriptor limit while it exists.
#pragma once

#include <cstdint>

#include "apps/proxy/message.hpp"
#include "apps/proxy/socket.hpp"
#include "synod/runtime/asio/tcp_connector.hpp"

namespace synod_proxy {

class backend_connection {
 public:
  backend_connection(asio::io_context& loop, std::uint32_t& count)
      : socket(loop.get_executor()), connector(loop), count_(count) {
    ++count_;
  }
  backend_connection(backend_connection const&) = delete;
  backend_connection& operator=(backend_connection const&) = delete;
  ~backend_connection() { --count_; }

  /// Also abandons connecting, without calling its handler.
  void close() {
    connector.cancel();
    error_code ignored;
    socket.close(ignored);
  }

  tcp_socket socket;
  tcp::endpoint remote;
  input in;
  os::tcp_connector connector;

 private:
  std::uint32_t& count_;
};

}  // namespace synod_proxy
