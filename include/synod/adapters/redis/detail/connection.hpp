// SPDX-License-Identifier: BSL-1.0
// One pipelined connection to Redis. hiredis encodes and parses. The socket is Asio's, because
// hiredis's own blocks on name lookups and raises SIGPIPE.
#pragma once

#include <hiredis/hiredis.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/redis/detail/redis_options.hpp"
#include "synod/adapters/redis/detail/statuses.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/client_loop.hpp"
#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/runtime/asio/tcp_connector.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

using redis_command = std::vector<std::string>;

struct redis_response {
  std::string error{};
  std::vector<std::string> items{};  ///< an array's strings, or a single one

  std::string text(std::size_t index) const { return index < items.size() ? items[index] : ""; }
  /// 0 if it is absent.
  template <class Integer = std::uint64_t>
  Integer number(std::size_t index) const {
    std::string const digits = text(index);
    Integer value = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  }
};

/// Used in the loop's thread. No callback runs inline, or after `close`.
class redis_connection : public std::enable_shared_from_this<redis_connection> {
 public:
  using handler = std::function<void(redis_response const&)>;
  using failure_handler = std::function<void(std::string const&)>;

  redis_connection(runtime::client_loop& loop, duration timeout, failure_handler on_failure,
                   handler on_message = {})
      : clock_(loop.clock()),
        timeout_(timeout),
        patience_(timeout),
        on_failure_(std::move(on_failure)),
        on_message_(std::move(on_message)),
        lookup_(loop.context()),
        connector_(loop.context()),
        socket_(loop.context()) {
    if (!reader_) throw std::bad_alloc{};
  }

  void open(peer_address const& at, redis_options const& options) {
    std::string tls_error;
    if (options.tls) tls_ = options.tls(at.host, tls_error);
    lookup_.start(
        at.host, at.port,
        [this, tls_error, lacks_tls = options.tls && !tls_](runtime::lookup_result found) {
          if (lacks_tls) return fail("TLS: " + tls_error);
          if (found.failed) return fail(runtime::socket_error_text(found.failed));
          connector_.start(std::move(found.endpoints), std::chrono::nanoseconds(timeout_.ns),
                           [this](error_code failed, tcp::socket socket) {
                             failed ? fail(runtime::socket_error_text(failed))
                                    : start(std::move(socket));
                           });
        });
  }
  /// May be called before the connection is established.
  void send(redis_command const& command, handler then) {
    encode(command);
    if (awaited_.empty()) last_progress_ = clock_.now();
    awaited_.push_back(std::move(then));
    watch();
    write();
  }
  void log_in(std::string const& user, std::string const& password, handler const& then) {
    if (!user.empty()) return send({"AUTH", user, password}, then);
    if (!password.empty()) send({"AUTH", password}, then);
  }
  /// How long it waits for a response. That grows up to fourfold while the server is slow.
  duration patience() const noexcept { return patience_; }
  void set_patience(duration wanted) {
    patience_ = std::max(timeout_, std::min(wanted, duration{4 * std::min(timeout_, hours(1)).ns}));
  }
  std::size_t in_flight() const noexcept { return awaited_.size(); }
  void close() {
    is_closed_ = true;
    lookup_.cancel();
    connector_.cancel();
    error_code ignored;
    socket_.close(ignored);
  }

 private:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;
  static constexpr std::size_t max_response_bytes = std::size_t{16} << 20;

  void start(tcp::socket socket) {
    socket_ = std::move(socket);
    error_code ignored;
    socket_.set_option(tcp::no_delay(true), ignored);
    runtime::enable_keep_alive(socket_);
    read();
    write();
  }
  void fail(std::string const& why) {
    auto const keep_alive = shared_from_this();
    if (is_closed_) return;
    close();
    on_failure_(why);
  }
  void watch() {
    if (awaited_.empty() || std::exchange(is_watched_, true)) return;
    clock_.start_timer(last_progress_ + patience_, [weak = weak_from_this()](bool is_due) {
      auto const self = weak.lock();
      if (!is_due || !self) return;
      self->is_watched_ = false;
      bool const is_silent = self->clock_.now() - self->last_progress_ >= self->patience_;
      if (!is_silent || self->awaited_.empty()) return self->watch();
      if (self->socket_.is_open()) self->set_patience({2 * self->patience_.ns});
      self->fail("no response within response_timeout");
    });
  }

  void encode(redis_command const& command) {
    std::vector<char const*> starts;
    std::vector<std::size_t> sizes;
    for (auto const& argument : command) {
      starts.push_back(argument.data());
      sizes.push_back(argument.size());
    }
    char* encoded = nullptr;
    auto const size = ::redisFormatCommandArgv(&encoded, static_cast<int>(command.size()),
                                               starts.data(), sizes.data());
    if (size < 0) throw std::bad_alloc{};
    std::unique_ptr<char, void (*)(char*)> const owned{encoded, &::redisFreeCommand};
    unsent_.append(encoded, static_cast<std::size_t>(size));
  }
  void write() {
    if (!socket_.is_open() || !writing_.empty()) return;
    tls_ ? encrypt() : writing_.swap(unsent_);
    if (!writing_.empty()) write_rest();
  }
  void encrypt() {
    if (tls_->is_open() && !unsent_.empty()) {
      tls_->send(std::as_bytes(std::span{unsent_}));
      unsent_.clear();
    }
    writing_ = text_of(tls_->to_send);
    tls_->to_send.clear();
  }
  static std::string_view text_of(byte_buffer const& buffer) {
    return {reinterpret_cast<char const*>(buffer.bytes().data()), buffer.size()};
  }
  void write_rest() {
    auto then = [self = shared_from_this()](error_code failed, std::size_t bytes) {
      if (failed) return self->fail(runtime::socket_error_text(failed));
      self->writing_.erase(0, bytes).empty() ? self->write() : self->write_rest();
    };
    socket_.async_write_some(boost::asio::buffer(writing_), runtime::any_handler{std::move(then)});
  }

  void read() {
    auto then = [self = shared_from_this()](error_code failed, std::size_t bytes) {
      failed ? self->fail("connection lost: " + failed.message()) : self->receive(bytes);
    };
    socket_.async_read_some(boost::asio::buffer(input_), runtime::any_handler{std::move(then)});
  }
  void receive(std::size_t bytes) {
    if (!tls_) return parse({input_.data(), bytes});
    decrypted_.clear();
    if (auto const problem =
            tls_->receive(std::as_bytes(std::span{input_.data(), bytes}), decrypted_))
      return fail(problem->starts_with("TLS") ? *problem : "TLS: " + *problem);
    write();
    parse(text_of(decrypted_));
  }
  void parse(std::string_view bytes) {
    incomplete_bytes_ += bytes.size();
    if (incomplete_bytes_ > max_response_bytes) return fail("a response exceeds 16 MiB");
    ::redisReaderFeed(reader_.get(), bytes.data(),
                      bytes.size());  // the next call repeats its error
    while (!is_closed_) {
      void* parsed = nullptr;
      if (::redisReaderGetReply(reader_.get(), &parsed) != REDIS_OK) return fail(reader_->errstr);
      if (parsed == nullptr) return read();
      std::unique_ptr<void, void (*)(void*)> const owned{parsed, &::freeReplyObject};
      deliver(flattened(*static_cast<::redisReply const*>(parsed)));
    }
  }
  static redis_response flattened(::redisReply const& parsed) {
    auto const text = [](::redisReply const& of) {
      return of.str == nullptr ? std::string{} : std::string(of.str, of.len);
    };
    if (parsed.type == REDIS_REPLY_ERROR) return {.error = without_arguments(text(parsed))};
    redis_response response;
    if (parsed.type != REDIS_REPLY_ARRAY) response.items.push_back(text(parsed));
    for (std::size_t i = 0; i < parsed.elements; ++i)
      response.items.push_back(text(*parsed.element[i]));
    return response;
  }
  void deliver(redis_response const& response) {
    incomplete_bytes_ = 0;
    if (awaited_.empty()) return on_message_ ? on_message_(response) : fail("unexpected response");
    handler const then = std::move(awaited_.front());
    awaited_.pop_front();
    duration const waited = clock_.now() - last_progress_;
    if (waited.ns >= patience_.ns / 4) was_slow_at_ = clock_.now();
    bool const has_recovered = clock_.now() - was_slow_at_ > duration{2 * patience_.ns};
    set_patience(has_recovered ? timeout_ : std::max(patience_, duration{2 * waited.ns}));
    then(response);
    last_progress_ = clock_.now();
  }

  synod::detail::scheduler& clock_;
  duration timeout_;
  duration patience_;
  instant was_slow_at_ = clock_.now();
  failure_handler on_failure_;
  handler on_message_;
  runtime::name_lookup lookup_;
  runtime::tcp_connector connector_;
  tcp::socket socket_;
  std::unique_ptr<::redisReader, void (*)(::redisReader*)> reader_{::redisReaderCreate(),
                                                                   &::redisReaderFree};
  std::unique_ptr<encrypted_stream> tls_;
  std::array<char, 16384> input_{};
  byte_buffer decrypted_;
  std::size_t incomplete_bytes_ = 0;
  std::string unsent_;
  std::string writing_;
  std::deque<handler> awaited_;
  instant last_progress_;
  bool is_watched_ = false;
  bool is_closed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
