// SPDX-License-Identifier: BSL-1.0
// A client that speaks HTTP/1.1: one request after the other, each to a backend.
#include <memory>
#include <string>
#include <utility>

#include "apps/proxy/exchange.hpp"
#include "apps/proxy/proxy.hpp"

namespace synod_proxy {

namespace {

using answered = std::shared_ptr<exchange>;

class http_client final : public client, public std::enable_shared_from_this<http_client> {
 public:
  http_client(proxy& all, tcp_socket socket)
      : client(all.clients), all_(all), socket_(std::move(socket)) {
    error_code ignored;
    from_ = socket_.remote_endpoint(ignored).address().to_string();
    all_.add(*this);
  }

  /// The next request, of which some bytes may be there.
  void next_request() {
    request_ = std::make_shared<forwarded_request>();
    request_->message.forwarded_for = from_;
    request_->message.body_limit(std::uint64_t{all_.options.max_body_kib} << 10);
    read_request();
  }

  void tick(synod::instant now) override {
    if (is_calling_) return;  // which has a deadline of its own
    bool const is_idle = !request_->message.got_some() && in_.unread().empty();
    if ((is_idle && all_.is_stopping()) ||
        now - last_ > synod::milliseconds(all_.options.idle_timeout_ms)) {
      close();
      // Last, since it may be all that keeps this client.
      if (auto const silent = awaited_.lock()) silent->stop(asio::error::timed_out);
    }
  }

 private:
  void read_request() {
    request& message = request_->message;
    bool const had_header = message.is_header_done();
    if (error_code const wrong = message.read(in_)) {
      return refuse(wrong == http::error::body_limit     ? "413 Payload Too Large"
                    : wrong == http::error::header_limit ? "431 Request Header Fields Too Large"
                                                         : "400 Bad Request");
    }
    if (message.is_done()) return forward();
    if (message.is_header_done() && !had_header && message.expects_continue) {
      error_code ignored;
      socket_.write_some(asio::buffer("HTTP/1.1 100 Continue\r\n\r\n", 25), ignored);
    }
    socket_.async_read_some(in_.space(),
                            [self = shared_from_this()](error_code wrong, std::size_t count) {
                              if (wrong) return self->close();
                              self->last_ = now();
                              self->in_.received(count);
                              self->read_request();
                            });
  }

  void forward() {
    request_->wants_keep_alive = request_->message.keep_alive() && !all_.is_stopping();
    // What may be repeated is given up by the policies, for another attempt.
    if (!request_->is_idempotent()) {
      request_->attempt_timeout = std::chrono::milliseconds(all_.options.attempt_timeout_ms);
    }
    is_calling_ = true;
    last_ = now();
    all_.call<answered>(
        request_->is_idempotent(),
        [&behind = all_.behind, what = request_](auto done) {
          auto const one = std::make_shared<exchange>(behind, what);
          one->begin([done](answered const& from, std::optional<synod::call_failure> failure,
                            error_code wrong) {
            if (failure) return done.fail(*failure, wrong, wrong ? nullptr : from);
            done({}, from);
          });
          return [weak = std::weak_ptr{one}](error_code why) {
            if (auto const still = weak.lock()) still->stop(why);
          };
        },
        [self = shared_from_this()](error_code wrong, answered from) {
          self->is_calling_ = false;
          self->on_answer(wrong, std::move(from));
        });
  }

  void on_answer(error_code wrong, answered from) {
    all_.told.latencies.record(now() - last_);
    last_ = now();
    if (wrong == synod::adapters::call_error::refused) {
      ++all_.told.refused;
      return refuse("503 Service Unavailable");
    }
    if (wrong == asio::error::timed_out) {
      ++all_.told.timed_out;
      return refuse("504 Gateway Timeout");
    }
    if (wrong) {
      ++all_.told.failed;
      return refuse("502 Bad Gateway");
    }
    response const& message = from->answer();
    ++all_.told.responses[static_cast<std::size_t>(message.status / 100) % 6];
    ends_ = !request_->wants_keep_alive || message.ends_with_connection();
    pass_on(std::move(from));
  }

  /// What is there of the response, then the rest.
  void pass_on(answered from) {
    std::string const& bytes = from->answer().out;
    write_all(socket_, bytes, [self = shared_from_this(), from](error_code wrong, bool) {
      if (wrong) return self->close();
      self->last_ = now();
      if (from->answer().is_done()) return self->finish();
      from->answer().out.clear();
      self->awaited_ = from;
      from->read_on(
          [self](answered const& more, std::optional<synod::call_failure> failure, error_code) {
            self->awaited_.reset();
            if (failure) return self->close();  // the client sees that something is missing
            self->pass_on(more);
          });
    });
  }

  void finish() {
    if (ends_) return close();
    next_request();
  }

  /// An answer of the proxy itself.
  void refuse(std::string_view status) {
    ++all_.told.responses[static_cast<std::size_t>(status[0] - '0')];
    ends_ = !request_->message.is_done() || !request_->wants_keep_alive;
    std::string const text{status};
    own_answer_ = "HTTP/1.1 " + text + "\r\nContent-Type: text/plain\r\nContent-Length: " +
                  std::to_string(text.size() + 1) + (ends_ ? "\r\nConnection: close" : "") +
                  "\r\n\r\n" + (request_->message.method == "HEAD" ? "" : text + "\n");
    write_all(socket_, own_answer_, [self = shared_from_this()](error_code wrong, bool) {
      wrong ? self->close() : self->finish();
    });
  }

  void close() {
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_both, ignored);
    socket_.close(ignored);
  }

  proxy& all_;
  tcp_socket socket_;
  std::string from_;
  input in_;
  std::shared_ptr<forwarded_request> request_;
  std::weak_ptr<exchange> awaited_;  // for more of its response
  std::string own_answer_;
  synod::instant last_ = now();  // when the client was heard, or took something
  bool is_calling_ = false;
  bool ends_ = false;
};

}  // namespace

void serve_http(proxy& all, tcp_socket socket) {
  std::make_shared<http_client>(all, std::move(socket))->next_request();
}

}  // namespace synod_proxy
