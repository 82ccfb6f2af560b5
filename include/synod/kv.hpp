// SPDX-License-Identifier: BSL-1.0
// The main header of the replicated key-value store.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/machine/detail/key_list.hpp"
#include "synod/machine/detail/kv_commands.hpp"
#include "synod/machine/detail/kv_limits.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/machine/kv.hpp"

#include "synod/base/detail/restore_macros.inc"
