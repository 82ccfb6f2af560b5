// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/election.hpp.
#pragma once

#include "synod/coordination/election.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE subscription
election::observe(std::function<void(reply<leader_info>)> callback) const {
  return detail::state_observer<holder>::start(
      backend_->clock(),
      [backend = backend_, name = lock_.name()](holder const* known, call_options const& options,
                                                detail::completion<holder> then) {
        lock_calls::get_holder call{name, known != nullptr};
        if (call.waits) call.known = *known;
        backend->get_holder(call, options, std::move(then));
      },
      with_vacancy_as_status(std::move(callback)), failing_);
}

SYNOD_LAZY_INLINE auto election::with_vacancy_as_status(detail::completion<leader_info> then)
    -> detail::completion<holder> {
  return [done = std::move(then)](reply<holder> const& found) {
    if (found.status() != call_status::done) return done(found.status());
    found->has_value() ? done(**found) : done(call_status::not_found);
  };
}

}  // namespace synod::inline SYNOD_ABI::coordination
