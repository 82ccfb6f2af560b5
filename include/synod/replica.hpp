// SPDX-License-Identifier: BSL-1.0
// The main header of running nodes: replica, the in-memory store and network.
#pragma once

// First, so that its errors list few headers.
#include "synod/replica/detail/sink_hooks.hpp"

#include "synod/net/loopback.hpp"
#include "synod/replica/print.hpp"
#include "synod/replica/replica.hpp"
#include "synod/store/memory_log.hpp"
