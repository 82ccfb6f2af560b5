// SPDX-License-Identifier: BSL-1.0
// Executes a batch inside the state machine.
#pragma once

#include <string>

#include "apps/server/batch.hpp"
#include "apps/server/keyspace.hpp"

namespace synod_server {

/// Returns the response. As in Redis, a command that fails does not undo earlier ones. A batch
/// that hits a limit is rolled back entirely.
std::string run_batch(command_batch const& batch, synod::log_index index, keyspace& keys,
                      synod::machine::kv& scripts, std::size_t max_response_bytes);

}  // namespace synod_server
