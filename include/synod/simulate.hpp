// SPDX-License-Identifier: BSL-1.0
// The main header for testing a machine of yours on a cluster where everything goes wrong.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// First, so that its errors list few headers.
#include "synod/machine/detail/machine_hooks.hpp"

#include "synod/sim/detail/simulate.hpp"
#include "synod/sim/detail/simulate_upgrade.hpp"
#include "synod/sim/machine_laws.hpp"

#include "synod/base/detail/restore_macros.inc"
