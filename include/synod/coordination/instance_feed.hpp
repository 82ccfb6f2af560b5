// SPDX-License-Identifier: BSL-1.0
// A list of instances from a source of your own.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/coordination/detail/service_view.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Drives `live_ring` and `live_balancer` from DNS, a file or any other source. It starts empty.
/// Thread-safe; copies share the list, and views may outlive the feed.
class instance_feed {
 public:
  service_view view() const { return view_; }

  /// Replaces the list. An instance that `registry::add` would reject has the same status here, and
  /// a repeated address is `already_exists`; the previous list then stays.
  reply<void> publish(std::vector<instance> instances) const;

 private:
  static service_view empty_view() {
    service_view made;
    made.state_->update(instance_list{});
    return made;
  }

  service_view view_ = empty_view();
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/instance_feed.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
