// SPDX-License-Identifier: BSL-1.0
// An HTTP server on loopback, for the responses that a real one gives only at a bad moment.
#pragma once

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tests/runtime/backends/relay.hpp"

namespace synod::test {

class scripted_http {
 public:
  static constexpr int closes = 0;  ///< as a status: the connection closes instead
  static constexpr int hangs = 1;   ///< likewise: there is no response

  struct request {
    std::string method;
    std::string target;
    std::string body;
  };
  struct response {
    int status = 200;
    std::string body = "{}";
    std::string headers{};
  };

  /// `respond` runs for one request at a time.
  explicit scripted_http(std::function<response(request const&)> respond)
      : respond_(std::move(respond)) {
    sockaddr_in const at = adapters::detail::conformance::loopback_address(port_);
    if (::bind(listener_, reinterpret_cast<sockaddr const*>(&at), sizeof at) != 0 ||
        ::listen(listener_, 64) != 0)
      throw std::runtime_error("the scripted server cannot listen");
    acceptor_ = std::thread([this] {
      std::vector<std::thread> connections;
      while (await_input(listener_))
        connections.emplace_back(&scripted_http::serve, this,
                                 ::accept(listener_, nullptr, nullptr));
      for (std::thread& each : connections) each.join();
    });
  }
  scripted_http(scripted_http const&) = delete;
  scripted_http& operator=(scripted_http const&) = delete;
  ~scripted_http() {
    is_stopping_ = true;
    acceptor_.join();
    ::close(listener_);
  }

  std::string endpoint() const { return loopback(port_); }
  /// Runs `change` between two requests.
  void between_requests(std::function<void()> const& change) {
    std::lock_guard const lock(mutex_);
    change();
  }

 private:
  bool await_input(int socket) const {
    for (pollfd one{socket, POLLIN, 0}; !is_stopping_;) {
      if (::poll(&one, 1, 20) > 0) return true;
    }
    return false;
  }
  bool receive(int socket, std::string& into) const {
    std::array<char, 4096> buffer{};
    auto const size = await_input(socket) ? ::recv(socket, buffer.data(), buffer.size(), 0) : 0;
    if (size > 0) into.append(buffer.data(), static_cast<std::size_t>(size));
    return size > 0;
  }
  bool read(int socket, request& into) const {
    std::string text;
    while (text.find("\r\n\r\n") == text.npos) {
      if (!receive(socket, text)) return false;
    }
    std::size_t const head = text.find("\r\n\r\n") + 4;
    std::size_t const field = text.find("Content-Length:");
    std::size_t const length = field < head ? std::stoul(text.substr(field + 15)) : 0;
    while (text.size() < head + length) {
      if (!receive(socket, text)) return false;
    }
    std::istringstream{text} >> into.method >> into.target;
    into.body = text.substr(head);
    return true;
  }
  void serve(int socket) {
    for (request next; read(socket, next);) {
      response out;
      between_requests([&] { out = respond_(next); });
      if (out.status == closes) break;
      if (out.status == hangs) continue;
      std::string const text = "HTTP/1.1 " + std::to_string(out.status) + " -\r\n" + out.headers +
                               "Content-Length: " + std::to_string(out.body.size()) + "\r\n\r\n" +
                               out.body;
      if (::send(socket, text.data(), text.size(), MSG_NOSIGNAL) < 0) break;
    }
    ::close(socket);
  }

  std::function<response(request const&)> respond_;
  std::uint16_t port_ = free_port();
  int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::mutex mutex_;
  std::atomic<bool> is_stopping_ = false;
  std::thread acceptor_;
};

}  // namespace synod::test
