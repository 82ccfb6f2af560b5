// SPDX-License-Identifier: BSL-1.0
// A hash ring of a service's current instances.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/coordination/service_view.hpp"
#include "synod/ring/hash_ring.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Thread-safe. After a change, the next caller rebuilds the ring in its own thread, so a large
/// ring does not delay the client's lease renewals.
class live_ring {
 public:
  explicit live_ring(service_view view) : view_(std::move(view)) {}

  /// An immutable ring whose node names are the addresses; `errc::empty` without instances. Keep it
  /// for a batch of lookups, which then need no synchronization.
  result<hash_ring> current() const {
    std::lock_guard const lock(mutex_);
    auto latest = view_.current();
    if (latest == applied_) return ring_;
    std::vector<hash_ring::node> nodes;
    for (instance const& one : latest->instances)
      nodes.push_back({one.address, one.weight, one.zone});
    auto made = hash_ring::make(nodes);
    if (made) {
      ring_ = *made;
      applied_ = std::move(latest);
    }
    return made;
  }
  /// The address of the instance that owns `key`.
  template <class Key>
  result<std::string> owner(Key const& key) const {
    auto const ring = current();
    if (!ring) return ring.error();
    return std::string{ring->owner(key)};
  }

 private:
  service_view view_;
  mutable std::mutex mutex_;
  mutable std::shared_ptr<instance_list const> applied_;
  mutable hash_ring ring_;
};

}  // namespace synod::inline SYNOD_ABI::coordination
