// SPDX-License-Identifier: BSL-1.0
// The commands that batches and scripts can execute.
#pragma once

#include "apps/server/commands.hpp"
#include "apps/server/keyspace.hpp"

namespace synod_server {

/// A command with valid arity for which `runs_in_machine` holds.
struct key_command {
  command_info const& info;
  argument_list words;
  keyspace& keys;
  reply_writer& reply;
  std::size_t max_response_bytes = SIZE_MAX;
};

void run_key_command(key_command const& call);
void run_incrbyfloat(key_command const& call);
void run_lcs(key_command const& call);

}  // namespace synod_server
