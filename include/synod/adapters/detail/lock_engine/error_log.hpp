// SPDX-License-Identifier: BSL-1.0
// Keeps and reports the reasons for failures, which a `call_status` cannot carry.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class error_log {
 public:
  error_log(synod::detail::scheduler const& clock, std::string system,
            std::function<void(std::string_view)> events)
      : clock_(clock), system_(std::move(system)), events_(std::move(events)) {}

  /// In the client's thread.
  void report(std::string const& text) {
    {
      std::lock_guard const lock(mutex_);
      last_ = text;
    }
    if (clock_.now() >= period_end_) {
      reported_.clear();
      period_end_ = clock_.now() + seconds(60);
    }
    if (events_ && reported_.size() < max_per_period && reported_.insert(text).second)
      events_(system_ + ": " + text);
  }
  std::string last() const {
    std::lock_guard const lock(mutex_);
    return last_;
  }

 private:
  static constexpr std::size_t max_per_period = 32;

  synod::detail::scheduler const& clock_;
  std::string system_;
  std::function<void(std::string_view)> events_;
  std::set<std::string> reported_;
  instant period_end_;
  mutable std::mutex mutex_;
  std::string last_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
