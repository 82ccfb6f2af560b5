// SPDX-License-Identifier: BSL-1.0
// TCP sockets that child processes do not inherit. Asio opens its own without close-on-exec.
#pragma once

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline boost::system::error_code system_code(int number) noexcept {
  return {number, boost::system::system_category()};
}

/// Whether this host ran out of descriptors, memory, threads or ports. Such an error says nothing
/// about the remote side. Not for non-blocking reads and writes, where EAGAIN is no error.
inline bool is_local_shortage(boost::system::error_code failed) noexcept {
  if (failed.category() != boost::system::system_category() &&
      failed.category() != boost::system::generic_category()) {
    return false;
  }
  switch (failed.value()) {
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
    case ENOSPC:  // epoll watches
    case EAGAIN:
    case EADDRINUSE:
    case EADDRNOTAVAIL: return true;
    default: return false;
  }
}

/// Whether this host lacks the address or its whole family, as with IPv6 turned off.
inline bool is_unusable_address(boost::system::error_code failed) noexcept {
  return failed == system_code(EADDRNOTAVAIL) || failed == system_code(EAFNOSUPPORT) ||
         failed == system_code(EPROTONOSUPPORT);
}

/// The error's message, marked if it is a local shortage.
inline std::string socket_error_text(boost::system::error_code failed) {
  return (is_local_shortage(failed) ? "local resource shortage: " : "") + failed.message();
}

/// Whether this is one of the last descriptors below the process's limit: a quarter, at most 192.
/// The system hands out the lowest free number, so closing clients that get one of these keeps them
/// for the log, peers and status pages.
inline bool is_reserved_descriptor(int descriptor) noexcept {
  ::rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return false;
  ::rlim_t const reserved = std::min<::rlim_t>(limit.rlim_cur / 4, 192);
  return static_cast<::rlim_t>(descriptor) >= limit.rlim_cur - reserved;
}

/// Gives `socket` the result of `::socket` or `::accept`, which may be -1.
template <class Socket>
boost::system::error_code adopt_socket(Socket& socket, boost::asio::ip::tcp protocol,
                                       int descriptor) {
  if (descriptor < 0) return system_code(errno);
#if !defined(__linux__)
  ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);  // macOS cannot do this atomically
#endif
#if defined(SO_NOSIGPIPE)  // elsewhere Asio passes MSG_NOSIGNAL
  int const on = 1;
  ::setsockopt(descriptor, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
  boost::system::error_code failed;
  socket.assign(protocol, descriptor, failed);
  if (failed) ::close(descriptor);
  return failed;
}

/// Opens a closed socket or acceptor. The member `async_connect` keeps this descriptor; the free
/// function of that name replaces it, so use `tcp_connector` for several addresses.
template <class Socket>
boost::system::error_code open_socket(Socket& socket, boost::asio::ip::tcp protocol) {
#if defined(__linux__)
  int const type = SOCK_STREAM | SOCK_CLOEXEC;
#else
  int const type = SOCK_STREAM;
#endif
  return adopt_socket(socket, protocol, ::socket(protocol.family(), type, IPPROTO_TCP));
}

/// Opens a non-blocking acceptor for `accept_socket`. It is closed after an error.
template <class Acceptor>
boost::system::error_code open_listener(Acceptor& acceptor,
                                        boost::asio::ip::tcp::endpoint const& at) {
  auto failed = open_socket(acceptor, at.protocol());
  if (!failed) acceptor.set_option(boost::asio::socket_base::reuse_address(true), failed);
  if (!failed) acceptor.non_blocking(true, failed);
  if (!failed) acceptor.bind(at, failed);
  if (!failed) acceptor.listen(boost::asio::socket_base::max_listen_connections, failed);
  boost::system::error_code ignored;
  if (failed) acceptor.close(ignored);
  return failed;
}

/// Listens on each of the endpoints that this host has, all on one port. Fails if it has none, or
/// if the port is taken on one of them: some clients would reach the other program.
template <class Acceptor>
boost::system::error_code open_listeners(
    boost::asio::io_context& loop, std::vector<boost::asio::ip::tcp::endpoint> const& endpoints,
    std::vector<Acceptor>& into) {
  std::vector<Acceptor> opened;
  boost::system::error_code failed = system_code(EADDRNOTAVAIL);
  for (auto at : endpoints) {
    if (!opened.empty()) at.port(opened.front().local_endpoint(failed).port());
    Acceptor acceptor(loop);
    failed = open_listener(acceptor, at);
    // Name services return link-local addresses without the interface that `bind` needs.
    if (is_unusable_address(failed) || failed == system_code(EINVAL)) continue;
    if (failed) return failed;
    opened.push_back(std::move(acceptor));
  }
  if (opened.empty()) return failed;
  into = std::move(opened);
  return {};
}

/// Accepts one connection; call it after `acceptor.async_wait(wait_read, ...)`. On `would_block`,
/// wait again. On any other error, pause first: the connection is still pending.
template <class Acceptor, class Socket>
boost::system::error_code accept_socket(Acceptor& acceptor, Socket& socket) {
  boost::asio::ip::tcp::endpoint from;
  auto size = static_cast<::socklen_t>(from.capacity());
#if defined(__linux__)
  int const descriptor = ::accept4(acceptor.native_handle(), from.data(), &size, SOCK_CLOEXEC);
#else
  int const descriptor = ::accept(acceptor.native_handle(), from.data(), &size);
#endif
  if (descriptor < 0 && (errno == EINTR || errno == ECONNABORTED || errno == EPROTO)) {
    return boost::asio::error::would_block;
  }
  return adopt_socket(socket, from.protocol(), descriptor);
}

/// A dead remote host is detected after `idle + probes * interval`.
struct keep_alive_timing {
  std::chrono::seconds idle{60};
  std::chrono::seconds interval{20};
  int probes = 3;
};

template <class Socket>
boost::system::error_code enable_keep_alive(Socket& socket, keep_alive_timing const& timing = {}) {
#if defined(TCP_KEEPIDLE)
  int const idle_option = TCP_KEEPIDLE;
#else
  int const idle_option = TCP_KEEPALIVE;
#endif
  auto const set = [&](int level, int option, int value) {
    return ::setsockopt(socket.native_handle(), level, option, &value, sizeof value) == 0;
  };
  bool const is_set = set(IPPROTO_TCP, idle_option, static_cast<int>(timing.idle.count())) &&
                      set(IPPROTO_TCP, TCP_KEEPINTVL, static_cast<int>(timing.interval.count())) &&
                      set(IPPROTO_TCP, TCP_KEEPCNT, timing.probes) &&
                      set(SOL_SOCKET, SO_KEEPALIVE, 1);
  return system_code(is_set ? 0 : errno);
}

}  // namespace synod::inline SYNOD_ABI::runtime
