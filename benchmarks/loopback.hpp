// SPDX-License-Identifier: BSL-1.0
// Free loopback addresses for a cluster of three.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

namespace bench {

/// Returns the `peers` option, and appends the nodes' addresses for clients.
inline std::string draw_addresses(std::vector<std::string>& clients) {
  using boost::asio::ip::tcp;
  boost::asio::io_context loop;
  std::vector<tcp::acceptor> held;  // until all are drawn, so that no two are alike
  auto const draw = [&] {
    held.emplace_back(loop, tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0));
    return "127.0.0.1:" + std::to_string(held.back().local_endpoint().port());
  };
  std::string peers;
  for (int id = 1; id <= 3; ++id) {
    peers += (id == 1 ? "" : ",") + std::to_string(id) + "=" + draw();
    clients.push_back(draw());
  }
  return peers;
}

}  // namespace bench
