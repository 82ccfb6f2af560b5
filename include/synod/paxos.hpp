// SPDX-License-Identifier: BSL-1.0
// The main header of Multi-Paxos: `paxos::core`, its options and the contract it keeps. To agree on
// one value, once, include synod/paxos/single_decree.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/paxos/core.hpp"
#include "synod/paxos/with.hpp"
#include "synod/raft/message_fields.hpp"

#include "synod/base/detail/restore_macros.inc"
