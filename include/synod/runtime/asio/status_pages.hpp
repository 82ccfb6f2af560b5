// SPDX-License-Identifier: BSL-1.0
// How a node is, over HTTP/1.1: for Prometheus, for load balancers, and for whoever restarts what
// does not answer.
// Its names are public; its path is not.
#pragma once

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
#include <vector>

#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/status_http.hpp"
#include "synod/runtime/node/report_once.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// `/`, `/metrics`, `/livez` and `/readyz`, one request a connection. The host says what stands
/// there, in the thread of the loop, until `stop`.
class status_pages : public std::enable_shared_from_this<status_pages> {
 public:
  struct host {
    std::function<std::string()> metrics;  ///< in the text format of Prometheus
    std::function<std::string()> unready;  ///< why requests would be in vain; empty: they are not
    std::function<std::string()> page{};   ///< HTML for `/`, where there is any
    std::function<void(std::string_view)> warn{};  ///< receives failures to accept
  };
  static constexpr std::size_t max_connections = 64;  ///< beyond it, the oldest is closed
  static constexpr std::size_t max_request_bytes = 8192;
  static constexpr std::chrono::seconds longest{5};  ///< that a connection may last

  status_pages(boost::asio::io_context& loop, host of) : host_(std::move(of)), acceptor_(loop) {}

  /// As of `asio_transport::listen`.
  std::optional<std::string> listen(peer_address const& at) { return acceptor_.listen(at); }
  /// For a loopback address: keeps foreign web pages from reading `/` and `/metrics`.
  void require_host(std::string name) { required_host_ = std::move(name); }
  std::uint16_t port() const { return acceptor_.port(); }
  void begin() { acceptor_.accept(shared_from_this()); }
  void stop() {
    acceptor_.stop();
    host_ = {};
    while (!open_.empty()) open_.front()->close();
  }

  // --- of the acceptor ---

  void on_accepted(boost::asio::ip::tcp::socket socket) {
    if (open_.size() >= max_connections) open_.front()->close();
    auto const one = std::make_shared<request>(shared_from_this(), std::move(socket));
    one->timer.expires_after(longest);
    runtime::wait_on(one->timer, [weak = std::weak_ptr(one)](boost::system::error_code) {
      if (auto const late = weak.lock()) late->close();
    });
    one->text.resize(max_request_bytes);
    read(one, 0);
  }
  void on_accept_failed(std::string const& why) {
    if (host_.warn && reports_.is_due("*", why, from_chrono(std::chrono::steady_clock::now()))) {
      host_.warn("status pages: cannot accept: " + why);
    }
  }

 private:
  struct request {
    request(std::shared_ptr<status_pages> of, boost::asio::ip::tcp::socket from)
        : owner(std::move(of)), socket(std::move(from)), timer(socket.get_executor()) {
      owner->open_.push_back(this);
    }
    ~request() { close(); }
    void close() {
      boost::system::error_code ignored;
      socket.close(ignored);
      std::erase(owner->open_, this);
    }

    std::shared_ptr<status_pages> owner;
    boost::asio::ip::tcp::socket socket;
    boost::asio::steady_timer timer;
    std::string text;  // what was asked, then what is answered
  };

  static void read(std::shared_ptr<request> const& one, std::size_t filled) {
    auto const then = [one, filled](boost::system::error_code failed, std::size_t more) {
      if (failed) return;
      auto const head =
          runtime::parse_status_request({one->text.data(), filled + more}, max_request_bytes);
      head ? respond(one, *head) : read(one, filled + more);
    };
    one->socket.async_read_some(
        boost::asio::buffer(one->text.data() + filled, max_request_bytes - filled),
        runtime::any_handler{then});
  }
  static void respond(std::shared_ptr<request> const& one, runtime::status_request const& head) {
    runtime::status_response const response = one->owner->response_to(head);
    one->text = response.head() + (head.method == "HEAD" ? "" : response.body);
    auto const then = [one] {
      boost::system::error_code ignored;
      one->socket.shutdown(boost::asio::ip::tcp::socket::shutdown_send, ignored);
      one->text.resize(max_request_bytes);
      drain(one);
    };
    boost::asio::async_write(one->socket, boost::asio::buffer(std::as_const(one->text)),
                             runtime::any_handler{then});
  }
  // Closing with unread input resets the connection, which can discard the response.
  static void drain(std::shared_ptr<request> const& one) {
    one->socket.async_read_some(boost::asio::buffer(one->text),
                                runtime::any_handler{[one](boost::system::error_code failed) {
                                  if (!failed) drain(one);
                                }});
  }

  runtime::status_response response_to(runtime::status_request const& head) const {
    if (!head.rejection.empty()) return {head.rejection, ""};
    if (head.method != "GET" && head.method != "HEAD") return {"405 Method Not Allowed", ""};
    if (!host_.metrics) return {"503 Service Unavailable", "stopped\n"};
    if (required_host_ && (head.path == "/metrics" || head.path == "/") &&
        !runtime::names_this_host(head.host, *required_host_))
      return {"403 Forbidden", "unknown Host: use the address, or declare the network trusted\n"};
    if (head.path == "/metrics") return {"200 OK", host_.metrics()};
    if (head.path == "/" && host_.page) return {"200 OK", host_.page(), "text/html"};
    if (head.path == "/livez") return {"200 OK", "ok\n"};
    if (head.path != "/readyz") return {"404 Not Found", "/metrics, /livez or /readyz\n"};
    std::string const why = host_.unready();
    if (why.empty()) return {"200 OK", "ok\n"};
    return {"503 Service Unavailable", runtime::single_line(why) + '\n'};
  }

  host host_;
  std::optional<std::string> required_host_;
  runtime::peer_acceptor acceptor_;
  std::vector<request*> open_;  // the oldest first
  runtime::report_once reports_;
};

}  // namespace synod::inline SYNOD_ABI::adapters
