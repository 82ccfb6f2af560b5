// SPDX-License-Identifier: BSL-1.0
// The threads and child processes of `large_snapshots` on real nodes.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/asio/snapshot_saver.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class thread_background {
 public:
  using loop = boost::asio::io_context;
  using saver = snapshot_saver;

  explicit thread_background(loop& in) : loop_(in) {}
  thread_background(thread_background const&) = delete;
  thread_background& operator=(thread_background const&) = delete;
  ~thread_background() { *is_gone_ = true; }

  static instant now() { return from_chrono(std::chrono::steady_clock::now()); }

  /// The job keeps the loop's priority, since commands wait for it.
  bool run(auto job) {
    return runs_without_exception([&] { thread_.start_thread(std::move(job), true); });
  }
  bool is_running() noexcept {
    if (!thread_.is_idle()) return true;
    thread_.finish();
    return false;
  }
  void post(auto action) {
    boost::asio::post(loop_, [is_gone = is_gone_, act = std::move(action)] {
      if (!*is_gone) act();
    });
  }
  std::shared_ptr<saver> make_saver(auto const& part, auto const& ended) {
    return std::make_shared<saver>(loop_, saver::listener{part, ended});
  }
  static constexpr std::uint64_t fork_bytes() noexcept { return std::uint64_t{4} << 20; }

 private:
  loop& loop_;
  std::shared_ptr<bool> is_gone_ = std::make_shared<bool>(false);  // for the loop's thread
  background_worker thread_;                                       // last, since a job may post
};

}  // namespace synod::inline SYNOD_ABI::runtime
