// SPDX-License-Identifier: BSL-1.0
// The main header of CASPaxos: a register that a group of nodes shares, without a log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// First, so that its errors list few headers.
#include "synod/replica/detail/sink_hooks.hpp"

#include "synod/caspaxos/core.hpp"
#include "synod/caspaxos/message.hpp"
#include "synod/caspaxos/replicated_register.hpp"
#include "synod/store/detail/memory_record.hpp"

#include "synod/base/detail/restore_macros.inc"
