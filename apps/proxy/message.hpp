// SPDX-License-Identifier: BSL-1.0
// HTTP/1.1 messages on their way through the proxy: read by Boost.Beast, written as they are passed
// on.
#pragma once

#include <algorithm>
#include <boost/asio/buffer.hpp>
#include <boost/asio/error.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>
#include <cctype>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/proxy/fields.hpp"

namespace synod_proxy {

namespace http = boost::beast::http;
using boost::system::error_code;

// Errors of `message::read` that have their own status but no code in Beast.
inline constexpr auto start_line_too_long = boost::asio::error::name_too_long;
inline constexpr auto unsupported_version = boost::asio::error::no_protocol_option;
inline constexpr auto unsupported_coding = boost::asio::error::operation_not_supported;

/// Bytes from a socket that nobody has read yet.
class input {
 public:
  static constexpr std::size_t room = 16 << 10;

  /// Where the next bytes go. There is always some room: `message::read` rejects a full buffer.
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
  void overwrite(std::size_t unread_offset, char byte) noexcept {
    bytes_[begin_ + unread_offset] = byte;
  }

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
    this->eager(false);  // in Boost 1.74 an eager parser loses errors at the end of the header
    this->header_limit(static_cast<std::uint32_t>(input::room));
    // Responses are passed on as they come. (In Boost 1.74 every body is beyond a limit of `none`.)
    if constexpr (!IsRequest) this->body_limit(std::numeric_limits<std::uint64_t>::max());
  }

  std::string out;
  std::string method;             // of a request
  int status = 0;                 // of a response
  int version = 11;               // of whoever sent it
  bool expects_continue = false;  // a request: its sender waits to be asked for the body
  /// Removes the chunked coding. A request is buffered and gets a Content-Length, which every
  /// backend understands; a response, for an HTTP/1.0 client, ends with the connection.
  bool without_chunks = IsRequest;
  /// What is to stand in the field Connection, and in X-Forwarded-For; nothing: no such field.
  std::string_view connection{};
  std::string_view forwarded_for{};

  /// Whoever receives this response learns its end by that of the connection.
  bool ends_with_connection() const noexcept {
    return this->need_eof() || (this->chunked() && without_chunks);
  }

  /// Reads what it can. Errors: what is no HTTP, or too long.
  error_code read(input& from) {
    error_code wrong = this->is_header_done() ? error_code{} : scan_header(from);
    if (wrong) return wrong == http::error::need_more ? error_code{} : wrong;
    while (!this->is_done() && !from.unread().empty()) {
      auto const bytes = from.unread();
      // Boost 1.74 fails an assertion if an empty chunked body arrives in pieces.
      if (awaits_first_chunk_ && bytes.size() < 5) break;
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
  /// Returns `need_more` until the whole header is buffered. Beast's own limit does not cover a
  /// header that arrives in pieces.
  error_code scan_header(input& from) {
    if (scanned_ == 0) {
      while (IsRequest && (from.unread().starts_with("\r\n") || from.unread().starts_with('\n'))) {
        from.read(from.unread().find('\n') + 1);
      }
      if (from.unread().empty() || from.unread() == "\r") return http::error::need_more;
      // A TLS handshake, for example, may never contain a line end.
      if (std::isgraph(static_cast<unsigned char>(from.unread()[0])) == 0)
        return http::error::bad_method;
    }
    std::string_view const bytes = from.unread();
    if (IsRequest && bytes.starts_with("HEAD ")) method = "HEAD";  // its errors have no body
    for (auto end = bytes.find('\n', scanned_); end != bytes.npos;
         end = bytes.find('\n', end + 1)) {
      if (bytes[end - 1] != '\r') return http::error::bad_line_ending;
      if (bytes[end - 2] == '\n') return {};
      if (std::exchange(has_start_line_, true)) continue;
      if (error_code const wrong = check_version(from, bytes.substr(0, end - 1))) return wrong;
    }
    scanned_ = bytes.size();
    if (scanned_ < input::room) return http::error::need_more;
    if (has_start_line_) return http::error::header_limit;
    return start_line_too_long;
  }

  /// Later minor versions are compatible with HTTP/1.1, but Beast would reject them.
  static error_code check_version(input& from, std::string_view start_line) {
    constexpr std::size_t length = std::string_view{"HTTP/1.1"}.size();
    if (start_line.size() < length) return http::error::bad_version;
    std::size_t const at = IsRequest ? start_line.size() - length : 0;
    std::string_view const name = start_line.substr(at, length);
    auto const is_digit = [](char c) { return c >= '0' && c <= '9'; };
    if (!name.starts_with("HTTP/") || !is_digit(name[5]) || name[6] != '.' || !is_digit(name[7])) {
      return http::error::bad_version;
    }
    if (name[5] != '1') return unsupported_version;
    if (name[7] > '1') from.overwrite(at + 7, '1');
    return {};
  }

  /// RFC 9112, 6.1 and 6.3.
  error_code check_codings() const {
    auto const codings = list_elements(encoding_);
    auto const is_chunked = [](std::string_view coding) { return same_token(coding, "chunked"); };
    bool const ends_chunked = !codings.empty() && is_chunked(codings.back());
    if (version < 11 || has_length_ || codings.empty() || ends_chunked != this->chunked() ||
        (IsRequest && !ends_chunked)) {
      return http::error::bad_transfer_encoding;
    }
    if (without_chunks && (!ends_chunked || codings.size() > 1)) return unsupported_coding;
    return {};
  }
  bool is_interim() const noexcept { return !IsRequest && status < 200; }
  bool allows_framing_fields() const noexcept { return !is_interim() && status != 204; }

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
  void on_response_impl(int code, string_view reason, int from, error_code& wrong) override {
    if (code < 100 || code == 101) wrong = http::error::bad_status;  // Upgrade is never forwarded
    status = code;
    version = from;
    out.append("HTTP/1.1 ").append(std::to_string(code)).append(" ");
    out.append(std_view(reason)).append("\r\n");
  }
  void on_field_impl(http::field name, string_view text, string_view value, error_code&) override {
    if (this->is_header_done()) return;  // a trailer
    switch (name) {
      case http::field::connection: options_.append(",").append(std_view(value)); break;
      case http::field::content_length:  // Beast has checked that repeated values are equal
        if (!std::exchange(has_length_, true) && allows_framing_fields()) {
          line(std_view(text), std_view(value.substr(0, value.find_first_of(", \t"))));
        }
        break;
      case http::field::transfer_encoding:
        if (!IsRequest && same_token(std_view(value), "identity")) break;  // obsolete: no coding
        if (std::exchange(has_encoding_, true)) encoding_ += ", ";
        encoding_ += std_view(value);
        break;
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
  void on_header_impl(error_code& wrong) override {
    out += "\r\n";
    remove_connection_fields();
    if (has_encoding_ && allows_framing_fields()) {
      wrong = check_codings();
      if (!without_chunks) add_field(out, "Transfer-Encoding", encoding_);
    }
    if (!forwarded_for.empty()) add_field(out, "X-Forwarded-For", forwarded_for);
    if (!IsRequest && ends_with_connection()) connection = "close";
    if (!connection.empty() && !is_interim()) add_field(out, "Connection", connection);
    awaits_first_chunk_ = this->chunked();
  }
  void on_body_init_impl(boost::optional<std::uint64_t> const&, error_code&) override {
    has_chunks_ = this->chunked() && !without_chunks;
  }
  std::size_t on_body_impl(string_view body, error_code&) override {
    out.append(std_view(body));
    return body.size();
  }
  void on_chunk_header_impl(std::uint64_t size, string_view, error_code&) override {
    awaits_first_chunk_ = false;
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
    if (IsRequest && has_encoding_ && without_chunks) {
      add_field(out, "Content-Length", std::to_string(out.size() - out.find("\r\n\r\n") - 4));
    }
  }

  /// A field that `Connection` names concerns that connection only, too. What frames the message
  /// and says for whom it is stays, or one could hide it from the backend.
  void remove_connection_fields() {
    auto names = list_elements(options_);
    std::erase_if(names, [](std::string_view name) {
      return same_token(name, "Content-Length") || same_token(name, "Host") ||
             same_token(name, "Keep-Alive");  // the common case, which is never copied to `out`
    });
    remove_fields(out, std::move(names));
  }

  std::string options_;  // of Connection
  std::string encoding_;
  std::size_t scanned_ = 0;  // bytes of an incomplete header
  bool has_start_line_ = false;
  bool has_length_ = false;
  bool has_encoding_ = false;
  bool awaits_first_chunk_ = false;
  bool has_chunks_ = false;
};

using request = message<true>;
using response = message<false>;

}  // namespace synod_proxy
