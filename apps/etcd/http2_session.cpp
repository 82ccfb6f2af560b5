// SPDX-License-Identifier: BSL-1.0
// HTTP/2 by libnghttp2. Its callbacks only move bytes; handlers run outside them.
#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <new>
#include <string>
#include <unordered_map>

#include "apps/etcd/http_session.hpp"

namespace synod_etcd {

namespace {

class field_list {
 public:
  /// `name` is a literal. libnghttp2 copies the value on submission.
  void add(std::string_view name, std::string_view value) {
    fields_[size_++] = {bytes(name), bytes(value), name.size(), value.size(),
                        NGHTTP2_NV_FLAG_NO_COPY_NAME};
  }
  void add_status(rpc_status const& status) {
    code_ = std::to_string(static_cast<int>(status.code));
    add("grpc-status", code_);
    if (status.text.empty()) return;
    text_ = percent_encoded(status.text);
    add("grpc-message", text_);
  }
  nghttp2_nv const* data() const { return fields_.data(); }
  std::size_t size() const { return size_; }

 private:
  static std::uint8_t* bytes(std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  }

  std::array<nghttp2_nv, 4> fields_{};
  std::size_t size_ = 0;
  std::string code_;
  std::string text_;
};

// etcd's clients end every stream by resetting it, far more often than the default allows;
// `gate_kind::execution` bounds the work instead. Distributions have backported this function, so
// the version does not tell whether it exists.
template <class Option>
void allow_stream_resets([[maybe_unused]] Option* option) {
  if constexpr (requires { nghttp2_option_set_stream_reset_rate_limit(option, 0, 0); }) {
    nghttp2_option_set_stream_reset_rate_limit(option, 1'000'000, 100'000);
  }
}

class http2_session final : public http_session {
 public:
  http2_session(transport_context& context, std::function<void()> wake)
      : http_session(context, std::move(wake)) {
    nghttp2_session* made = nullptr;
    if (nghttp2_session_server_new2(&made, callbacks().get(), this, options().get()) != 0) {
      throw std::bad_alloc{};
    }
    h2_.reset(made);
    std::array<nghttp2_settings_entry, 2> const settings{
        {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, context.limits.max_streams},
         {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, max_header_bytes}}};
    check(nghttp2_submit_settings(made, 0, settings.data(), settings.size()));
    check(nghttp2_session_set_local_window_size(made, 0, 0, connection_window));
  }
  ~http2_session() override { abort(); }

  void receive(std::string_view bytes) override {
    if (has_ended_) return;
    check(nghttp2_session_mem_recv(h2_.get(), reinterpret_cast<std::uint8_t const*>(bytes.data()),
                                   bytes.size()));
  }
  void end_input() override { has_ended_ = true; }
  bool wants_input() const override {
    return queued_frames() < max_control_frames + std::size_t{2} * streams_.size();
  }
  void produce(byte_buffer& out, std::size_t limit) override {
    while (!has_ended_ && out.size() < limit) {
      std::uint8_t const* data = nullptr;
      auto const size = nghttp2_session_mem_send(h2_.get(), &data);
      check(size);
      if (size <= 0) break;
      append_text(out, text(data, static_cast<std::size_t>(size)));
    }
    set_protocol_memory(session_bytes + queued_frames() * queued_frame_bytes +
                        head_.target.capacity() + head_.verb.capacity() + head_.timeout.capacity() +
                        head_.compression.capacity());
  }
  bool is_finished() const override {
    return has_ended_ || (nghttp2_session_want_read(h2_.get()) == 0 &&
                          nghttp2_session_want_write(h2_.get()) == 0);
  }

 private:
  static constexpr std::uint32_t max_header_bytes = 64 << 10;
  static constexpr std::int32_t connection_window = 16 << 20;
  static constexpr std::size_t max_control_frames = 10'000;
  static constexpr std::size_t session_bytes = 32 << 10;  // estimates of libnghttp2's memory
  static constexpr std::size_t queued_frame_bytes = 512;

  template <class T>
  using owned = std::unique_ptr<T, void (*)(T*)>;

  struct stream {
    std::shared_ptr<http_call> call;
    std::size_t unacknowledged = 0;
    bool omits_body = false;
    bool has_large_window = false;
    bool has_responded = false;
    bool is_deferred = false;
    bool is_reset = false;
  };

  static http2_session& of(void* self) { return *static_cast<http2_session*>(self); }
  static std::string_view text(std::uint8_t const* data, std::size_t size) {
    return {reinterpret_cast<char const*>(data), size};
  }

  static owned<nghttp2_option> options() {
    nghttp2_option* made = nullptr;
    if (nghttp2_option_new(&made) != 0) throw std::bad_alloc{};
    nghttp2_option_set_no_auto_window_update(made, 1);
    nghttp2_option_set_no_closed_streams(made, 1);
    // Older etcd clients send a whole URL as :authority. The router checks the fields in use.
    nghttp2_option_set_no_http_messaging(made, 1);
    nghttp2_option_set_max_outbound_ack(made, max_control_frames);
    allow_stream_resets(made);
    return {made, &nghttp2_option_del};
  }
  static owned<nghttp2_session_callbacks> callbacks() {
    nghttp2_session_callbacks* made = nullptr;
    if (nghttp2_session_callbacks_new(&made) != 0) throw std::bad_alloc{};
    nghttp2_session_callbacks_set_on_begin_headers_callback(made, &on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(made, &on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(made, &on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(made, &on_frame_received);
    nghttp2_session_callbacks_set_on_invalid_frame_recv_callback(made, &on_invalid_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(made, &on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(made, &on_stream_closed);
    return {made, &nghttp2_session_callbacks_del};
  }

  static int on_begin_headers(nghttp2_session*, nghttp2_frame const* begun, void* self) {
    of(self).head_.clear();
    of(self).header_bytes_ = 0;
    of(self).header_stream_ = begun->hd.stream_id;
    of(self).incomplete_since_ = of(self).context_.now;
    return 0;
  }
  static int on_header(nghttp2_session*, nghttp2_frame const*, std::uint8_t const* name,
                       std::size_t name_size, std::uint8_t const* value, std::size_t value_size,
                       std::uint8_t, void* self) {
    of(self).header_bytes_ += name_size + value_size + 32;  // RFC 9113, 6.5.2
    if (of(self).header_bytes_ > max_header_bytes) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    of(self).head_.add_field(text(name, name_size), text(value, value_size));
    return 0;
  }
  // Only a stream's own window holds a client back, so that its other streams continue.
  static int on_data(nghttp2_session* h2, std::uint8_t, std::int32_t id, std::uint8_t const* data,
                     std::size_t size, void* self) {
    if (stream* const to = of(self).find(id)) {
      to->unacknowledged += size;
      to->call->receive(text(data, size));
    }
    return nghttp2_session_consume_connection(h2, size);
  }
  static int on_frame_received(nghttp2_session*, nghttp2_frame const* received, void* self) {
    of(self).incomplete_since_.reset();
    if (received->hd.type == NGHTTP2_HEADERS && received->headers.cat == NGHTTP2_HCAT_REQUEST) {
      of(self).open_stream(received->hd.stream_id);
    }
    if (!ends_stream(*received)) return 0;
    if (stream* const ended = of(self).find(received->hd.stream_id)) ended->call->end_input();
    return 0;
  }
  // Go's client closes with a GOAWAY that has an invalid stream ID. That deserves no warning.
  static int on_invalid_frame(nghttp2_session*, nghttp2_frame const* invalid, int, void* self) {
    if (invalid->hd.type == NGHTTP2_GOAWAY) of(self).has_ended_ = true;
    return 0;
  }
  static int on_frame_sent(nghttp2_session* h2, nghttp2_frame const* sent, void* self) {
    if (sent->hd.type == NGHTTP2_GOAWAY && sent->goaway.error_code != NGHTTP2_NO_ERROR) {
      of(self).violation_ =
          std::string{"HTTP/2: "} + nghttp2_http2_strerror(sent->goaway.error_code);
      if (of(self).streams_.size() >= of(self).context_.limits.max_streams) {
        of(self).violation_ += " at the limit of --max-concurrent-streams";
      }
    }
    std::int32_t const id = sent->hd.stream_id;
    if (!ends_stream(*sent) || nghttp2_session_get_stream_remote_close(h2, id) != 0) return 0;
    return nghttp2_submit_rst_stream(h2, 0, id, NGHTTP2_NO_ERROR);
  }
  static int on_stream_closed(nghttp2_session*, std::int32_t id, std::uint32_t, void* self) {
    if (id == of(self).header_stream_) of(self).incomplete_since_.reset();
    if (auto const closed = of(self).streams_.extract(id)) closed.mapped().call->abort();
    return 0;
  }
  static ssize_t read_body(nghttp2_session* h2, std::int32_t id, std::uint8_t* into,
                           std::size_t room, std::uint32_t* flags, nghttp2_data_source* source,
                           void*) {
    auto& from = *static_cast<stream*>(source->ptr);
    http_call& call = *from.call;
    from.is_deferred = call.is_aborted() || (call.is_open() && call.output().empty());
    if (from.is_deferred) return NGHTTP2_ERR_DEFERRED;
    std::size_t const count = call.output().copy(reinterpret_cast<char*>(into), room);
    call.consume_output(count);
    if (call.is_open() || !call.output().empty()) return static_cast<ssize_t>(count);
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (call.is_grpc()) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      field_list trailer;
      trailer.add_status(call.status());
      if (nghttp2_submit_trailer(h2, id, trailer.data(), trailer.size()) != 0) {
        return NGHTTP2_ERR_CALLBACK_FAILURE;
      }
    }
    return static_cast<ssize_t>(count);
  }
  static bool ends_stream(nghttp2_frame const& which) {
    return (which.hd.type == NGHTTP2_HEADERS || which.hd.type == NGHTTP2_DATA) &&
           (which.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  }

  void open_stream(std::int32_t id) {
    if (id > last_stream_) return;  // GOAWAY is queued, and promises that this is not executed
    stream& opened = streams_[id];
    opened.call = start_call(head_);
    opened.call->stream_id = id;
    opened.omits_body = head_.verb == "HEAD";
  }
  stream* find(std::int32_t id) {
    auto const found = streams_.find(id);
    return found == streams_.end() ? nullptr : &found->second;
  }

  void on_call_changed(http_call& call) override {
    stream* const changed = find(call.stream_id);
    if (changed == nullptr || changed->is_reset || has_ended_) return;
    if (call.is_aborted()) {
      changed->is_reset = true;
      return check(nghttp2_submit_rst_stream(h2_.get(), 0, call.stream_id, NGHTTP2_CANCEL));
    }
    if (call.is_open()) open_window(*changed);
    if (!call.has_response()) return;
    if (!std::exchange(changed->has_responded, true)) return respond(*changed);
    // Fails harmlessly if the stream is being reset.
    if (std::exchange(changed->is_deferred, false))
      nghttp2_session_resume_data(h2_.get(), call.stream_id);
  }
  void open_window(stream& which) {
    http_call const& call = *which.call;
    if (call.is_stream() && call.wants_input() && which.unacknowledged != 0) {
      check(nghttp2_session_consume_stream(h2_.get(), call.stream_id,
                                           std::exchange(which.unacknowledged, 0)));
    } else if (call.may_upload() &&
               nghttp2_session_get_stream_remote_close(h2_.get(), call.stream_id) == 0 &&
               !std::exchange(which.has_large_window, true)) {
      // Twice the body: padding is acknowledged only when it fills half the window.
      std::size_t const body =
          std::min<std::size_t>(call.max_body_bytes(), NGHTTP2_MAX_WINDOW_SIZE / 2);
      check(nghttp2_session_set_local_window_size(h2_.get(), 0, call.stream_id,
                                                  static_cast<std::int32_t>(2 * body)));
    }
  }
  void respond(stream& to) {
    http_call const& call = *to.call;
    bool const has_body = !to.omits_body && !call.output().empty();
    std::string const status = std::to_string(call.http_status());
    field_list fields;
    fields.add(":status", status);
    if (!call.content_type().empty()) fields.add("content-type", call.content_type());
    if (call.is_grpc() && !has_body) fields.add_status(call.status());
    nghttp2_data_provider const body{{.ptr = &to}, &read_body};
    check(nghttp2_submit_response(h2_.get(), call.stream_id, fields.data(), fields.size(),
                                  has_body ? &body : nullptr));
  }
  // Clients repeat the later streams elsewhere.
  void reject_new_calls() override {
    if (has_ended_) return;
    last_stream_ = std::min(last_stream_, nghttp2_session_get_last_proc_stream_id(h2_.get()));
    check(nghttp2_submit_goaway(h2_.get(), 0, last_stream_, NGHTTP2_NO_ERROR, nullptr, 0));
  }

  std::size_t queued_frames() const { return nghttp2_session_get_outbound_queue_size(h2_.get()); }
  void check(std::int64_t result) {
    if (result >= 0) return;
    has_ended_ = true;
    violation_ = std::string{"HTTP/2: "} + nghttp2_strerror(static_cast<int>(result));
  }

  std::unordered_map<std::int32_t, stream> streams_;
  owned<nghttp2_session> h2_{nullptr, &nghttp2_session_del};
  request_head head_;  // header blocks never interleave
  std::size_t header_bytes_ = 0;
  std::int32_t header_stream_ = 0;
  std::int32_t last_stream_ = INT32_MAX;
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<http_session> make_http2_session(transport_context& context,
                                                 std::function<void()> wake) {
  return std::make_unique<http2_session>(context, std::move(wake));
}

}  // namespace synod_etcd
