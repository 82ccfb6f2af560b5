// SPDX-License-Identifier: BSL-1.0
// Connects to whichever of several addresses responds first.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/sockets.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Tries the addresses in order. The next attempt starts when one fails or stays silent for
/// 250 ms (less if the timeout requires it); earlier attempts continue meanwhile.
class tcp_connector {
 public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;
  using handler = std::function<void(error_code, tcp::socket)>;

  explicit tcp_connector(boost::asio::io_context& loop) : loop_(loop) {}
  tcp_connector(tcp_connector const&) = delete;
  tcp_connector& operator=(tcp_connector const&) = delete;
  ~tcp_connector() { cancel(); }

  /// Calls `then` later, from the loop; never after `cancel`, another `start` or destruction.
  void start(std::vector<tcp::endpoint> endpoints, std::chrono::nanoseconds timeout, handler then) {
    cancel();
    auto const started = std::make_shared<race>(loop_, std::move(endpoints), std::move(then));
    race_ = started;
    started->start(timeout);
  }

  void cancel() {
    if (auto const running = std::exchange(race_, {}).lock()) running->close();
  }

 private:
  class race : public std::enable_shared_from_this<race> {
   public:
    race(boost::asio::io_context& loop, std::vector<tcp::endpoint> endpoints, handler then)
        : loop_(loop),
          endpoints_(std::move(endpoints)),
          then_(std::move(then)),
          deadline_(loop),
          stagger_(loop) {
      sockets_.reserve(endpoints_.size());
    }

    void start(std::chrono::nanoseconds timeout) {
      delay_ = std::min(delay_, timeout / static_cast<int>(endpoints_.size() + 1));
      deadline_.expires_after(timeout);
      wait_on(deadline_, [self = shared_from_this()] {
        if (self->is_closed_) return;
        self->record(boost::asio::error::timed_out);
        self->finish(self->failure_, tcp::socket(self->loop_));
      });
      try_next();
    }

    void close() {
      is_closed_ = true;
      deadline_.cancel();
      stagger_.cancel();
      sockets_.clear();
    }

   private:
    void try_next() {
      std::size_t const index = sockets_.size();
      if (is_closed_ || index == endpoints_.size()) return;
      auto self = shared_from_this();
      tcp::socket& socket = sockets_.emplace_back(loop_);
      if (error_code const failed = open_socket(socket, endpoints_[index].protocol())) {
        return post_to(loop_, [self, index, failed] { self->on_attempt(index, failed); });
      }
      socket.async_connect(endpoints_[index], any_handler{[self, index](error_code failed) {
                             self->on_attempt(index, failed);
                           }});
      if (sockets_.size() == endpoints_.size()) return;
      stagger_.expires_after(delay_);
      wait_on(stagger_, [self](error_code cancelled) {
        if (!cancelled) self->try_next();
      });
    }

    void on_attempt(std::size_t index, error_code failed) {
      if (is_closed_) return;
      tcp::socket socket = std::move(sockets_[index]);
      error_code ignored;
      // A socket connects to itself if the system gives it the unused port that it dials.
      if (!failed && socket.local_endpoint(ignored) == endpoints_[index]) {
        failed = boost::asio::error::connection_refused;
      }
      if (!failed) return finish({}, std::move(socket));
      socket.close(ignored);
      record(failed);
      if (++failures_ == endpoints_.size()) return finish(failure_, std::move(socket));
      try_next();
    }

    // Keeps the most informative error. A shortage means that an address was never tried.
    void record(error_code failed) {
      auto const rank = [](error_code of) {
        if (is_unusable_address(of) || of == boost::asio::error::network_unreachable) return 0;
        return is_local_shortage(of) ? 2 : 1;
      };
      if (!failure_ || rank(failed) > rank(failure_)) failure_ = failed;
    }

    void finish(error_code failed, tcp::socket socket) {
      close();
      then_(failed, std::move(socket));
    }

    boost::asio::io_context& loop_;
    std::vector<tcp::endpoint> endpoints_;
    handler then_;
    std::vector<tcp::socket> sockets_;  // one for each attempt so far
    boost::asio::steady_timer deadline_;
    boost::asio::steady_timer stagger_;
    std::chrono::nanoseconds delay_ = std::chrono::milliseconds(250);
    std::size_t failures_ = 0;
    error_code failure_;
    bool is_closed_ = false;
  };

  boost::asio::io_context& loop_;
  std::weak_ptr<race> race_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
