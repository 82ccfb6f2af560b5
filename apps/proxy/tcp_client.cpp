// SPDX-License-Identifier: BSL-1.0
// A client of which nothing is known but its bytes: one connection, one backend.
#include <array>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "apps/proxy/proxy.hpp"

namespace synod_proxy {

namespace {

/// A connection to a backend, which counts there until it ends.
struct connected : std::enable_shared_from_this<connected> {
  connected(backends& behind, std::shared_ptr<std::vector<std::uint32_t>> before)
      : all(behind), tried(std::move(before)) {}
  connected(connected const&) = delete;
  connected& operator=(connected const&) = delete;
  ~connected() { settle(synod::call_outcome::success); }

  template <class Done>
  void connect(Done done, std::size_t nth = 1) {
    link.reset();
    if (!all.make_room()) return done(asio::error::no_descriptors);
    permit = all.pick(*tried);
    if (!has_backend(permit)) return done(asio::error::host_unreachable);
    link = all.connect(
        backend_of(permit), [this, self = shared_from_this(), done, nth](error_code wrong) {
          if (!wrong) return done(wrong, self);
          all.connect_failed(permit, wrong, began, nth) ? connect(done, nth + 1) : done(wrong);
        });
  }
  void settle(synod::call_outcome how) {
    if (has_backend(permit)) all.finished(permit, how, began);
  }

  backends& all;
  std::shared_ptr<std::vector<std::uint32_t>> tried;  // by all attempts
  balancing::permit permit;
  synod::instant began = now();
  std::unique_ptr<backend_connection> link;
};

class tcp_client final : public client, public std::enable_shared_from_this<tcp_client> {
 public:
  tcp_client(proxy& all, tcp_socket socket)
      : client(all.clients, all.behind.sockets), all_(all), socket_(std::move(socket)) {
    all_.add(*this);
  }

  /// Connecting may be tried again: nothing has been sent yet.
  void connect() {
    all_.call<std::shared_ptr<connected>>(
        true,
        [&behind = all_.behind, tried = std::make_shared<std::vector<std::uint32_t>>()](auto done) {
          auto const one = std::make_shared<connected>(behind, tried);
          one->connect(done);
          return [weak = std::weak_ptr{one}](error_code why) {
            auto const still = weak.lock();
            if (!still) return;
            still->settle(why == asio::error::timed_out ? synod::call_outcome::failure
                                                        : synod::call_outcome::cancelled);
            if (still->link) still->link->close();
          };
        },
        [self = shared_from_this()](error_code wrong, std::shared_ptr<connected> to) {
          if (wrong) {
            bool const is_limit =
                is_local_shortage(wrong) || wrong == synod::adapters::call_error::refused;
            ++(is_limit ? self->all_.told.refused : self->all_.told.failed);
            return self->close();
          }
          self->to_ = std::move(to);
          self->relay(self->socket_, self->to_->link->socket, self->up_);
          self->relay(self->to_->link->socket, self->socket_, self->down_);
        });
  }

  void tick(synod::instant now) override {
    if (to_ &&
        (all_.is_stopping() || now - last_ > synod::milliseconds(all_.options.idle_timeout_ms))) {
      close();
    }
  }

 private:
  using bytes = std::array<char, 16 << 10>;

  /// Until `from` ends; then `to` is told, and may still answer.
  void relay(tcp_socket& from, tcp_socket& to, bytes& some) {
    from.async_read_some(asio::buffer(some), [&, self = shared_from_this()](error_code wrong,
                                                                            std::size_t count) {
      last_ = now();
      if (wrong == asio::error::eof) {
        error_code ignored;
        to.shutdown(tcp::socket::shutdown_send, ignored);
        return;
      }
      if (wrong) return close();
      asio::async_write(to, asio::buffer(some, count), [&, self](error_code failed, std::size_t) {
        // After a failure, the other direction still delivers what `to` sent before it closed.
        if (!failed) relay(from, to, some);
      });
    });
  }

  void close() {
    error_code ignored;
    socket_.close(ignored);
    if (to_) to_->link->close();
  }

  proxy& all_;
  tcp_socket socket_;
  std::shared_ptr<connected> to_;
  bytes up_;
  bytes down_;
  synod::instant last_ = now();
};

}  // namespace

void serve_tcp(proxy& all, tcp_socket socket) {
  std::make_shared<tcp_client>(all, std::move(socket))->connect();
}

}  // namespace synod_proxy
