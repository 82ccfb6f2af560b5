// SPDX-License-Identifier: BSL-1.0
// The error response for a call that is not `done`.
#pragma once

#include "apps/server/database.hpp"
#include "synod/base/reply.hpp"

namespace synod_server {

inline char const* error_of(synod::call_status status, translation const& asked) noexcept {
  using synod::call_status;
  bool const is_read_in_log = asked.only_reads && asked.how != synod::delivery::question;
  switch (status) {
    case call_status::not_running: return "TRYAGAIN this node is shutting down: not executed";
    case call_status::too_large:
      return "ERR the command exceeds the maximum log entry size: not executed";
    case call_status::overloaded: return "TRYAGAIN too many commands are pending: not executed";
    // "Now": an earlier attempt of a SYNOD SESSION CALL may have been executed.
    case call_status::over_quota:
      return "OOM not executed now: the database has reached --quota-mib; delete keys or raise it, "
             "and --memory-mib if that is set";
    case call_status::disk_full:
      return "OOM not executed now: a node's disk is nearly full (--disk-reserve-mib); delete keys "
             "or add space";
    case call_status::log_full:
      return "OOM not executed now: a node's log is full because its snapshots fail or are too "
             "slow (--memory-mib)";
    case call_status::diverged:
      return "CORRUPT not executed now: the replicas' states have diverged; start the absent "
             "nodes, or "
             "recover from the state that you trust (docs/data-safety.md)";
    case call_status::out_of_order:
      return "TRYAGAIN not executed: the order of this connection's commands could not be "
             "preserved";
    case call_status::response_too_large:
      if (is_read_in_log) return "TRYAGAIN the reply was lost in a leader change";
      return "TOOLARGE executed, but the reply is too long to send or to keep for a retry";
    case call_status::unknown:
      if (!asked.only_reads) return "UNKNOWN outcome: the command may or may not be executed";
      [[fallthrough]];
    default: return "TRYAGAIN no leader responded in time: not executed";
  }
}

}  // namespace synod_server
