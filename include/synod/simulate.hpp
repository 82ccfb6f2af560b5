// SPDX-License-Identifier: BSL-1.0
// The main header for testing a machine of yours on a cluster where everything goes wrong.
#pragma once

// First, so that its errors list few headers.
#include "synod/machine/detail/machine_hooks.hpp"

#include "synod/sim/machine_laws.hpp"
#include "synod/sim/simulate.hpp"
#include "synod/sim/simulate_upgrade.hpp"
