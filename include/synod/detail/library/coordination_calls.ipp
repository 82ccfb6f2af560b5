// SPDX-License-Identifier: BSL-1.0
// The codecs with which `coordination::machine` is called.
#pragma once

#include "synod/coordination/machine.hpp"
#include "synod/service/detail/erased_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

template std::span<call_type const> call_table<coordination::machine>();
template std::vector<std::vector<struct_layout>> call_layouts<coordination::machine>();
template program_types described_calls<coordination::machine>();

}  // namespace synod::inline SYNOD_ABI::detail
