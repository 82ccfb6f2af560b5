// SPDX-License-Identifier: BSL-1.0
// The main header of replicated state machines: their contract, the calls of
// typed ones, sessions, a counter. The key-value
// machine has one of its own, kv.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/machine/calls.hpp"
#include "synod/machine/detail/counter.hpp"
#include "synod/machine/detail/session_client.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/machine/sessions.hpp"

#include "synod/base/detail/restore_macros.inc"
