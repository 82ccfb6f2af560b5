// SPDX-License-Identifier: BSL-1.0
// A machine saved by a child process, which has the memory as it was when it began, while this one
// goes on.
#pragma once

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/replica/snapshots.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// What the child writes comes through a pipe, in parts. Memory: the child takes that of the
/// snapshot, and of each page that either of the two changes meanwhile. To begin takes 10 to 30 ms
/// for each GiB that this process has; whatever it holds open, the child closes at once.
class saving_process : public std::enable_shared_from_this<saving_process> {
 public:
  /// Hears `part(bytes, total)`, which says whether it wants more, and in the end `ended(all)`:
  /// whether all of them came.
  struct listener {
    std::function<bool(std::span<std::byte const>, std::uint64_t)> part;
    std::function<void(bool)> ended;
  };

  /// Null where the system refuses another process.
  template <class Machine>
  static std::shared_ptr<saving_process> begin(boost::asio::io_context& loop,
                                               Machine const& machine, listener hears) {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return nullptr;
    ::fcntl(ends[1], F_SETPIPE_SZ, static_cast<int>(4 * part_bytes));
    pid_t const child = ::fork();
    if (child == 0) save(machine, ends[1]);
    ::close(ends[1]);
    if (child < 0) return ::close(ends[0]), nullptr;
    auto const made =
        std::make_shared<saving_process>(private_key{}, loop, child, ends[0], std::move(hears));
    made->read();
    return made;
  }

  struct private_key {};
  saving_process(private_key, boost::asio::io_context& loop, pid_t child, int from, listener hears)
      : child_(child), from_(loop, from), hears_(std::move(hears)), buffer_(part_bytes) {}
  saving_process(saving_process const&) = delete;
  saving_process& operator=(saving_process const&) = delete;
  ~saving_process() {
    if (child_ > 0) ::kill(child_, SIGKILL);
    while (!is_over()) ::usleep(1000);
  }

  /// Nobody is called any more. The child ends; `is_over` once it has.
  void stop() noexcept {
    hears_ = {};
    boost::system::error_code ignored;
    from_.close(ignored);
    if (child_ > 0) ::kill(child_, SIGKILL);
  }
  /// Whether the system has taken back all that the child had. Does not wait.
  bool is_over() noexcept {
    if (child_ > 0 && ::waitpid(child_, nullptr, WNOHANG) != 0) child_ = 0;
    return child_ == 0;
  }

 private:
  static constexpr std::size_t part_bytes = std::size_t{256} << 10;

  template <class Machine>
  [[noreturn]] static void save(Machine const& machine, int to) noexcept {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    ::close_range(3, static_cast<unsigned>(to) - 1, 0);
    ::close_range(static_cast<unsigned>(to) + 1, std::numeric_limits<unsigned>::max(), 0);
    try {
      std::vector<std::byte> const bytes = snapshot_of(machine);
      for (std::span<std::byte const> rest{bytes}; !rest.empty();) {
        ssize_t const n = ::write(to, rest.data(), rest.size());
        if (n <= 0) ::_exit(1);
        rest = rest.subspan(static_cast<std::size_t>(n));
      }
    } catch (...) {
      ::_exit(1);
    }
    ::_exit(0);
  }

  void read() {
    from_.async_read_some(
        boost::asio::buffer(buffer_.data() + filled_, buffer_.size() - filled_),
        [self = shared_from_this()](boost::system::error_code wrong, std::size_t n) {
          if (self->hears_.part) self->came(wrong ? 0 : n);
        });
  }
  void came(std::size_t n) {
    filled_ += n;
    if (n == 0 || (total_ == 0 && filled_ < frame_overhead)) return n == 0 ? end() : read();
    if (total_ == 0) total_ = synod::detail::number_at(buffer_.data() + 8, 8) + frame_overhead;
    came_ += filled_;
    bool const goes_on = hears_.part(std::span{buffer_}.first(std::exchange(filled_, 0)), total_);
    if (!hears_.part) return;
    goes_on&& came_ < total_ ? read() : end();
  }
  void end() {
    auto const ended = std::exchange(hears_, {}).ended;
    stop();
    ended(total_ != 0 && came_ == total_);
  }

  pid_t child_;  // 0: it is over
  boost::asio::posix::stream_descriptor from_;
  listener hears_;
  std::vector<std::byte> buffer_;
  std::size_t filled_ = 0;
  std::uint64_t total_ = 0;  // 0: not known yet
  std::uint64_t came_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters
