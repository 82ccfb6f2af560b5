// SPDX-License-Identifier: BSL-1.0
// Lets a client find out that it was inherited through fork.
#pragma once

#include <pthread.h>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Makes the children of this process count their forks.
inline void watch_forks() {
  [[maybe_unused]] static int const once =
      ::pthread_atfork(nullptr, nullptr, [] { ++synod::detail::fork_depth; });
}

}  // namespace synod::inline SYNOD_ABI::runtime
