// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/lease_source.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/coordination/detail/lease_source.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

SYNOD_LAZY_INLINE std::optional<lease> lease_source::usable() const {
  std::unique_lock lock(mutex_);
  std::optional<lease> found = current_;
  lock.unlock();
  if (is_automatic_ && found && !found->is_held()) found.reset();
  return found;
}

SYNOD_LAZY_INLINE lease lease_source::adopt(lease const& granted) {
  if (auto const earlier = usable()) return *earlier;
  std::optional<lease> replaced = granted;  // destroyed after unlocking, as that runs callbacks
  std::lock_guard const lock(mutex_);
  current_.swap(replaced);
  return granted;
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#include "synod/base/detail/restore_macros.inc"
