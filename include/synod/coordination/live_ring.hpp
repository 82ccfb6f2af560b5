// SPDX-License-Identifier: BSL-1.0
// A hash ring of a service's current instances.
// Its names are public; its path is not.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/base/result.hpp"
#include "synod/coordination/detail/service_view.hpp"
#include "synod/ring/detail/published.hpp"
#include "synod/ring/hash_ring.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Thread-safe. After a change, the next caller rebuilds the ring in its own thread, so a large
/// ring does not delay the client's lease renewals.
class live_ring {
 public:
  explicit live_ring(service_view view) : view_(std::move(view)) {}

  /// An immutable ring whose node names are the addresses; `errc::empty` without instances. Keep it
  /// for a batch of lookups, which then need no synchronization.
  result<hash_ring> current() const;
  /// The address of the instance that owns `key`.
  template <class Key>
  result<std::string> owner(Key const& key) const {
    auto const ring = current();
    if (!ring) return ring.error();
    return std::string{ring->owner(key)};
  }

 private:
  struct built_ring {
    std::shared_ptr<instance_list const> list;
    hash_ring ring;
  };
  using published_ring = synod::detail::published<built_ring>;

  service_view view_;
  mutable published_ring built_{built_ring{}};
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/live_ring.ipp"
#endif
