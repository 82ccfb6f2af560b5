// SPDX-License-Identifier: BSL-1.0
// Built with -fvisibility=hidden.
#include "synod/base/detail/contract.hpp"
#include "synod/machine/detail/context.hpp"

[[gnu::visibility("default")]] bool has_lease() { return synod::context{}.has_lease({1}); }
[[gnu::visibility("default")]] void violate_a_contract() { SYNOD_EXPECTS(false, "on purpose"); }
