// SPDX-License-Identifier: BSL-1.0
// Reflection metadata for `forwarded_request`, used by the codec and for printing. Kept out of
// replica.hpp, which needs no reflection.
#pragma once

#include "synod/reflect/detail/base_types.hpp"
#include "synod/replica/detail/forwarded_request.hpp"

namespace synod::inline SYNOD_ABI {

constexpr refusal last_value(refusal) { return refusal::overloaded; }
constexpr forwarded_type last_value(forwarded_type) { return forwarded_type::finalize_upgrade; }

}  // namespace synod::inline SYNOD_ABI

BOOST_HANA_ADAPT_STRUCT(synod::forwarded_request, type, number, entries, offset, outcome, reason,
                        leader);
