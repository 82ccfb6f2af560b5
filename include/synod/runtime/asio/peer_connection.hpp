// SPDX-License-Identifier: BSL-1.0
// One TCP connection: frames in, frames out, and the timer that watches over it.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/chrono.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/handshake_service.hpp"
#include "synod/runtime/asio/sockets.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/wire/detail/byte_buffer.hpp"
#include "synod/wire/detail/encryption.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Owned by its pending operations and by whoever keeps it. The owner hears
///   on_frame(connection, kind, body) -> optional<error>   a whole frame; an error ends the
///                                                         connection, its place is in the body
///   on_late(connection)                                   not open in time
///   on_end(connection, reason)                            once, unless it was closed by `close`
/// and lives until the connection is closed.
template <class Owner>
class peer_connection final : public peer_link,
                              public std::enable_shared_from_this<peer_connection<Owner>> {
 public:
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;

  /// `tls`: none where the connection is plain.
  peer_connection(Owner& owner, tcp::socket socket, adapters::peer_options const& chosen,
                  link_stage first, std::unique_ptr<adapters::encrypted_stream> tls)
      : peer_link(chosen, first),
        owner_(owner),
        socket_(std::move(socket)),
        tls_(std::move(tls)),
        timer_(socket_.get_executor()) {
    error_code ignored;
    socket_.set_option(tcp::no_delay(true), ignored);
    socket_.non_blocking(true, ignored);
    tcp::endpoint const remote = socket_.remote_endpoint(ignored);
    address = remote.address().to_string();
    port = remote.port();
    has_reserved_descriptor = is_reserved_descriptor(socket_.native_handle());
  }

  /// At `on_end`: because TLS would not go on with it.
  bool is_refused_by_tls() const noexcept override { return !refused_.empty(); }

  std::vector<std::string> names() const override {
    return tls_ ? tls_->peer_names() : std::vector<std::string>{};
  }

  bool is_node_at(std::string const& host) const override {
    return !tls_ || tls_->is_node_at(host);
  }

  /// Begins to read, and to count the time until both sides know each other.
  void begin() {
    watch(options_.hello_timeout);
    if (tls_) write();  // its first word
    read();
  }

  /// Both sides know each other.
  void open() override {
    stage = link_stage::open;
    heard_ = sent_ = true;
    silent_ = duration{};
    watch(options_.keep_alive);
  }

  /// Lets what is queued be read, and then closes.
  void end_gently() override {
    stage = link_stage::refused;
    watch(options_.hello_timeout);
  }

  std::shared_ptr<peer_link> shared() override { return this->shared_from_this(); }

  /// Closes without a word to the owner.
  void close() override {
    if (stage == link_stage::closed) return;
    stage = link_stage::closed;
    error_code ignored;
    timer_.cancel();
    if (lane_timer_) lane_timer_->cancel();
    socket_.shutdown(tcp::socket::shutdown_both, ignored);
    socket_.close(ignored);
    out_.release();
  }

 private:
  static constexpr std::size_t bytes_at_once = std::size_t{64} << 10;
  static constexpr std::size_t large_frame = std::size_t{256} << 10;
  static constexpr std::size_t small_read = 2048;
  static constexpr std::size_t kept_memory = std::size_t{1} << 20;

  void end(std::string const& reason) {
    auto const keep = this->shared_from_this();
    link_stage const before = stage;
    close();
    owner_.on_end(*this, before, reason);
  }

  // --- in -------------------------------------------------------------------------------------
  void read() {
    std::size_t const size = in_.size();
    std::size_t least = stage == link_stage::open ? read_bytes_ / 4 : max_hello_bytes;
    if (needed_ > size && needed_ - size > least) least = needed_ - size;
    if (in_.empty() && stage == link_stage::open) least = read_bytes_;
    // Bytes of TLS are read apart, and never kept.
    std::span<std::byte> room = tls_ ? sealed_.room(read_bytes_) : in_.room(least);
    // What is read past a large frame would have to be moved to the front.
    std::size_t const most = needed_ > large_frame && needed_ > size ? needed_ - size : large_frame;
    if (!tls_ && room.size() > most) room = room.first(most);
    count_buffers();
    socket_.async_read_some(
        boost::asio::buffer(room.data(), room.size()),
        any_handler{[self = this->shared_from_this()](error_code failed, std::size_t count) {
          self->on_read(failed, count);
        }});
  }

  void on_read(error_code failed, std::size_t count) {
    if (stage == link_stage::closed) return;
    if (!refused_.empty()) return failed ? end(refused_) : read();
    if (failed) {
      if (is_local_shortage(failed)) return end(socket_error_text(failed));
      std::string const why =
          failed == boost::asio::error::eof ? "closed by the other side" : failed.message();
      return end(why + (tls_ && !tls_->is_open()
                            ? ", before the TLS handshake: is TLS enabled there?"
                            : ""));
    }
    heard_ = true;
    if (!is_from_client() || tls_->is_open()) return receive(count);
    handshake_.wait(socket_, sealed_.room(count).first(count),
                    [this, count, self = this->shared_from_this()](bool is_wanted) {
                      if (stage == link_stage::closed) return;
                      if (!is_wanted) return end("closed by the other side");
                      if (!std::exchange(has_had_turn_, true)) watch(options_.hello_timeout);
                      receive(count);
                    });
  }
  bool is_from_client() const noexcept { return tls_ && tls_->is_from_client; }

  void receive(std::size_t count) {
    if (!tls_) {
      in_.append(count);
    } else if (!decrypt(count)) {
      return;
    }
    take_frames();
    if (stage == link_stage::closed) return;
    fit_input(count);
    read();
  }

  /// There may be thousands of clients, so one keeps large buffers only while it uses them.
  void fit_input(std::size_t count) {
    if (stage != link_stage::open) return;
    if (account_ == nullptr) return void(read_bytes_ = bytes_at_once);
    bool const is_short = account_->is_above(1);
    if (count >= read_bytes_) read_bytes_ = std::min(4 * read_bytes_, bytes_at_once);
    if (!in_.empty() || !(std::exchange(is_shrink_due_, false) || is_short)) return;
    if (is_short || count < small_read) read_bytes_ = small_read;
    if (tls_ || in_.capacity() > read_bytes_) in_.release();
    if (sealed_.capacity() > read_bytes_) sealed_.release();
    release_output();
  }
  void release_output() noexcept {
    release_empty_queues();
    if (!is_writing_) writing_.release();
    if (tls_ && tls_->to_send.empty()) tls_->to_send.release();
  }
  /// A link between nodes keeps them for as long as it uses them.
  void release_large_output() noexcept {
    if (!is_writing_ && writing_.capacity() > kept_memory) writing_.release();
    for (adapters::byte_buffer* const each : {&out_, tls_ ? &tls_->to_send : &out_}) {
      if (each->empty() && each->capacity() > kept_memory) each->release();
    }
  }
  void count_buffers() {
    if (account_ == nullptr) return;
    socket_bytes_ = in_.capacity() + sealed_.capacity() + writing_.capacity() +
                    (tls_ ? tls_->to_send.capacity() : 0);
    recount();
  }

  /// False: the connection is not to go on.
  bool decrypt(std::size_t count) {
    auto const wrong = tls_->receive(sealed_.room(count).first(count), in_);
    if (wrong) {
      is_to_blame = true;
      refused_ = *wrong;
      if (tls_->to_send.empty()) return end(refused_), false;
      read();  // until the other side has read why
    }
    write();
    return !wrong;
  }

  void take_frames() {
    while (stage != link_stage::closed) {
      if (stage == link_stage::refused) return in_.clear();
      auto const found =
          scan_frame(in_.bytes(), stage == link_stage::open ? options_.max_frame_bytes
                                                            : max_received_hello_bytes);
      if (!found) return end_at(found.error(), 0);
      needed_ = found->needed;
      if (found->size == 0) return;
      auto const deliver = [this](frame_kind kind, std::span<std::byte const> body) {
        return owner_.on_frame(*this, kind, body);
      };
      if (auto const bad = take_frame(found->kind, found->body, deliver)) {
        return end_at(*bad, frame_body_offset);
      }
      if (stage == link_stage::closed) return;
      in_.drop_front(found->size);
      taken_ += found->size;
    }
  }

  void end_at(synod::error const& bad, std::size_t offset) {
    is_to_blame = true;
    end(std::string(bad.what) + ", at byte " + std::to_string(taken_ + offset + bad.place));
  }

  // --- out ------------------------------------------------------------------------------------
  // What is sent in one turn of the loop leaves in one write.
  void wake() override {
    if (is_writing_ || is_woken_) return;
    is_woken_ = true;
    boost::asio::post(socket_.get_executor(), any_handler{[self = this->shared_from_this()] {
                        self->is_woken_ = false;
                        self->write();
                      }});
  }

  void try_flush() override {
    if (is_writing_) return;
    auto const bytes = next_bytes().bytes();
    error_code ignored;
    socket_.write_some(boost::asio::buffer(bytes.data(), bytes.size()), ignored);
  }

  /// What the socket takes next. Frames wait for as long as TLS does not know the other side.
  adapters::byte_buffer& next_bytes() {
    if (!tls_) return out_;
    if (!out_.empty() && tls_->is_open() && refused_.empty()) {
      tls_->send(out_.bytes());
      out_.clear();
    }
    return tls_->to_send;
  }

  void write() {
    if (stage == link_stage::closed || is_writing_) return;
    adapters::byte_buffer& next = next_bytes();
    if (next.empty()) return;
    is_writing_ = sent_ = true;
    has_written_much_ |= next.size() > large_frame;
    writing_.swap(next);
    if (out_.empty()) frames_ = 0;
    write_rest();
  }
  void write_rest() {
    // The socket usually takes everything, which saves a completion and a poll of the reactor.
    error_code failed;
    writing_.drop_front(
        socket_.write_some(boost::asio::buffer(writing_.bytes().data(), writing_.size()), failed));
    if (writing_.empty()) return on_written({});
    count_buffers();
    // A broken socket fails again, but only the first error gives the cause.
    if (failed == boost::asio::error::would_block) failed = {};
    socket_.async_write_some(
        boost::asio::buffer(writing_.bytes().data(), writing_.size()),
        any_handler{[self = this->shared_from_this(), failed](error_code again, std::size_t count) {
          self->writing_.drop_front(count);
          self->sent_ = true;
          if (!again && !self->writing_.empty()) return self->write_rest();
          self->on_written(again && failed ? failed : again);
        }});
  }

  void on_written(error_code failed) {
    is_writing_ = false;
    writing_.clear();
    if (stage == link_stage::closed) return;
    if (failed) return end(socket_error_text(failed));
    write();
    if (is_writing_) return;
    if (account_ != nullptr) release_large_output();
    if (account_ != nullptr && account_->is_above(1)) release_output();
    count_buffers();
    if (stage == link_stage::refused || !refused_.empty()) {
      error_code ignored;
      socket_.shutdown(tcp::socket::shutdown_send, ignored);
    }
  }

  // --- time -----------------------------------------------------------------------------------
  instant now() const noexcept override { return from_chrono(std::chrono::steady_clock::now()); }
  void start_lane_timer(duration delay) override {
    if (!lane_timer_) lane_timer_.emplace(socket_.get_executor());
    lane_timer_->expires_after(to_chrono(delay));
    wait_on(*lane_timer_, [self = this->shared_from_this()](error_code) { self->resume_lanes(); });
  }
  void watch(duration span) {
    timer_.expires_after(to_chrono(span));
    wait_on(timer_, [self = this->shared_from_this()](error_code failed) {
      if (!failed && self->stage != link_stage::closed) self->on_time();
    });
  }

  void on_time() {
    if (!refused_.empty()) return end(refused_);
    if (handshake_.is_waiting()) return watch(options_.hello_timeout);
    if (stage != link_stage::open) return owner_.on_late(*this);
    if (auto const why = tls_ ? tls_->lost_trust() : std::nullopt) return end(*why);
    if (account_ != nullptr && has_stopped_reading()) {
      count_eviction();
      return end("it does not read");
    }
    is_shrink_due_ = true;
    if (!std::exchange(has_written_much_, false)) release_large_output();
    silent_ = heard_ ? duration{} : duration{silent_.ns + options_.keep_alive.ns};
    if (silent_ >= options_.silence) {
      return end("silent for " + std::to_string(silent_.ns / 1'000'000) + " ms");
    }
    if (!sent_) send(2, frame_kind::alive, {});
    heard_ = sent_ = false;
    watch(options_.keep_alive);
  }

  /// A client may keep sending without reading. It has less time while others need the memory.
  bool has_stopped_reading() noexcept {
    bool const has_echoed =
        std::exchange(echoed_, lanes().echoed_bytes()) != lanes().echoed_bytes();
    bool const is_stuck =
        !has_echoed && ((is_writing_ && !sent_) || lanes().queued_bytes(lane::requests) != 0);
    stuck_ = {is_stuck ? stuck_.ns + options_.keep_alive.ns : 0};
    return stuck_ >= (account_->is_above(2) ? seconds(3) : seconds(30));
  }

  Owner& owner_;
  tcp::socket socket_;
  std::unique_ptr<adapters::encrypted_stream> tls_;
  boost::asio::steady_timer timer_;
  std::optional<boost::asio::steady_timer> lane_timer_;
  adapters::byte_buffer sealed_;  // as it comes from the socket, where that is not what was said
  std::string refused_;  // why TLS would not go on: the other side is to read that, and to close
  adapters::byte_buffer in_;
  adapters::byte_buffer writing_;  // is being written
  std::size_t needed_ = 0;
  std::uint64_t taken_ = 0;
  std::size_t read_bytes_ = small_read;
  std::uint64_t echoed_ = 0;
  duration silent_;
  duration stuck_;
  handshake_turn handshake_;
  bool has_had_turn_ = false;
  bool is_shrink_due_ = true;
  bool has_written_much_ = false;  // at once, since the last `on_time`
  bool heard_ = false;
  bool sent_ = false;
  bool is_writing_ = false;
  bool is_woken_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
