// SPDX-License-Identifier: BSL-1.0
// Runs work that would block the loop in another thread, one job at a time. Owners take turns.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <thread>

#include "synod/runtime/asio/loop_bridge.hpp"

namespace synod_etcd {

class background_job {
 public:
  virtual ~background_job() = default;
  /// On the loop, when it is the job's turn. False: it is no longer needed.
  virtual bool begin() = 0;
  /// In the other thread.
  virtual void run() noexcept = 0;
  /// On the loop, unless the queue is destroyed first.
  virtual void end() = 0;
};

class job_queue {
 public:
  using clock = std::chrono::steady_clock;

  explicit job_queue(boost::asio::io_context& loop) : bridge_(loop) {}
  job_queue(job_queue const&) = delete;
  job_queue& operator=(job_queue const&) = delete;
  ~job_queue();

  void add(void const* owner, std::unique_ptr<background_job> job);
  /// Until a job that is added now would end. Zero if none is waiting.
  clock::duration expected_wait(void const* owner) const;

 private:
  struct entry {
    void const* owner;
    std::uint64_t round;
    std::unique_ptr<background_job> job;
  };

  std::uint64_t next_round(void const* owner) const;
  std::deque<entry>::const_iterator end_of(std::uint64_t round) const;
  void start_next();
  void on_done();

  synod::runtime::loop_bridge bridge_;
  std::deque<entry> jobs_;  // by round; the first one is running
  std::thread thread_;
  clock::time_point started_;
  clock::duration usual_{};  // of recent jobs
};

}  // namespace synod_etcd
