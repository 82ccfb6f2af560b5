// SPDX-License-Identifier: BSL-1.0
// The main header of the simulator: whole clusters under virtual time, with faults and oracles.
#pragma once

#include "synod/sim/last_lines.hpp"
#include "synod/sim/quiet_model.hpp"
#include "synod/sim/raft_model.hpp"
#include "synod/sim/replica_model.hpp"
#include "synod/sim/shrink.hpp"
#include "synod/sim/simulate.hpp"
#include "synod/sim/simulation.hpp"
#include "synod/sim/summary.hpp"
