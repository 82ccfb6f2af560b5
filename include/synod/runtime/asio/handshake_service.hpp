// SPDX-License-Identifier: BSL-1.0
// One `handshake_queue` for all client ports of a loop. Peers do not wait in it.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <span>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <poll.h>
#include <sys/socket.h>

#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/wire/handshake_queue.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Whether the other side has closed, perhaps behind bytes that are still unread.
inline bool has_hung_up(boost::asio::ip::tcp::socket& socket) noexcept {
  if (!socket.is_open()) return true;
#if defined(POLLRDHUP)
  ::pollfd one{socket.native_handle(), POLLRDHUP, 0};
  return ::poll(&one, 1, 0) == 1;
#else
  char next = 0;
  return ::recv(socket.native_handle(), &next, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
#endif
}

class handshake_service final : public boost::asio::io_context::service {
 public:
  static inline boost::asio::io_context::id id;

  explicit handshake_service(boost::asio::io_context& loop) : service(loop) {}

  void add(bool has_begun, handshake_queue::step next) {
    queue_.add(has_begun, std::move(next));
    schedule();
  }

 private:
  void shutdown() override { queue_ = {}; }

  /// Behind the loop's sockets and timers.
  void schedule() {
    if (queue_.empty() || std::exchange(is_scheduled_, true)) return;
    post_to(get_io_context(), [this] {
      is_scheduled_ = false;
      schedule();  // first, since a step may throw
      queue_.turn([] { return from_chrono(std::chrono::steady_clock::now()); });
    });
  }

  handshake_queue queue_;
  bool is_scheduled_ = false;
};

/// A connection's place in the queue.
class handshake_turn {
 public:
  /// The connection must not read meanwhile, nor blame its client for the delay.
  bool is_waiting() const noexcept { return is_waiting_; }

  /// For `bytes` that have arrived before the handshake is complete. `then` is a
  /// `handshake_queue::step::run`, and keeps this object and the socket alive.
  void wait(boost::asio::ip::tcp::socket& socket, std::span<std::byte const> bytes,
            std::function<void(bool)> then) {
    constexpr std::byte handshake_record{22};
    bool const has_begun = std::exchange(has_begun_, true);
    if (!has_begun && bytes.front() != handshake_record) return then(true);  // to be rejected
    is_waiting_ = true;
    // Later steps may carry a request, or an alert that belongs in the log.
    auto const is_abandoned = [&socket, has_begun] {
      return has_begun ? !socket.is_open() : has_hung_up(socket);
    };
    auto& loop = static_cast<boost::asio::io_context&>(
        boost::asio::query(socket.get_executor(), boost::asio::execution::context));
    boost::asio::use_service<handshake_service>(loop).add(
        has_begun, {is_abandoned, [this, run = std::move(then)](bool is_wanted) {
                      is_waiting_ = false;
                      run(is_wanted);
                    }});
  }

 private:
  bool has_begun_ = false;
  bool is_waiting_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
