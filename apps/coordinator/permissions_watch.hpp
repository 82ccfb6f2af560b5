// SPDX-License-Identifier: BSL-1.0
// Reloads the file of `--permissions` when it changes.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <string>
#include <utility>

#include "apps/coordinator/access_policy.hpp"
#include "apps/coordinator/permissions_file.hpp"
#include "apps/daemon/node_process.hpp"
#include "synod/adapters/detail/file_version.hpp"
#include "synod/service/detail/metrics_writer.hpp"

namespace synod_coordinator {

/// Construct it before the file is first read. The policy and the process outlive it.
class permissions_watch {
 public:
  permissions_watch(std::string file, access_policy& policy, synod_daemon::node_process& process)
      : file_(std::move(file)), policy_(policy), out_(process.out()), timer_(process.loop()) {
    if (loaded_ != version{}) wait();  // a pipe can be read only once
  }

  /// A retry on the same file logs only a new failure.
  void reload(bool is_retry = false) {
    loaded_ = seen_ = current();
    try {
      if (loaded_ == version{}) throw text::read_error{file_ + ": is missing, or not a file"};
      policy_.replace(parse_permissions(text::from_file(file_)));
      out_.info("new permissions are in use");
      failure_.clear();
    } catch (text::read_error const& wrong) {
      if (std::exchange(failure_, wrong.what()) != wrong.what() || !is_retry)
        out_.error("--permissions " + failure_ + "; the previous rules stay in use");
    }
  }
  std::string metrics() const {
    synod::detail::metrics_writer own;
    own.add("permissions_last_reload_successful",
            "0 while the permissions file is unusable and the previous rules apply.",
            failure_.empty() ? 1U : 0U);
    return own.take();
  }

 private:
  using version = synod::adapters::detail::file_version;

  version current() const { return synod::adapters::detail::version_of_file(file_); }
  // A file that is still being written may end in a shorter prefix, so it must first stay the same.
  void wait() {
    timer_.expires_after(std::chrono::seconds{1});
    timer_.async_wait([this](boost::system::error_code stopped) {
      if (stopped) return;
      version const before = std::exchange(seen_, current());
      if (seen_ == before && (seen_ != loaded_ || !failure_.empty())) reload(seen_ == loaded_);
      wait();
    });
  }

  std::string file_;
  access_policy& policy_;
  synod_daemon::event_log& out_;
  boost::asio::steady_timer timer_;
  version loaded_ = current();
  version seen_ = loaded_;
  std::string failure_;  // of the last reload
};

}  // namespace synod_coordinator
