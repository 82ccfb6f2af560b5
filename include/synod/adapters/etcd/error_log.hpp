// SPDX-License-Identifier: BSL-1.0
// Forwards to the error log that the clients of other systems share.
#pragma once

#include "synod/adapters/detail/lock_engine/error_log.hpp"
#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

using error_log = remote::error_log;

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
