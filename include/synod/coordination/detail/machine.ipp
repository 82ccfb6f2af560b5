// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/machine.hpp.
#pragma once

#include "synod/coordination/machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_LAZY_INLINE fallible<atomic_result> machine::apply(context const& in, atomic const& command) {
  return coordination::apply_atomic(*this, in, command);
}

}  // namespace synod::inline SYNOD_ABI::coordination
