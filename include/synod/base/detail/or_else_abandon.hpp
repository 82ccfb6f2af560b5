// SPDX-License-Identifier: BSL-1.0
// Keeps a change that an exception has interrupted from being used.
#pragma once

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Calls `change()`. If that throws, calls `abandon()`, which must not, and lets the exception go
/// on.
template <class Change, class Abandon>
void or_else_abandon(Change&& change, Abandon const& abandon) {
  struct guard {
    Abandon const* pending;
    ~guard() {
      if (pending != nullptr) (*pending)();
    }
  } unless_done{&abandon};
  change();
  unless_done.pending = nullptr;
}

}  // namespace synod::inline SYNOD_ABI::detail
