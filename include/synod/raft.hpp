// SPDX-License-Identifier: BSL-1.0
// The main header of Raft: `raft::core`, its options and the contract it keeps.
#pragma once

#include "synod/raft/core.hpp"
#include "synod/raft/message_fields.hpp"
