// SPDX-License-Identifier: BSL-1.0
// The main header of running nodes: replica, the in-memory store and network.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// First, so that its errors list few headers.
#include "synod/replica/detail/sink_hooks.hpp"

#include "synod/net/detail/loopback.hpp"
#include "synod/replica/detail/print.hpp"
#include "synod/replica/replica.hpp"
#include "synod/store/memory_log.hpp"

#include "synod/base/detail/restore_macros.inc"
