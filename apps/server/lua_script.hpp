// SPDX-License-Identifier: BSL-1.0
// Runs Redis scripts.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "apps/server/arguments.hpp"
#include "apps/server/resp_reply.hpp"
#include "apps/server/step_budget.hpp"

namespace synod_server::lua {

struct script {
  std::string_view source;
  std::string_view sha;
  step_budget& budget;
  reply_writer& reply;
  std::size_t memory_bytes;
  std::size_t max_response_bytes;
  argument_list keys = {};
  argument_list values = {};
  std::uint64_t seed = 0;  ///< of math.random
  bool read_only = false;
  /// Serves `redis.call`. If empty, the script is only compiled, and only an error is written.
  std::function<void(argument_list, bool read_only, reply_writer&)> execute = {};
};

/// Creates the interpreter now, so that no log entry can fail to. Throws `std::bad_alloc`.
void initialize();
/// Returns whether the script compiled. If the budget has an error, the response is incomplete.
bool run(script const& what);
std::string sha1_hex(std::string_view text);

}  // namespace synod_server::lua
