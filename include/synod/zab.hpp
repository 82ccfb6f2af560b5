// SPDX-License-Identifier: BSL-1.0
// The main header of Zab: `zab::core`, its options and the contract it keeps.
#pragma once

#include "synod/consensus/log_protocol.hpp"
#include "synod/raft/message_fields.hpp"
#include "synod/zab/core.hpp"
#include "synod/zab/with.hpp"
