// SPDX-License-Identifier: BSL-1.0
// The sockets on which clients connect.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

#include "synod/wire/detail/peer_address.hpp"

namespace synod_daemon {

/// One for each address of a host name, all on the same port.
using acceptor_list = std::vector<boost::asio::ip::tcp::acceptor>;

/// Throws `failure` if the address cannot be used.
acceptor_list listen_for_clients(boost::asio::io_context& loop,
                                 synod::adapters::peer_address const& where);
/// HOST:PORT with the port that is listened on.
std::string text_of_listener(acceptor_list const& acceptors,
                             synod::adapters::peer_address const& where);

}  // namespace synod_daemon
