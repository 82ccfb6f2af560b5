// SPDX-License-Identifier: BSL-1.0
// A child process that runs jobs on the memory that it inherited, and sends back their results.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/adapters/detail/posix.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/shard/base/frozen_states.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A request is two pointers into the shared address space. A response is a length, then the bytes.
class forked_child final : public sharding::forked_process {
  using job_handler = sharding::job_handler;

 public:
  /// Takes a killed child, whose destructor waits until all its memory is freed.
  using reaper = std::function<void(std::shared_ptr<background_worker>)>;

  /// Null if the system refuses a socket or a process.
  static std::unique_ptr<sharding::forked_process> start(boost::asio::io_context& loop,
                                                         reaper reap) {
    std::array<int, 2> ends{};
    if (!adapters::detail::open_socket_pair(ends)) return nullptr;
    auto child = std::make_unique<forked_child>(loop, std::move(reap));
    boost::system::error_code failed;
    if (child->channel_->socket.assign(ends[0], failed)) {
      for (int const each : ends) ::close(each);
      return nullptr;
    }
    child->worker_->start_child(ends[1], [&] { serve(ends[1]); });
    if (child->worker_->is_idle()) return nullptr;
    return child;
  }
  forked_child(boost::asio::io_context& loop, reaper reap)
      : channel_(std::make_shared<channel>(loop)), reap_(std::move(reap)) {}
  forked_child(forked_child const&) = delete;
  forked_child& operator=(forked_child const&) = delete;
  ~forked_child() override {
    channel_->close();
    worker_->kill_child();
    reap_(std::move(worker_));
  }

  void run(job work, void const* argument, job_handler then) override {
    channel_->queue.emplace_back(request{work, argument}, std::move(then));
    channel_->send_next();
  }

 private:
  struct request {
    job work;
    void const* argument;
  };

  struct channel : std::enable_shared_from_this<channel> {
    static constexpr std::size_t step_bytes = std::size_t{256} << 10;

    explicit channel(boost::asio::io_context& loop) : socket(loop) {}

    void close() noexcept {
      queue.clear();
      boost::system::error_code ignored;
      socket.close(ignored);
    }
    void send_next() {
      if (queue.empty() || std::exchange(is_busy, true)) return;
      // The socket's buffer is empty. If the child is gone, the read fails.
      (void)send_all(socket.native_handle(), std::as_bytes(std::span{&queue.front().first, 1}));
      received = 0;
      read();
    }
    void read() {
      auto room = std::as_writable_bytes(std::span{&length, 1});
      if (received < sizeof length) {
        room = room.subspan(received);
      } else {
        std::size_t const filled = received - sizeof length;
        if (filled == length) return finish(std::exchange(bytes, {}));
        bytes.reserve(length);
        bytes.resize(std::min(length, filled + step_bytes));  // touches few pages in one turn
        room = std::span{bytes}.subspan(filled);
      }
      socket.async_read_some(
          boost::asio::buffer(room.data(), room.size()),
          [self = shared_from_this()](boost::system::error_code failed, std::size_t count) {
            if (self->queue.empty()) return;
            self->received += count;
            failed ? self->finish(std::nullopt) : self->read();
          });
    }
    void finish(std::optional<std::vector<std::byte>> result) {
      job_handler const then = std::move(queue.front().second);
      queue.pop_front();
      is_busy = false;
      send_next();
      then(std::move(result));
    }

    boost::asio::posix::stream_descriptor socket;
    std::deque<std::pair<request, job_handler>> queue;
    std::size_t length = 0;
    std::size_t received = 0;  // including the length
    std::vector<std::byte> bytes;
    bool is_busy = false;
  };

  static void serve(int socket) {
    for (request next{}; ::recv(socket, &next, sizeof next, MSG_WAITALL) == ssize_t{sizeof next};) {
      std::vector<std::byte> const bytes = next.work(next.argument);
      std::size_t const length = bytes.size();
      if (!send_all(socket, std::as_bytes(std::span{&length, 1})) || !send_all(socket, bytes))
        return;
    }
  }

  std::shared_ptr<channel> channel_;
  std::shared_ptr<background_worker> worker_ = std::make_shared<background_worker>();
  reaper reap_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
