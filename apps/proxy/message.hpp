// SPDX-License-Identifier: BSL-1.0
// HTTP/1.1 messages on their way through the proxy: read by Boost.Beast, written as they are passed
// on.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <boost/version.hpp>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <string>
#include <string_view>

namespace synod_proxy {

namespace http = boost::beast::http;
using boost::system::error_code;

/// Bytes from a socket that nobody has read yet.
class input {
 public:
  static constexpr std::size_t room = 16 << 10;

  /// Where the next bytes go. There is always some room: no head may be as long as all of it.
  boost::asio::mutable_buffer space() noexcept {
    if (begin_ != 0) {
      std::memmove(bytes_.get(), bytes_.get() + begin_, end_ - begin_);
      end_ -= begin_;
      begin_ = 0;
    }
    return {bytes_.get() + end_, room - end_};
  }
  void received(std::size_t count) noexcept { end_ += count; }
  std::string_view unread() const noexcept { return {bytes_.get() + begin_, end_ - begin_}; }
  void read(std::size_t count) noexcept { begin_ += count; }

 private:
  std::unique_ptr<char[]> bytes_ = std::make_unique_for_overwrite<char[]>(room);
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

/// A message that is read in pieces. `out` has what is to be passed on: the first line, the fields
/// but those that concern one connection only (RFC 9110, 7.6.1), and the body.
template <bool IsRequest>
class message final : public http::basic_parser<IsRequest> {
  using string_view = boost::beast::string_view;

 public:
  message() {
    this->eager(true);
    this->header_limit(static_cast<std::uint32_t>(input::room) - 1);
    // Responses are passed on as they come. (In Boost 1.74 every body is beyond a limit of `none`.)
    if constexpr (!IsRequest) this->body_limit(std::numeric_limits<std::uint64_t>::max());
  }

  std::string out;
  std::string method;             // of a request
  int status = 0;                 // of a response
  int version = 11;               // of whoever sent it
  bool expects_continue = false;  // a request: its sender waits to be asked for the body
  /// Whoever receives it is older than HTTP/1.1: no chunks for him, the end of the connection is
  /// that of the body.
  bool without_chunks = false;
  /// What is to stand in the field Connection, and in X-Forwarded-For; nothing: no such field.
  std::string_view connection{};
  std::string_view forwarded_for{};

  /// Whoever receives this response learns its end by that of the connection.
  bool ends_with_connection() const noexcept {
    return this->need_eof() || (this->chunked() && without_chunks);
  }

  /// Reads what it can. Errors: what is no HTTP, or too long.
  error_code read(input& from) {
    error_code wrong;
    while (!this->is_done() && !from.unread().empty()) {
      auto const bytes = from.unread();
      from.read(this->put(boost::asio::const_buffer{bytes.data(), bytes.size()}, wrong));
      if (wrong == http::error::need_more) {
        // The parser has no limit of its own for the header of a chunk, and for trailers.
        return from.unread().size() < input::room ? error_code{} : http::error::header_limit;
      }
      if (wrong) return wrong;
    }
    return {};
  }

 private:
  void line(std::string_view name, std::string_view value) {
    out.append(name).append(": ").append(value).append("\r\n");
  }
  static std::string_view std_view(string_view text) { return {text.data(), text.size()}; }

  void on_request_impl(http::verb, string_view name, string_view target, int from,
                       error_code&) override {
    method = std_view(name);
    version = from;
    out.append(method).append(" ").append(std_view(target)).append(" HTTP/1.1\r\n");
  }
  void on_response_impl(int code, string_view reason, int from, error_code&) override {
    status = code;
    version = from;
    out.append("HTTP/1.1 ").append(std::to_string(code)).append(" ");
    out.append(std_view(reason)).append("\r\n");
  }
  void on_field_impl(http::field name, string_view text, string_view value, error_code&) override {
    if (this->is_header_done()) return;  // a trailer
    switch (name) {
      case http::field::connection: options_.append(",").append(std_view(value)); break;
      case http::field::expect: expects_continue = true; break;
      case http::field::transfer_encoding: encoding_ = std_view(value); break;
      case http::field::keep_alive:
      case http::field::proxy_connection:
      case http::field::te:
      case http::field::trailer:
      case http::field::upgrade: break;
      default: line(std_view(text), std_view(value));
    }
  }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(http::field, string_view, string_view, error_code&) override {}
#endif
  void on_header_impl(error_code&) override {
    for (auto const option : http::token_list{options_}) remove_field(std_view(option));
    if (this->chunked() && !without_chunks) line("Transfer-Encoding", encoding_);
    if (!forwarded_for.empty()) line("X-Forwarded-For", forwarded_for);
    if (!IsRequest && ends_with_connection()) connection = "close";
    if (!connection.empty()) line("Connection", connection);
    out += "\r\n";
  }
  void on_body_init_impl(boost::optional<std::uint64_t> const&, error_code&) override {
    has_chunks_ = this->chunked() && !without_chunks;
  }
  std::size_t on_body_impl(string_view body, error_code&) override {
    out.append(std_view(body));
    return body.size();
  }
  void on_chunk_header_impl(std::uint64_t size, string_view, error_code&) override {
    if (!has_chunks_ || size == 0) return;
    char digits[16];
    auto const end = std::to_chars(digits, digits + sizeof digits, size, 16).ptr;
    out.append(digits, end).append("\r\n");
  }
  std::size_t on_chunk_body_impl(std::uint64_t left, string_view body, error_code&) override {
    out.append(std_view(body));
    if (left == body.size() && has_chunks_) out += "\r\n";
    return body.size();
  }
  void on_finish_impl(error_code&) override {
    if (has_chunks_) out += "0\r\n\r\n";
  }

  /// A field that `Connection` names concerns that connection only, too. What frames the message
  /// and says for whom it is stays, or one could hide it from the backend.
  void remove_field(std::string_view name) {
    auto const is = [](std::string_view a, std::string_view b) {
      return boost::beast::iequals({a.data(), a.size()}, {b.data(), b.size()});
    };
    if (is(name, "Content-Length") || is(name, "Host")) return;
    for (std::size_t at = out.find("\r\n") + 2; at < out.size();) {
      std::size_t const end = out.find("\r\n", at) + 2;
      std::string_view const field = std::string_view{out}.substr(at, out.find(':', at) - at);
      if (is(field, name)) {
        out.erase(at, end - at);
      } else {
        at = end;
      }
    }
  }

  std::string options_;  // of Connection
  std::string encoding_;
  bool has_chunks_ = false;
};

using request = message<true>;
using response = message<false>;

}  // namespace synod_proxy
