// SPDX-License-Identifier: BSL-1.0
// Advanced settings of a service.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/node_reports.hpp"

namespace synod::inline SYNOD_ABI {

/// What a program may choose beside `service_options`.
struct service_tuning {
  /// Bytes that stand around a call in a message at most: its session, and the time.
  static constexpr std::size_t overhead = runtime::outstanding_calls::proposal_overhead + 64;

  /// For a new cluster; afterwards the log has them, and `set_limit` changes them.
  machine::session_limits limits = {.max_sessions = machine::detail::largest_max_sessions,
                                    .max_outstanding = machine::session_client::max_window,
                                    .max_reply_bytes = std::uint32_t{1} << 20};
  runtime::session_use sessions = {};
  std::size_t max_call_bytes = runtime::call_limits{}.max_call_bytes;  ///< the same on all nodes
  std::size_t max_waiting_bytes = runtime::call_limits{}.max_waiting_bytes;
  any_duration heartbeat = {};               ///< of a leader; 0: a tenth of the election time-out
  any_duration answer_timeout = seconds(2);  ///< as of `replica_options`
  std::uint64_t keep_entries = 10'000;       ///< as of `replica_options`
  std::string about = {};                    ///< for `service_node::about` of the others
  runtime::reporter reports = {};            ///< instead of `events`, which knows no levels
  std::function<std::string()> more_metrics = {};  ///< lines at the end of `/metrics`
  std::uint64_t catch_up_bytes = 0;                ///< as of `replica_options`
  bool broadcasts_commits = false;                 ///< as of `replica_options`
  /// Recorded in backups, which `restore_backup` accepts only for the same program.
  std::string program = "service";
  /// For a machine whose results depend on the CPU or the C library: nodes that name different
  /// platforms reject each other. At most 24 characters. Empty: any.
  std::string platform = {};
  /// For synod's own programs. It outlives the service.
  runtime::access_requirement* synod_access = nullptr;
};

}  // namespace synod::inline SYNOD_ABI
