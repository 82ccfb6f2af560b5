// SPDX-License-Identifier: BSL-1.0
// The main header of the simulator: whole clusters under virtual time, with faults and oracles.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/sim/detail/counter_workload.hpp"
#include "synod/sim/detail/last_lines.hpp"
#include "synod/sim/detail/quiet_model.hpp"
#include "synod/sim/detail/replica_model.hpp"
#include "synod/sim/detail/shrink.hpp"
#include "synod/sim/detail/simulate.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/sim/detail/summary.hpp"
#include "synod/sim/raft_model.hpp"

#include "synod/base/detail/restore_macros.inc"
