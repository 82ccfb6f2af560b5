// SPDX-License-Identifier: BSL-1.0
// A TCP relay on loopback that loses responses and delays requests.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include <chrono>
#include <deque>
#include <future>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::conformance {

inline sockaddr_in loopback_address(std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return at;
}

/// A connected socket, or -1.
inline int connect_to_loopback(std::uint16_t port) {
  sockaddr_in const at = loopback_address(port);
  int const made = ::socket(AF_INET, SOCK_STREAM, 0);
  if (::connect(made, reinterpret_cast<sockaddr const*>(&at), sizeof at) == 0) return made;
  ::close(made);
  return -1;
}

/// A fault strikes once: at the request that contains `marker`, after `skip` such requests.
class tcp_relay {
 public:
  explicit tcp_relay(std::uint16_t server) : server_(server) {
    sockaddr_in at = loopback_address(0);
    socklen_t size = sizeof at;
    auto* const address = reinterpret_cast<sockaddr*>(&at);
    if (::bind(listener_, address, size) != 0 || ::listen(listener_, 128) != 0 ||
        ::getsockname(listener_, address, &size) != 0) {
      ::close(listener_);
      throw std::runtime_error("the relay cannot listen");
    }
    port_ = ntohs(at.sin_port);
    acceptor_ = std::thread([this] { accept_all(); });
  }
  tcp_relay(tcp_relay const&) = delete;
  tcp_relay& operator=(tcp_relay const&) = delete;
  ~tcp_relay() {
    is_stopping_ = true;
    acceptor_.join();
    connections_.clear();
    ::close(listener_);
    if (delayed_to_ >= 0) ::close(delayed_to_);
  }

  std::uint16_t port() const { return port_; }
  std::string endpoint() const { return "127.0.0.1:" + std::to_string(port_); }
  /// The server receives the request; the client's connection closes instead of a response.
  void drop_response_to(std::string marker, int skip = 0) {
    arm(fault::drop, std::move(marker), skip);
  }
  /// The client's connection closes; the server receives the request only on `deliver_delayed`.
  void delay_request(std::string marker, int skip = 0) {
    arm(fault::delay, std::move(marker), skip);
  }
  /// Like `delay_request`, and a partition begins.
  void delay_and_partition(std::string marker, int skip = 0) {
    arm(fault::isolate, std::move(marker), skip);
  }
  /// Returns once the server has responded.
  void deliver_delayed() {
    std::lock_guard const lock(mutex_);
    if (delayed_to_ >= 0) send_and_discard(std::exchange(delayed_to_, -1), delayed_);
  }
  void disarm() { arm(fault::none, {}, 0); }
  /// While true, connections are closed.
  void set_partitioned(bool is_cut) { is_partitioned_ = is_cut; }
  /// The server executes requests at once, but its responses take this long.
  void set_response_delay(std::chrono::milliseconds delay) { response_delay_ = delay; }
  /// How many have struck.
  int faults() const { return faults_; }
  int accepted() const { return accepted_; }

 private:
  enum class fault { none, drop, delay, isolate };

  static bool is_readable(int socket, int milliseconds) {
    pollfd one{socket, POLLIN, 0};
    return ::poll(&one, 1, milliseconds) > 0;
  }
  static std::string receive(int socket) {
    std::array<char, 65536> buffer{};
    auto const size = ::recv(socket, buffer.data(), buffer.size(), 0);
    return {buffer.data(), size > 0 ? static_cast<std::size_t>(size) : 0};
  }
  static bool send(int socket, std::string const& data) {
    return !data.empty() && ::send(socket, data.data(), data.size(), MSG_NOSIGNAL) > 0;
  }
  /// HTTP/2 control frames may precede the response, so this waits for a pause.
  static void send_and_discard(int server, std::string const& request) {
    send(server, request);
    for (int wait = 2000; is_readable(server, wait) && !receive(server).empty();) wait = 100;
    ::close(server);
  }

  void arm(fault kind, std::string marker, int skip) {
    std::lock_guard const lock(mutex_);
    armed_ = kind;
    marker_ = std::move(marker);
    skip_ = skip;
  }
  /// If it returns true, it has taken over the socket.
  bool strikes(int server, std::string const& request) {
    std::unique_lock lock(mutex_);
    if (armed_ == fault::none || request.find(marker_) == std::string::npos || skip_-- > 0)
      return false;
    if (armed_ == fault::isolate) is_partitioned_ = true;
    ++faults_;
    if (std::exchange(armed_, fault::none) != fault::drop) {
      delayed_ = request;
      delayed_to_ = server;
      return true;
    }
    lock.unlock();
    send_and_discard(server, request);
    return true;
  }
  void accept_all() {
    while (!is_stopping_) {
      if (!is_readable(listener_, 20)) continue;
      connections_.remove_if([](auto const& each) {
        return each.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
      });
      ++accepted_;
      connections_.push_back(
          std::async(std::launch::async, [this, client = ::accept(listener_, nullptr, nullptr)] {
            if (int const server = connect_to_loopback(server_); server >= 0)
              forward(client, server);
            ::close(client);
          }));
    }
  }
  void forward(int client, int server) {
    int const on = 1;
    for (int const each : {client, server})
      ::setsockopt(each, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    std::deque<std::pair<std::chrono::steady_clock::time_point, std::string>> responses;
    while (!is_stopping_) {
      std::array<pollfd, 2> both{{{client, POLLIN, 0}, {server, POLLIN, 0}}};
      if (!responses.empty() && responses.back().second.empty()) both[1].fd = -1;  // it has closed
      ::poll(both.data(), 2, 20);
      if (is_partitioned_) break;
      auto const now = std::chrono::steady_clock::now();
      if (both[1].revents != 0)
        responses.emplace_back(now + response_delay_.load(), receive(server));
      auto const is_due = [&] { return !responses.empty() && responses.front().first <= now; };
      while (is_due() && send(client, responses.front().second)) responses.pop_front();
      if (is_due()) break;
      if (both[0].revents == 0) continue;
      std::string const request = receive(client);
      if (!request.empty() && strikes(server, request)) return;
      if (!send(server, request)) break;
    }
    ::close(server);
  }

  std::uint16_t server_;
  std::uint16_t port_ = 0;
  int listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::atomic<bool> is_stopping_{false};
  std::atomic<bool> is_partitioned_{false};
  std::atomic<int> faults_{0};
  std::atomic<int> accepted_{0};
  std::atomic<std::chrono::milliseconds> response_delay_{};
  std::mutex mutex_;
  fault armed_ = fault::none;
  std::string marker_;
  int skip_ = 0;
  std::string delayed_;
  int delayed_to_ = -1;
  std::list<std::future<void>> connections_;
  std::thread acceptor_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::conformance
