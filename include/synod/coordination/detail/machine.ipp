// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/machine.hpp.
#pragma once

#include "synod/coordination/machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<atomic_result> machine::apply(context const& in, atomic const& command) {
  return coordination::apply_atomic(*this, in, command);
}

SYNOD_LAZY_INLINE bool machine::allowed_when_full(atomic const& command) const {
  return detail::frees_space(*this, command);
}

}  // namespace synod::inline SYNOD_ABI::coordination
