// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/listening.hpp"

#include "apps/daemon/failure.hpp"
#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/runtime/asio/sockets.hpp"

namespace synod_daemon {

acceptor_list listen_for_clients(boost::asio::io_context& loop,
                                 synod::adapters::peer_address const& where) {
  acceptor_list acceptors;
  auto [failed, endpoints] = synod::runtime::look_up_now(where.host, where.port);
  if (!failed) failed = synod::runtime::open_listeners(loop, endpoints, acceptors);
  if (failed) {
    throw failure{exit_address,
                  "--listen: " + to_text(where) + " cannot be bound: " + failed.message()};
  }
  return acceptors;
}

std::string text_of_listener(acceptor_list const& acceptors,
                             synod::adapters::peer_address const& where) {
  boost::system::error_code ignored;
  return to_text(
      synod::adapters::peer_address{where.host, acceptors.front().local_endpoint(ignored).port()});
}

}  // namespace synod_daemon
