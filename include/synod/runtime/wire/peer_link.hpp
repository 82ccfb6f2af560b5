// SPDX-License-Identifier: BSL-1.0
// One connection between two nodes, over a socket or in the simulator.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/wire/buffer_account.hpp"
#include "synod/runtime/wire/link_lanes.hpp"
#include "synod/runtime/wire/peer_frames.hpp"
#include "synod/runtime/wire/shared_checksum.hpp"
#include "synod/wire/detail/byte_buffer.hpp"
#include "synod/wire/detail/peer_hello.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// | stage         | this side  | waits for                                  |
/// |---------------|------------|--------------------------------------------|
/// | hello_sent    | dialled    | the other's hello, or a refusal            |
/// | hello_awaited | was dialled| a hello                                    |
/// | ready_awaited | was dialled| that its own hello is accepted             |
/// | open          | both       | messages and forwarded requests                       |
/// | refused       | both       | the other side to read why, and to close   |
/// | closed        |            | nothing; no callback comes any more        |
enum class link_stage : std::uint8_t {
  hello_sent,
  hello_awaited,
  ready_awaited,
  open,
  refused,
  closed
};

struct client_identity;  // runtime/node/access_rules.hpp

/// The frames of a lane arrive in order. No member function calls back into the link's user before
/// it returns.
class peer_link {
 public:
  peer_link(peer_link const&) = delete;
  peer_link& operator=(peer_link const&) = delete;

  link_stage stage;
  std::optional<node_id> dialled;             ///< whom this side dialled
  std::optional<adapters::peer_hello> hello;  ///< what the other side said
  std::string address;                        ///< of the other side
  std::uint16_t port = 0;
  std::vector<std::byte> hello_extension;  ///< the bytes after the other side's hello
  node_id established;               ///< under which `peer_links` keeps it; 0 during the handshake
  std::shared_ptr<void> attachment;  ///< the protocol's own state; released when the link ends
  bool is_to_blame = false;          ///< at `on_end`: it ended by what the other side said
  bool has_reserved_descriptor = false;     ///< one that is kept for the log and the peers
  std::shared_ptr<client_identity> client;  ///< of an admitted client

  /// Queues a control frame, whose values and tail are copied. False where it finds no room:
  /// `share` is the part of the queue that it may fill, in halves.
  template <class... Values>
  bool send(unsigned share, frame_kind kind, std::span<std::byte const> tail,
            Values const&... values) {
    std::size_t const size = peer_frame_bytes(tail.size(), values...);
    if (stage == link_stage::closed || size > options_.max_frame_bytes + frame_overhead ||
        out_.size() + size > options_.max_queue_bytes / 2 * share ||
        frames_ >= options_.max_queue_frames / 2 * share) {
      return false;
    }
    append(out_, kind, tail, values...);
    ++frames_;
    wake();
    recount();
    return true;
  }

  /// Like `send`, on an open link. Each lane has a queue of its own.
  template <class... Values>
  bool send_in(lane which, unsigned share, frame_kind kind, std::span<std::byte const> tail,
               Values const&... values) {
    if (is_over_account()) return false;
    std::size_t const size = peer_frame_bytes(tail.size(), values...);
    if (lanes_.may_bypass(which, size, clock{*this})) {
      if (!send(share, kind, tail, values...)) return false;
      lanes_.on_sent(which, size, clock{*this});
      return true;
    }
    if (stage == link_stage::closed || size > options_.max_frame_bytes + frame_overhead ||
        lanes_.queued_bytes(which) + size > options_.max_queue_bytes / 2 * share)
      return false;
    append(lanes_.queue(which), kind, tail, values...);
    use_lanes([&] { lanes_.on_queued(which, now()); });
    return true;
  }
  /// Like `send_in`, for a message. Other links may get it too, unless `with` is null.
  template <class... Values>
  bool send_message(shared_checksum* with, lane which, std::span<std::byte const> tail,
                    Values const&... values) {
    checksum_ = with;
    bool const is_queued = send_in(which, 2, frame_kind::message, tail, values...);
    checksum_ = nullptr;
    return is_queued;
  }
  link_lanes const& lanes() const noexcept { return lanes_; }
  bool is_congested(lane which) const noexcept { return lanes_.is_congested(which, clock{*this}); }
  /// Whether a large response of this size would add to a backlog.
  bool is_backed_up_for(std::size_t response_bytes) const noexcept {
    if (account_ != nullptr && response_bytes > 256 && account_->is_above(counted_ != 0 ? 2 : 3))
      return true;
    if (response_bytes <= 4096) return false;
    return is_congested(lane::requests) ||
           lanes_.queued_bytes(lane::requests) + out_.size() > options_.max_queue_bytes / 8;
  }

  /// Null ends the accounting.
  void charge_to(buffer_account* account) {
    if (account_ != nullptr) account_->used -= std::exchange(counted_, 0);
    account_ = account;
    recount();
  }
  /// What the protocol holds for this link.
  void set_attached_bytes(std::size_t bytes) {
    attached_bytes_ = bytes;
    recount();
  }
  void count_eviction() noexcept {
    if (account_ != nullptr) ++account_->evictions;
  }
  std::size_t counted_bytes() const noexcept { return counted_; }
  /// Then it takes no more data, even before the account has made room.
  bool is_over_account() const noexcept {
    return account_ != nullptr && counted_ > account_->limit / 64 &&
           account_->used > account_->limit &&
           account_->used - account_->limit > account_->limit / 4;
  }

  /// Puts the data that waits for the link ahead of the next control frame.
  void release_lanes() {
    if (stage == link_stage::open) use_lanes([&] { lanes_.release_all(now()); });
  }

  /// Sends a last frame if that is possible without waiting, and closes.
  template <class... Values>
  void close_with(frame_kind kind, Values const&... values) {
    release_lanes();
    if (stage == link_stage::open) append_frame(out_, kind, {}, values...);
    flush_and_close();
  }
  void flush_and_close() {
    release_lanes();
    if (stage == link_stage::open || stage == link_stage::refused) try_flush();
    close();
  }

  /// Enters the stage `open`: from now on `peer_options::silence` ends the link.
  virtual void open() = 0;
  /// Enters the stage `refused`: sends what is queued, and ignores what arrives.
  virtual void end_gently() = 0;
  /// Enters the stage `closed`. No event follows.
  virtual void close() = 0;
  virtual bool is_refused_by_tls() const noexcept { return false; }
  /// Those in the other side's certificate.
  virtual std::vector<std::string> names() const { return {}; }
  /// See `encrypted_stream`.
  virtual bool is_node_at(std::string const& /*host*/) const { return true; }
  virtual std::shared_ptr<peer_link> shared() = 0;

 protected:
  peer_link(adapters::peer_options const& chosen, link_stage first)
      : stage(first), options_(chosen) {}
  ~peer_link() = default;

  /// Passes a received frame, or those that it completes, to `deliver(kind, body)`.
  std::optional<error> take_frame(frame_kind kind, std::span<std::byte const> body,
                                  auto const& deliver) {
    if (kind != frame_kind::alive || body.empty() || stage != link_stage::open)
      return deliver(kind, body);
    std::optional<error> failed;
    use_lanes([&] {
      failed = lanes_.receive(body, clock{*this}, [&](frame_kind inner, auto bytes) {
        return stage == link_stage::open ? deliver(inner, bytes) : std::nullopt;
      });
    });
    return failed;
  }
  void recount() {
    if (account_ == nullptr) return;
    std::size_t const held = out_.capacity() + lanes_.memory() + attached_bytes_ + socket_bytes_;
    account_->used -= counted_;
    counted_ = held > buffer_account::free_bytes ? held - buffer_account::free_bytes : 0;
    account_->used += counted_;
    if (account_->used > account_->limit) account_->on_excess();
  }
  /// Not while a frame is being delivered.
  void release_empty_queues() noexcept {
    if (out_.empty()) out_.release();
    lanes_.release_empty_buffers();
  }
  void resume_lanes() {
    has_lane_timer_ = false;
    if (stage == link_stage::open) use_lanes([&] { lanes_.pump(now()); });
  }

  virtual instant now() const noexcept = 0;
  /// Calls `resume_lanes` after this time.
  virtual void start_lane_timer(duration delay) = 0;
  /// `out_` has new frames.
  virtual void wake() = 0;
  virtual void try_flush() = 0;

  adapters::peer_options const& options_;
  adapters::byte_buffer out_;
  std::size_t frames_ = 0;  // in `out_`
  buffer_account* account_ = nullptr;
  std::size_t socket_bytes_ = 0;  // the buffers of the derived class

 private:
  struct clock {
    peer_link const& link;
    instant operator()() const noexcept { return link.now(); }
  };

  template <class... Values>
  void append(adapters::byte_buffer& to, frame_kind kind, std::span<std::byte const> tail,
              Values const&... values) {
    std::span<std::byte> const frame = append_unsealed(to, kind, tail, values...);
    shared_checksum* const shared = std::exchange(checksum_, nullptr);
    shared != nullptr ? shared->seal(frame, tail) : seal(frame);
  }
  void use_lanes(auto const& action) {
    std::size_t const before = out_.size();
    action();
    if (stage == link_stage::closed) return;
    recount();
    if (out_.size() != before) {
      ++frames_;
      wake();
    }
    auto const due = lanes_.next_deadline();
    if (due && !std::exchange(has_lane_timer_, true)) start_lane_timer(*due - now());
  }

  link_lanes lanes_{options_, out_};
  shared_checksum* checksum_ = nullptr;  // during `send_message`
  std::size_t counted_ = 0;
  std::size_t attached_bytes_ = 0;
  bool has_lane_timer_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
