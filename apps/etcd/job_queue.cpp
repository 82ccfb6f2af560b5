// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/job_queue.hpp"

#include <system_error>
#include <utility>

#include "synod/adapters/asio/detail/blocked_signals.hpp"

namespace synod_etcd {

job_queue::~job_queue() {
  bridge_.close();
  if (thread_.joinable()) thread_.join();
}

void job_queue::add(std::unique_ptr<background_job> job) {
  jobs_.push_back(std::move(job));
  if (jobs_.size() == 1) start_next();
}

job_queue::clock::duration job_queue::expected_wait() const {
  return jobs_.empty() ? clock::duration{} : usual_ * (std::ssize(jobs_) + 1);
}

void job_queue::start_next() {
  while (!jobs_.empty() && !jobs_.front()->begin()) jobs_.pop_front();
  if (jobs_.empty()) return;
  started_ = clock::now();
  auto const work = [this, job = jobs_.front().get()] {
    job->run();
    bridge_.post([this] { on_done(); });
  };
  try {
    synod::adapters::detail::blocked_signals const inherited;
    thread_ = std::thread{work};
  } catch (std::system_error const&) {
    work();  // no thread is available
  }
}

void job_queue::on_done() {
  if (thread_.joinable()) thread_.join();
  usual_ = (3 * usual_ + (clock::now() - started_)) / 4;
  jobs_.front()->end();
  jobs_.pop_front();
  start_next();
}

}  // namespace synod_etcd
