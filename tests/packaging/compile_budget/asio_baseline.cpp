// SPDX-License-Identifier: BSL-1.0
// The unit of the programs' compile budgets: the least that an asynchronous Asio server costs.
#include <utility>  // Boost 1.74's Asio uses std::exchange without including it
//
#include <array>
#include <boost/asio.hpp>
#include <cstddef>
#include <iostream>
#include <memory>

namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

struct connection {
  tcp::socket socket;
  std::array<char, 4096> data{};
};

void echo(std::shared_ptr<connection> const& peer) {
  peer->socket.async_read_some(
      boost::asio::buffer(peer->data), [peer](error_code const& read_error, std::size_t size) {
        if (read_error) return;
        boost::asio::async_write(peer->socket, boost::asio::buffer(peer->data, size),
                                 [peer](error_code const& write_error, std::size_t) {
                                   if (!write_error) echo(peer);
                                 });
      });
}

void serve(tcp::acceptor& listener) {
  listener.async_accept([&listener](error_code const& error, tcp::socket accepted) {
    if (!error) echo(std::make_shared<connection>(connection{std::move(accepted)}));
    serve(listener);
  });
}

}  // namespace

int main() {
  boost::asio::io_context loop;
  tcp::acceptor listener{loop, {boost::asio::ip::address_v4::loopback(), 0}};
  std::cout << listener.local_endpoint() << std::endl;
  serve(listener);
  loop.run();
}
