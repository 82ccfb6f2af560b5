// SPDX-License-Identifier: BSL-1.0
// One connection between two nodes, over a socket or in the simulator.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/wire/byte_buffer.hpp"
#include "synod/wire/peer_frames.hpp"
#include "synod/wire/peer_hello.hpp"
#include "synod/wire/peer_options.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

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

/// Frames arrive in order. No member function calls back into the link's user before it returns.
class peer_link {
 public:
  peer_link(peer_link const&) = delete;
  peer_link& operator=(peer_link const&) = delete;

  link_stage stage;
  std::optional<node_id> dialled;   ///< whom this side dialled
  std::optional<peer_hello> hello;  ///< what the other side said
  std::string address;              ///< of the other side
  std::uint16_t port = 0;
  std::vector<std::byte> hello_extension;  ///< the bytes after the other side's hello
  node_id established;               ///< under which `peer_links` keeps it; 0 during the handshake
  std::shared_ptr<void> attachment;  ///< the protocol's own state; released when the link ends
  bool is_to_blame = false;          ///< at `on_end`: it ended by what the other side said
  bool has_reserved_descriptor = false;  ///< one that is kept for the log and the peers

  /// Queues a frame, whose values and tail are copied. False where it finds no room: `share` is the
  /// part of the queue that it may fill, in halves.
  template <class... Values>
  bool send(unsigned share, frame_kind kind, std::span<std::byte const> tail,
            Values const&... values) {
    std::size_t const size = peer_frame_bytes(tail.size(), values...);
    if (stage == link_stage::closed || size > options_.max_frame_bytes + frame_overhead ||
        out_.size() + size > options_.max_queue_bytes / 2 * share ||
        frames_ >= options_.max_queue_frames / 2 * share) {
      return false;
    }
    append_frame(out_, kind, tail, values...);
    ++frames_;
    wake();
    return true;
  }

  /// Sends a last frame if that is possible without waiting, and closes.
  template <class... Values>
  void close_with(frame_kind kind, Values const&... values) {
    if (stage == link_stage::open) append_frame(out_, kind, {}, values...);
    flush_and_close();
  }
  void flush_and_close() {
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
  virtual std::shared_ptr<peer_link> shared() = 0;

 protected:
  peer_link(peer_options const& chosen, link_stage first) : stage(first), options_(chosen) {}
  ~peer_link() = default;

  /// `out_` has new frames.
  virtual void wake() = 0;
  virtual void try_flush() = 0;

  peer_options const& options_;
  byte_buffer out_;
  std::size_t frames_ = 0;  // in `out_`
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
