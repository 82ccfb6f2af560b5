// SPDX-License-Identifier: BSL-1.0
// How a node is, over HTTP/1.1: for Prometheus, for load balancers, and for whoever restarts what
// does not answer.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "synod/adapters/asio/detail/any_handler.hpp"
#include "synod/adapters/asio/detail/peer_acceptor.hpp"
#include "synod/adapters/asio/peer_address.hpp"
#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// `/metrics`, `/livez` and `/readyz`, one request a connection. The host says what stands there,
/// in the thread of the loop, until `stop`.
class status_pages : public std::enable_shared_from_this<status_pages> {
 public:
  struct host {
    std::function<std::string()> metrics;  ///< in the text format of Prometheus
    std::function<std::string()> unready;  ///< why requests would be in vain; empty: they are not
    std::function<std::string()> page{};   ///< HTML for `/`, where there is any
  };
  static constexpr std::size_t max_connections = 64;
  static constexpr std::size_t max_request_bytes = 8192;
  static constexpr std::chrono::seconds longest{5};  ///< that a connection may last

  status_pages(boost::asio::io_context& loop, host of) : host_(std::move(of)), acceptor_(loop) {}

  /// As of `asio_transport::listen`.
  std::optional<std::string> listen(peer_address const& at) { return acceptor_.listen(at); }
  std::uint16_t port() const { return acceptor_.port(); }
  void begin() { acceptor_.accept(shared_from_this()); }
  void stop() {
    acceptor_.stop();
    host_ = {};
  }

  // --- of the acceptor ---

  void on_accepted(boost::asio::ip::tcp::socket socket) {
    if (connections_ >= max_connections) return;
    ++connections_;
    auto const one = std::make_shared<request>(shared_from_this(), std::move(socket));
    one->timer.expires_after(longest);
    detail::wait_on(one->timer, [weak = std::weak_ptr(one)](boost::system::error_code) {
      boost::system::error_code ignored;
      if (auto const late = weak.lock()) late->socket.close(ignored);
    });
    one->text.resize(max_request_bytes);
    read(one, 0);
  }
  void on_accept_failed(std::string const&) {}

 private:
  struct request {
    request(std::shared_ptr<status_pages> of, boost::asio::ip::tcp::socket from)
        : owner(std::move(of)), socket(std::move(from)), timer(socket.get_executor()) {}
    ~request() { --owner->connections_; }

    std::shared_ptr<status_pages> owner;
    boost::asio::ip::tcp::socket socket;
    boost::asio::steady_timer timer;
    std::string text;  // what was asked, then what is answered
  };

  // Up to the empty line. A request that is longer than it may be gets no answer.
  static void read(std::shared_ptr<request> const& one, std::size_t filled) {
    auto const then = [one, filled](boost::system::error_code failed, std::size_t more) {
      if (failed) return;
      if (one->text.find("\r\n\r\n") != std::string::npos) return one->owner->answer(one);
      if (filled + more < max_request_bytes) read(one, filled + more);
    };
    one->socket.async_read_some(
        boost::asio::buffer(one->text.data() + filled, max_request_bytes - filled),
        detail::any_handler{then});
  }
  void answer(std::shared_ptr<request> const& one) {
    one->text = response_to(one->text);
    boost::asio::async_write(one->socket, boost::asio::buffer(std::as_const(one->text)),
                             detail::any_handler{[one](boost::system::error_code, std::size_t) {
                               boost::system::error_code ignored;
                               one->socket.shutdown(boost::asio::ip::tcp::socket::shutdown_both,
                                                    ignored);
                             }});
  }

  // `GET /metrics?x=1 HTTP/1.1`
  std::string response_to(std::string_view asked) const {
    std::size_t const blank = asked.find(' ');
    std::string_view const method = asked.substr(0, blank);
    std::string_view path = blank == asked.npos ? std::string_view() : asked.substr(blank + 1);
    path = path.substr(0, path.find_first_of(" ?\r"));
    bool const wants_body = method != "HEAD";
    if (method != "GET" && method != "HEAD") return response("405 Method Not Allowed", "", true);
    if (!host_.metrics) return response("503 Service Unavailable", "stopped\n", wants_body);
    if (path == "/metrics") return response("200 OK", host_.metrics(), wants_body);
    if (path == "/" && host_.page) return response("200 OK", host_.page(), wants_body, "text/html");
    if (path == "/livez") return response("200 OK", "ok\n", wants_body);
    if (path != "/readyz") {
      return response("404 Not Found", "/metrics, /livez or /readyz\n", wants_body);
    }
    std::string const why = host_.unready();
    if (why.empty()) return response("200 OK", "ok\n", wants_body);
    return response("503 Service Unavailable", why + '\n', wants_body);
  }
  static std::string response(std::string_view status, std::string const& body, bool wants_body,
                              std::string_view type = "text/plain; version=0.0.4") {
    std::string text = "HTTP/1.1 ";
    text.append(status).append("\r\nContent-Type: ").append(type);
    text += "; charset=utf-8\r\nContent-Length: " + std::to_string(body.size()) +
            "\r\nConnection: close\r\n\r\n";
    return wants_body ? text + body : text;
  }

  host host_;
  detail::peer_acceptor acceptor_;
  std::size_t connections_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
