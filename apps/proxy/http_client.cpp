// SPDX-License-Identifier: BSL-1.0
// A client that speaks HTTP/1.1: one request after the other, each to a backend.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "apps/proxy/exchange.hpp"
#include "apps/proxy/gateway.hpp"
#include "apps/proxy/proxy.hpp"

namespace synod_proxy {

namespace {

using answered = std::shared_ptr<exchange>;

constexpr std::size_t max_interim_bytes = 64 << 10;  // that a client has yet to read
constexpr synod::duration linger_silence = synod::seconds(2);
constexpr synod::duration linger_limit = synod::seconds(30);

class http_client final : public client, public std::enable_shared_from_this<http_client> {
 public:
  http_client(proxy& all, tcp_socket socket)
      : client(all.clients, all.behind.sockets), all_(all), socket_(std::move(socket)) {
    error_code ignored;
    from_ = socket_.remote_endpoint(ignored).address().to_string();
    tcp::endpoint const local = socket_.local_endpoint(ignored);
    default_host_ = to_text(peer_address{local.address().to_string(), local.port()});
    all_.add(*this);
  }

  /// The next request, of which some bytes may be there.
  void next_request() {
    phase_ = phase::reading;
    request_ = std::make_shared<forwarded_request>();
    request_->message.forwarded_for = from_;
    request_->message.body_limit(std::uint64_t{all_.options.max_body_kib} << 10);
    read_request();
  }

  void tick(synod::instant now) override {
    if (!socket_.is_open()) return;
    flush_interim();
    bool const is_silent = now - last_ > synod::milliseconds(all_.options.idle_timeout_ms);
    switch (phase_) {
      case phase::reading:
        if (!request_->message.got_some() && in_.unread().empty()) {
          if (is_silent || all_.is_stopping()) close();
        } else if (is_silent) {
          error_code ignored;
          socket_.cancel(ignored);
          reject(error_response("408 Request Timeout", "no data within --idle-timeout-ms"));
        }
        break;
      case phase::calling: break;  // the call has its own deadline
      case phase::responding:
        if (!is_silent) break;
        abort_response();
        // Last, since it may be all that keeps this client.
        if (auto const silent = awaited_.lock()) silent->stop(asio::error::timed_out);
        break;
      case phase::lingering:
        if (is_silent || now - last_ > linger_silence || now > linger_until_) close();
        break;
    }
  }

 private:
  enum class phase { reading, calling, responding, lingering };

  void read_request() {
    request& message = request_->message;
    bool const had_header = message.is_header_done();
    if (error_code const wrong = message.read(in_)) return reject(parse_error_response(wrong));
    if (message.is_header_done() && !had_header) {
      if (auto const reply = prepare_request(message, default_host_)) return reject(*reply);
      if (message.expects_continue && !message.is_done())
        send_interim("HTTP/1.1 100 Continue\r\n\r\n");
    }
    if (message.is_done()) return forward();
    socket_.async_read_some(in_.space(),
                            [self = shared_from_this()](error_code wrong, std::size_t count) {
                              if (self->phase_ != phase::reading) return;  // timed out
                              if (wrong) return self->close();
                              self->last_ = now();
                              self->in_.received(count);
                              self->read_request();
                            });
  }

  /// Never waits: what the socket does not take goes out with a tick or the final response.
  void send_interim(std::string_view bytes) {
    if (request_->message.version < 11 || interim_.size() > max_interim_bytes) return;
    interim_ += bytes;
    flush_interim();
  }
  void flush_interim() {
    error_code ignored;
    if (!interim_.empty()) interim_.erase(0, socket_.write_some(asio::buffer(interim_), ignored));
  }

  void forward() {
    request_->wants_keep_alive = request_->message.keep_alive() && !all_.is_stopping();
    // What may be repeated is given up by the policies, for another attempt.
    if (!request_->is_idempotent()) {
      request_->attempt_timeout = std::chrono::milliseconds(all_.options.attempt_timeout_ms);
    }
    request_->upload_timeout = std::chrono::milliseconds(all_.options.timeout_ms);
    // The call keeps this client alive, and stops its attempts before it completes.
    request_->on_interim = [this](std::string_view bytes) { send_interim(bytes); };
    phase_ = phase::calling;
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
          self->on_answer(wrong, std::move(from));
        });
  }

  void on_answer(error_code wrong, answered from) {
    all_.told.latencies.record(now() - last_);
    last_ = now();
    if (wrong == synod::adapters::call_error::refused) {
      ++all_.told.refused;
      return respond(error_response("503 Service Unavailable", "--max-requests is reached"));
    }
    if (is_local_shortage(wrong)) {
      ++all_.told.refused;
      return respond(error_response("503 Service Unavailable", "the proxy is out of resources"));
    }
    if (wrong == asio::error::timed_out) {
      ++all_.told.timed_out;
      return respond(error_response("504 Gateway Timeout", "no backend responded in time"));
    }
    if (wrong) {
      ++all_.told.failed;
      return respond(error_response("502 Bad Gateway", "no backend sent a valid response"));
    }
    phase_ = phase::responding;
    response& message = from->answer();
    ++all_.told.responses[static_cast<std::size_t>(std::min(message.status / 100, 5))];
    is_close_delimited_ = message.ends_with_connection();
    ends_ = !request_->wants_keep_alive || is_close_delimited_;
    if (!interim_.empty()) message.out.insert(0, std::exchange(interim_, {}));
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
            if (failure) return self->abort_response();
            self->pass_on(more);
          });
    });
  }

  void finish() {
    if (!ends_) return next_request();
    error_code ignored;
    bool const is_client_done = !is_rejected_ && !request_->message.keep_alive() &&
                                in_.unread().empty() && socket_.available(ignored) == 0;
    if (is_client_done) return close();
    // Closing with unread input resets the connection, which can destroy the response.
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
    request_.reset();
    phase_ = phase::lingering;
    linger_until_ = now() + linger_limit;
    discard_input();
  }

  void discard_input() {
    last_ = now();
    in_.read(in_.unread().size());
    socket_.async_read_some(in_.space(),
                            [self = shared_from_this()](error_code wrong, std::size_t) {
                              wrong ? self->close() : self->discard_input();
                            });
  }

  /// For a request that is not forwarded. The bytes after it may not be a request.
  void reject(local_response const& reply) {
    is_rejected_ = true;
    respond(reply);
  }

  void respond(local_response const& reply) {
    ++all_.told.responses[static_cast<std::size_t>(reply.status[0] - '0')];
    phase_ = phase::responding;
    last_ = now();
    ends_ = is_rejected_ || !request_->wants_keep_alive;
    own_answer_ =
        std::exchange(interim_, {}) + serialize_response(reply, request_->message, !ends_);
    write_all(socket_, own_answer_, [self = shared_from_this()](error_code wrong, bool) {
      wrong ? self->close() : self->finish();
    });
  }

  /// An orderly close would make a truncated body without framing look complete.
  void abort_response() {
    if (!is_close_delimited_) return close();
    error_code ignored;
    socket_.set_option(asio::socket_base::linger{true, 0}, ignored);
    socket_.close(ignored);
  }

  void close() {
    error_code ignored;
    socket_.shutdown(tcp::socket::shutdown_both, ignored);
    socket_.close(ignored);
  }

  proxy& all_;
  tcp_socket socket_;
  std::string from_;
  std::string default_host_;
  input in_;
  std::shared_ptr<forwarded_request> request_;
  std::weak_ptr<exchange> awaited_;  // for more of its response
  std::string own_answer_;
  std::string interim_;          // unsent bytes of 1xx responses
  synod::instant last_ = now();  // when the client was heard, or took something
  synod::instant linger_until_{};
  phase phase_ = phase::reading;
  bool is_rejected_ = false;
  bool is_close_delimited_ = false;
  bool ends_ = false;
};

}  // namespace

void serve_http(proxy& all, tcp_socket socket) {
  std::make_shared<http_client>(all, std::move(socket))->next_request();
}

}  // namespace synod_proxy
