// SPDX-License-Identifier: BSL-1.0
// The main header of Raft: `raft::core`, its options and the contract it keeps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/raft/core.hpp"
#include "synod/raft/message_fields.hpp"

#include "synod/base/detail/restore_macros.inc"
