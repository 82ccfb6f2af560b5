// SPDX-License-Identifier: BSL-1.0
// The main header of elections: a group of nodes has a leader, without a log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// First, so that its errors list few headers.
#include "synod/replica/detail/sink_hooks.hpp"

#include "synod/election/ballot_leader.hpp"
#include "synod/election/node.hpp"
#include "synod/store/detail/memory_record.hpp"

#include "synod/base/detail/restore_macros.inc"
