// SPDX-License-Identifier: BSL-1.0
// The index that a store on disk keeps in memory: runs, sizes and configurations, but no bytes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>

#include "synod/base/detail/abi.hpp"
#include "synod/store/detail/entry_sizes.hpp"
#include "synod/store/log_table.hpp"

namespace synod::inline SYNOD_ABI {

/// A `log_table` without `read`. At startup, call `append_stored` for each entry on disk.
template <std::size_t N>
using basic_log_outline = basic_log_table<N, detail::entry_sizes>;
using log_outline = basic_log_outline<max_group_size>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
