// SPDX-License-Identifier: BSL-1.0
// A machine that is saved while it goes on: its frozen view by a thread, or, where it has none, by
// a child process, which has the memory as it was when it began.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "synod/adapters/detail/posix.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The bytes come through a socket, a part for each `read`; who saves waits meanwhile. It runs
/// at a lower priority, so that it does not keep the loop waiting where cores are few.
///
/// A child process takes the memory of each page that either of the two
/// changes. To begin one takes 10 to 70 ms for each GiB that this process has; whatever that holds
/// open, the child closes at once.
class snapshot_saver : public std::enable_shared_from_this<snapshot_saver> {
 public:
  /// Hears `part(bytes, total)`, which says whether it wants more, and in the end `ended(all)`:
  /// whether all of them came.
  struct listener {
    std::function<bool(std::span<std::byte const>, std::uint64_t)> part;
    std::function<void(bool)> ended;
  };

  snapshot_saver(boost::asio::io_context& loop, listener hears)
      : from_(loop), hears_(std::move(hears)), buffer_(std::size_t{256} << 10) {}
  snapshot_saver(snapshot_saver const&) = delete;
  snapshot_saver& operator=(snapshot_saver const&) = delete;
  ~snapshot_saver() { stop(); }

  /// Once. Where the system refuses a thread or a process, it ends without any part.
  template <class Machine>
  void begin(Machine const& machine) {
    std::array<int, 2> ends{};
    if (!adapters::detail::open_socket_pair(ends)) return end();
    boost::system::error_code failed;
    from_.assign(ends[0], failed);
    if (failed) {
      for (int const each : ends) ::close(each);
      return end();
    }
    int const to = ends[1];
    if (!runtime::has_frozen_view(machine))
      return worker_.start_child(to,
                                 [&] { send(runtime::saved_view<Machine const&>{machine}, to); });
    bool const is_urgent = runtime::disk_of(machine) != nullptr;  // commands may wait for it
    auto const start = [&](auto view) { begin_thread(std::move(view), to, is_urgent); };
    if (!runtime::runs_without_exception([&] { runtime::with_frozen_view(machine, start); }))
      ::close(to);
  }
  /// Asks for the next part, unless that was done. Call it regularly: it kills a child that has
  /// sent nothing for 30 minutes, which ends the snapshot as incomplete.
  void read() {
    if (!hears_.part) return;
    if (std::exchange(is_reading_, true)) return worker_.kill_overdue_child();
    worker_.restart_child_timeout();
    from_.async_read_some(
        boost::asio::buffer(buffer_.data() + filled_, buffer_.size() - filled_),
        [self = shared_from_this()](boost::system::error_code wrong, std::size_t n) {
          self->is_reading_ = false;
          if (self->hears_.part) wrong ? self->end() : self->came(n);
        });
  }

  /// Nobody is called any more. Who saves ends; `is_over` once it has.
  void stop() noexcept {
    hears_ = {};
    boost::system::error_code ignored;
    from_.close(ignored);
    worker_.kill_child();
  }
  /// Whether all memory was given back. Does not wait.
  bool is_over() noexcept { return worker_.is_idle(); }

 private:
  /// It also destroys the view, which may take long.
  static void send(auto view, int to) {
    stream_snapshot(view, [&](auto bytes, std::uint64_t) { return runtime::send_all(to, bytes); });
  }
  /// If saving throws, the reader sees an early end of the stream.
  template <class View>
  void begin_thread(View view, int to, bool is_urgent) {
    worker_.start_thread(
        [to, frozen = std::move(view)]() mutable {
          runtime::runs_without_exception([&] { send(std::move(frozen), to); });
          ::close(to);
        },
        is_urgent);
  }

  void came(std::size_t n) {
    filled_ += n;
    came_ += n;
    if (total_ == 0 && filled_ >= frame_overhead) {
      total_ = synod::detail::number_at(buffer_.data() + 8, 8) + frame_overhead;
    }
    if (filled_ < buffer_.size() && came_ != total_) return read();
    bool const goes_on = hears_.part(std::span{buffer_}.first(std::exchange(filled_, 0)), total_);
    if (hears_.part && (!goes_on || came_ == total_)) end();
  }
  void end() {
    auto const ended = std::exchange(hears_, {}).ended;
    stop();
    ended(total_ != 0 && came_ == total_);
  }

  runtime::background_worker worker_;
  boost::asio::posix::stream_descriptor from_;
  listener hears_;
  std::vector<std::byte> buffer_;
  bool is_reading_ = false;
  std::size_t filled_ = 0;
  std::uint64_t total_ = 0;  // 0: not known yet
  std::uint64_t came_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
