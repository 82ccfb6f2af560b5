// SPDX-License-Identifier: BSL-1.0
// The main header of Zab: `zab::core`, its options and the contract it keeps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/raft/message_fields.hpp"
#include "synod/zab/core.hpp"
#include "synod/zab/with.hpp"

#include "synod/base/detail/restore_macros.inc"
