// SPDX-License-Identifier: BSL-1.0
// A list of instances from a source of your own.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/coordination/service_view.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Drives `live_ring` and `live_balancer` from DNS, a file or any other source. It starts empty.
/// Thread-safe; copies share the list, and views may outlive the feed.
class instance_feed {
 public:
  service_view view() const { return view_; }

  /// Replaces the list. An instance that `registry::add` would reject has the same status here, and
  /// a repeated address is `already_exists`; the previous list then stays.
  reply<void> publish(std::vector<instance> instances) const {
    registry_machine const limits;
    for (instance const& each : instances) {
      auto const valid = limits.validate({.service = "feed", .details = each});
      if (!valid) return valid.status();
    }
    std::sort(instances.begin(), instances.end(),
              [](instance const& a, instance const& b) { return a.address < b.address; });
    auto const repeats = [](instance const& a, instance const& b) {
      return a.address == b.address;
    };
    if (std::adjacent_find(instances.begin(), instances.end(), repeats) != instances.end())
      return call_status::already_exists;
    service_view::state& shared = *view_.state_;
    std::lock_guard const lock(shared.mutex);
    if (shared.latest->instances != instances) {
      shared.latest = std::make_shared<instance_list>(
          instance_list{std::move(instances), shared.latest->version + 1});
    }
    return call_status::done;
  }

 private:
  static service_view empty_view() {
    service_view made;
    made.state_->update(instance_list{});
    return made;
  }

  service_view view_ = empty_view();
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
