// SPDX-License-Identifier: BSL-1.0
// HTTP/1.1, one call at a time. Requests are read by the proxy's wrapper of Beast's parser.
#include <algorithm>
#include <boost/beast/http/status.hpp>
#include <cctype>
#include <limits>
#include <optional>
#include <string>

#include "apps/etcd/http_session.hpp"
#include "apps/proxy/message.hpp"

namespace synod_etcd {

namespace {

class http1_session final : public http_session {
 public:
  using http_session::http_session;
  ~http1_session() override { abort(); }

  void receive(std::string_view bytes) override {
    if (is_closing_) return;
    append_text(unparsed_, bytes);
    parse();
  }
  // Complete unary requests still get their responses, unless they wait for a lock.
  void end_input() override {
    has_input_ended_ = true;
    parse();
  }
  bool wants_input() const override { return unparsed_.empty(); }
  void produce(byte_buffer& out, std::size_t limit) override {
    if (out.size() < limit) {
      append_text(out, std::exchange(notice_, {}));
      if (call_ && !call_->is_aborted() && call_->has_response()) respond(out, limit);
    }
    set_protocol_memory(synod_proxy::input::room + unparsed_.capacity() +
                        (parser_ ? parser_->out.capacity() : 0));
  }
  bool is_finished() const override { return is_closing_ && notice_.empty(); }

 private:
  void parse() {
    while (!is_closing_ && parse_some()) {
    }
    if (unparsed_.empty()) unparsed_.release();
    if (has_input_ended_ &&
        (!call_ || call_->is_stream() || call_->may_wait() || !parser_->is_done()))
      close();
  }
  // Returns whether there is more to parse.
  bool parse_some() {
    auto const space = window_.space();
    std::size_t const count =
        buffered_text(unparsed_).copy(static_cast<char*>(space.data()), space.size());
    window_.received(count);
    unparsed_.drop_front(count);
    if (window_.unread().empty() || (call_ && (parser_->is_done() || !call_->wants_input())))
      return false;
    if (!parser_) parser_.emplace().body_limit(std::numeric_limits<std::uint64_t>::max());
    if (auto const failed = parser_->read(window_)) {
      reject(failed);
    } else if (parser_->is_header_done()) {
      pass_on();
    } else if (!incomplete_since_ && !window_.unread().empty()) {
      incomplete_since_ = context_.now;
    }
    return !unparsed_.empty();
  }
  void pass_on() {
    std::string_view const parsed = parser_->out;
    std::size_t const body = parsed.find("\r\n\r\n") + 4;
    if (!call_) begin_call(parsed.substr(0, body - 2));
    call_->receive(parsed.substr(body));
    parser_->out.resize(body);
    if (parser_->is_done()) call_->end_input();
  }

  // The parser has normalized each field to "Name: value\r\n".
  void begin_call(std::string_view header) {
    auto const take = [&](std::string_view delimiter) {
      std::string_view const taken = header.substr(0, header.find(delimiter));
      header.remove_prefix(std::min(header.size(), taken.size() + delimiter.size()));
      return taken;
    };
    request_head head;
    head.verb = take(" ");
    head.target = take(" ");
    head.uses_chunks = parser_->version >= 11;
    take("\r\n");
    while (!header.empty()) {
      std::string name{take(": ")};
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      head.add_field(name, take("\r\n"));
      if (name == "expect" && head.uses_chunks && !parser_->is_done())
        notice_ = status_line(100) + "\r\n";
    }
    head.is_grpc = false;
    is_last_call_ = is_last_call_ || !parser_->keep_alive() || parser_->version < 11;
    incomplete_since_.reset();
    call_ = start_call(head);
  }

  void respond(byte_buffer& out, std::size_t limit) {
    if (!std::exchange(has_responded_, true)) append_text(out, response_header());
    bool const omits_body = parser_->method == "HEAD";
    if (!omits_body) {
      std::string_view const part = call_->output().substr(0, limit);
      append_text(out, part);
      call_->consume_output(part.size());
      if (call_->is_open() || !call_->output().empty()) return;
      if (is_chunked()) append_text(out, "0\r\n\r\n");
    }
    if (is_last_call_ || !parser_->is_done()) return close();
    end_call();
    parse();
    if (!notice_.empty()) wake_();
  }
  std::string response_header() {
    if (!call_->is_open() && !parser_->is_done()) is_last_call_ = true;
    std::string header = status_line(call_->http_status());
    header.append("Content-Type: ").append(call_->content_type()).append("\r\n");
    if (is_chunked()) header += "Transfer-Encoding: chunked\r\n";
    if (!call_->is_stream())
      header += "Content-Length: " + std::to_string(call_->output().size()) + "\r\n";
    if (is_last_call_) header += "Connection: close\r\n";
    return header + "\r\n";
  }
  static std::string status_line(unsigned status) {
    namespace http = boost::beast::http;
    auto const reason = http::obsolete_reason(http::int_to_status(status));
    return "HTTP/1.1 " + std::to_string(status) + " " + std::string(reason) + "\r\n";
  }
  bool is_chunked() const { return call_->is_stream() && parser_->version >= 11; }

  void reject(boost::system::error_code const& failed) {
    bool const is_too_long = failed == boost::beast::http::error::header_limit ||
                             failed == synod_proxy::start_line_too_long;
    violation_ = "HTTP/1.1: " + failed.message();
    if (!has_responded_) {
      notice_ = status_line(is_too_long ? 431 : 400) +
                "Content-Type: text/plain\r\nConnection: close\r\n\r\n" + violation_ + "\n";
    }
    close();
  }
  void end_call() {
    if (call_) call_->abort();
    call_.reset();
    parser_.reset();
    has_responded_ = false;
  }
  void close() {
    is_closing_ = true;
    end_call();
  }

  void on_call_changed(http_call& call) override {
    if (&call != call_.get()) return;
    if (call.is_aborted()) return close();
    parse();
  }
  void reject_new_calls() override {
    is_last_call_ = true;
    if (!call_) close();
  }

  byte_buffer unparsed_;  // what does not fit into the window yet
  synod_proxy::input window_;
  std::optional<synod_proxy::message<true>> parser_;
  std::shared_ptr<http_call> call_;
  std::string notice_;  // a response that no call has made
  bool has_responded_ = false;
  bool has_input_ended_ = false;
  bool is_last_call_ = false;
  bool is_closing_ = false;
};

}  // namespace

std::unique_ptr<http_session> make_http1_session(transport_context& context,
                                                 std::function<void()> wake) {
  return std::make_unique<http1_session>(context, std::move(wake));
}

}  // namespace synod_etcd
