// SPDX-License-Identifier: BSL-1.0
// The name of the note in which a node records that its state differs from another node's.
#pragma once

#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr std::string_view divergence_note = "divergence";

}  // namespace synod::inline SYNOD_ABI::detail
