// SPDX-License-Identifier: BSL-1.0
// Tells a waiter, a holder or an observer when to read a Lease again.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/kubernetes/detail/event_stream.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// For one caller at a time, in the client's thread. The watch stays open between calls.
class lease_watch {
 public:
  /// The API outlives this object.
  lease_watch(http_api& api, std::string selection) : events_(api, std::move(selection)) {}

  bool is_open() const noexcept { return events_.is_open(); }

  /// Returns at the first change after `version`, or earlier. It polls if it cannot watch, as with
  /// a role without that verb.
  task<bool> await_change(call_scope& scope, std::string version, duration longest) {
    // The caller has found a change that the watch has missed, so its connection may be dead.
    if (std::exchange(silent_at_, {}).value_or(version) != version) events_.close();
    instant const began = scope.now();
    instant const end = began + std::min(longest, event_stream::longest_silence);
    // The version of an idle Lease may be compacted. Without one, a watch begins with the Lease.
    if (longest > http_api::poll_interval) events_.open(began, events_.has_failed() ? "" : version);
    while (events_.is_open()) {
      cancellation const arrival;
      for (object_event const& each : events_.take(scope.now(), arrival)) {
        if (resource_version(each.object) != version) co_return true;
      }
      if (!events_.is_open()) break;
      bool const has_more = co_await scope.wait(arrival, end - scope.now());
      if (has_more) continue;
      silent_at_ = version;
      co_return false;
    }
    co_await scope.sleep((began + std::min(longest, http_api::poll_interval)) - scope.now());
    co_return false;
  }

 private:
  event_stream events_;
  std::optional<std::string> silent_at_;  // the version, if the last call saw no event
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
