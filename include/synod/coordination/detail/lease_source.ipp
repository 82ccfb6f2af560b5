// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/lease_source.hpp.
#pragma once

#include "synod/coordination/detail/lease_source.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

SYNOD_LAZY_INLINE std::optional<lease> lease_source::usable() {
  std::unique_lock lock(mutex_);
  std::optional<lease> found = current_;
  was_used_ = true;
  lock.unlock();
  if (is_automatic_ && found && !found->is_held()) found.reset();
  return found;
}

SYNOD_LAZY_INLINE lease lease_source::adopt(lease const& granted) {
  if (auto const earlier = usable()) return *earlier;
  std::optional<lease> replaced = granted;  // destroyed after unlocking, as that runs callbacks
  {
    std::lock_guard const lock(mutex_);
    current_.swap(replaced);
  }
  check_later(granted.id());
  return granted;
}

SYNOD_LAZY_INLINE void lease_source::check_later(lease_id id) {
  scheduler& clock = backend_->clock();
  clock.start_timer(clock.now() + duration{ttl_.ns / 2},
                    [weak = weak_from_this(), id](bool is_due) {
                      if (auto const self = is_due ? weak.lock() : nullptr) self->check_usage(id);
                    });
}

SYNOD_LAZY_INLINE void lease_source::check_usage(lease_id id) {
  std::unique_lock lock(mutex_);
  if (!current_ || current_->id() != id || !current_->is_held()) return;
  bool const seems_idle = is_idle(id);
  was_used_ = false;
  lock.unlock();
  if (!seems_idle) return check_later(id);
  if (!is_in_use_) return release_if_idle(id);
  is_in_use_(id, [weak = weak_from_this(), id](reply<bool> const& is_used) {
    bool const is_free = is_used.status() == call_status::done && !*is_used;
    if (auto const self = weak.lock()) is_free ? self->release_if_idle(id) : self->check_later(id);
  });
}

SYNOD_LAZY_INLINE bool lease_source::is_idle(lease_id id) const {
  return current_ && current_->id() == id && !was_used_ && !lease_access::has_copies(*current_);
}

SYNOD_LAZY_INLINE void lease_source::release_if_idle(lease_id id) {
  std::optional<lease> idle;  // destroyed after unlocking
  std::unique_lock lock(mutex_);
  if (is_idle(id)) current_.swap(idle);
  lock.unlock();
  if (!idle) check_later(id);
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
