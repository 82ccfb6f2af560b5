// SPDX-License-Identifier: BSL-1.0
// A local copy of a service's instances.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/service/detail/cancellation.hpp"

#define SYNOD_NAME_THE_LIST \
  SYNOD_DELETED("the next update frees this list; write `auto list = view.current();`")

namespace synod::inline SYNOD_ABI::coordination {

/// Made by `registry::follow` or by an `instance_feed`. While the cluster is unreachable
/// it keeps the last list. Thread-safe; copies share one subscription, and may outlive the client.
class service_view {
 public:
  /// A list lasts only as long as a pointer to it, so `*` of a temporary copies it.
  struct list_pointer : std::shared_ptr<instance_list const> {
    instance_list const* operator->() const& noexcept { return get(); }
    instance_list const& operator*() const& noexcept { return *get(); }
    instance_list operator*() const&& { return *get(); }
    /// @cond
    instance_list const* operator->() const&& SYNOD_NAME_THE_LIST;
    /// @endcond
  };

  /// An immutable list; never null. The pointer changes with each update.
  list_pointer current() const {
    std::lock_guard const lock(state_->mutex);
    return {state_->latest};
  }
  /// `done`, or why updates have ended for good, such as `not_running`.
  call_status status() const {
    std::lock_guard const lock(state_->mutex);
    return state_->status;
  }
  /// Whether the list may be outdated, because updates are being retried or have ended.
  bool is_stale() const {
    return status() != call_status::done || (state_->is_retrying && state_->is_retrying());
  }

 private:
  friend class registry;
  friend class instance_feed;

  struct state {
    std::mutex mutex;
    std::shared_ptr<instance_list const> latest;
    call_status status = call_status::done;
    std::function<bool()> is_retrying;

    void update(reply<instance_list> const& listed) {
      std::lock_guard const lock(mutex);
      status = listed.status();
      if (listed && (!latest || latest->version != listed->version))
        latest = std::make_shared<instance_list>(*listed);
    }
  };

  service_view() = default;

  std::shared_ptr<state> state_ = std::make_shared<state>();
  subscription updates_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#undef SYNOD_NAME_THE_LIST
