// SPDX-License-Identifier: BSL-1.0
// Sockets of one loop, and how they are written to.
#pragma once

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <cstddef>
#include <string>
#include <utility>

#include "synod/runtime/asio/sockets.hpp"

namespace synod_proxy {

namespace asio = boost::asio;
namespace os = synod::runtime;
using asio::ip::tcp;
using boost::system::error_code;
using os::is_local_shortage;
// With the loop's own executor each operation saves a detour through a type-erased one.
using tcp_socket = asio::basic_stream_socket<tcp, asio::io_context::executor_type>;
using tcp_acceptor = asio::basic_socket_acceptor<tcp, asio::io_context::executor_type>;

/// After accepting or connecting.
inline void prepare(tcp_socket& socket) {
  error_code ignored;
  socket.set_option(tcp::no_delay{true}, ignored);
  socket.non_blocking(true, ignored);
  os::enable_keep_alive(socket);
}

/// Writes what the system takes at once, which is nearly always all, and the rest when it can. Then
/// calls `then(error, whether anything was written)`.
template <class Then>
void write_all(tcp_socket& to, std::string const& what, Then then) {
  error_code wrong;
  std::size_t const begun = to.write_some(asio::buffer(what), wrong);
  if (wrong == asio::error::would_block) wrong = {};
  if (wrong || begun == what.size()) return then(wrong, begun != 0);
  asio::async_write(to, asio::buffer(what) + begun,
                    [then = std::move(then), begun](error_code later, std::size_t count) mutable {
                      then(later, begun + count != 0);
                    });
}

}  // namespace synod_proxy
