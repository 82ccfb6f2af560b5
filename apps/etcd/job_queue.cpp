// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/job_queue.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "synod/runtime/asio/blocked_signals.hpp"

namespace synod_etcd {

job_queue::~job_queue() {
  bridge_.close();
  if (thread_.joinable()) thread_.join();
}

void job_queue::add(void const* owner, std::unique_ptr<background_job> job) {
  std::uint64_t const round = next_round(owner);
  jobs_.insert(end_of(round), entry{owner, round, std::move(job)});
  if (jobs_.size() == 1) start_next();
}

job_queue::clock::duration job_queue::expected_wait(void const* owner) const {
  if (jobs_.empty()) return {};
  return usual_ * (end_of(next_round(owner)) - jobs_.begin() + 1);
}

std::uint64_t job_queue::next_round(void const* owner) const {
  if (jobs_.empty()) return 0;
  auto const last = std::find_if(jobs_.rbegin(), jobs_.rend(),
                                 [owner](entry const& each) { return each.owner == owner; });
  return (last != jobs_.rend() ? last->round : jobs_.front().round) + 1;
}

std::deque<job_queue::entry>::const_iterator job_queue::end_of(std::uint64_t round) const {
  return std::partition_point(jobs_.begin(), jobs_.end(),
                              [round](entry const& each) { return each.round <= round; });
}

void job_queue::start_next() {
  while (!jobs_.empty() && !jobs_.front().job->begin()) jobs_.pop_front();
  if (jobs_.empty()) return;
  started_ = clock::now();
  auto const work = [this, job = jobs_.front().job.get()] {
    job->run();
    bridge_.post([this] { on_done(); });
  };
  try {
    synod::runtime::blocked_signals const inherited;
    thread_ = std::thread{work};
  } catch (std::system_error const&) {
    work();  // no thread is available
  }
}

void job_queue::on_done() {
  if (thread_.joinable()) thread_.join();
  usual_ = (3 * usual_ + (clock::now() - started_)) / 4;
  jobs_.front().job->end();
  jobs_.pop_front();
  start_next();
}

}  // namespace synod_etcd
