// SPDX-License-Identifier: BSL-1.0
// The policies beside each other, before servers of which one is slow and one fails.
#pragma once

#include <cstdint>

namespace synod_proxy {

/// Drives load through each policy in turn and prints what came of it.
int run_demo(std::uint32_t seconds_each);

}  // namespace synod_proxy
