// SPDX-License-Identifier: BSL-1.0
// Reports the state of a server to a service manager, such as systemd with `Type=notify`.
#pragma once

#include <cstdlib>
#include <string>
#include <string_view>

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/datagram_protocol.hpp>
#include <boost/system/system_error.hpp>

#include "apps/daemon/log.hpp"

namespace synod_daemon {

/// Sends `state`, such as "READY=1", to `NOTIFY_SOCKET` if that is set. A failure is a warning.
inline void notify_supervisor(boost::asio::io_context& loop, std::string_view state,
                              event_log& out) {
  char const* const given = std::getenv("NOTIFY_SOCKET");  // NOLINT(concurrency-mt-unsafe)
  if (given == nullptr || *given == '\0') return;
  std::string path = given;
  if (path.front() == '@') path.front() = '\0';  // an abstract name
  try {
    boost::asio::local::datagram_protocol::socket socket{loop};
    socket.open();
    socket.non_blocking(true);
    socket.send_to(boost::asio::buffer(state), {path});
  } catch (boost::system::system_error const& failed) {
    out.warn("NOTIFY_SOCKET: " + failed.code().message());
  }
}

}  // namespace synod_daemon
