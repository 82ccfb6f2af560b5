// SPDX-License-Identifier: BSL-1.0
// The options of a plain node, checked and converted once.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/plain/history_claim.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/peer_hello.hpp"
#include "synod/wire/detail/peer_options.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The options have the limits that follow from `memory_bytes`, and `joins` covers `replaces`.
struct node_settings : service_options {
  service_tuning tuning;
  node_id self;
  node_list nodes;  ///< of `peers`; `self` is among them
  adapters::peer_address listen;
  std::optional<adapters::peer_address> client_address;
  duration heartbeat;
  replica_options replica;  ///< without `max_response_bytes`, which depends on the machine
  reporter reports;         ///< never empty

  bool has_disk() const { return adapters::detail::is_directory(data) || open_log; }
  adapters::peer_location const& own_location() const noexcept { return *find_node(nodes, self); }
  /// The options to name in an error.
  char const* listen_option() const noexcept {
    return peer_listen.empty() ? "peers" : "peer_listen";
  }
  char const* log_option() const noexcept { return open_log ? "open_log" : "data"; }
};

/// Throws `service_error`.
inline void check_tuning(service_options const& options, service_tuning const& tuning) {
  constexpr std::uint32_t widest = machine::session_client::max_window;
  std::uint32_t const window = std::min(tuning.limits.max_outstanding, widest);
  if (tuning.sessions.window == 0 || tuning.sessions.window > window)
    refuse("sessions", "the window must be between 1 and 64, and at most `max_outstanding`");
  if (tuning.platform.size() > max_platform_bytes)
    refuse("platform", "has more than 24 characters");
  if (tuning.sessions.pool_size == 0) refuse("sessions", "`pool_size` is zero");
  if (tuning.limits.max_timeout < call_session_timeout)
    refuse("limits", "`max_timeout` is less than a minute");
  if (tuning.max_call_bytes > adapters::peer_options{}.max_frame_bytes / 2)
    refuse("max_call_bytes", "is more than 2 MiB");
  if (!options.clients.empty() &&
      (window < widest || tuning.max_call_bytes < call_limits{}.max_call_bytes)) {
    refuse("clients", "they need a `max_outstanding` of 64, and `max_call_bytes` of 1 MiB");
  }
}

inline replica_options replica_options_of(node_settings const& node) {
  service_tuning const& tuning = node.tuning;
  memory_plan const plan{node.memory_bytes};
  replica_options chosen;
  chosen.max_batch_bytes =
      std::max(tuning.max_call_bytes, outstanding_calls::batch_bytes) + service_tuning::overhead;
  chosen.answer_timeout = tuning.answer_timeout;
  chosen.read_lease = node.read_lease;
  chosen.reports_indexes = true;
  chosen.keep_entries = tuning.keep_entries;
  chosen.catch_up_bytes = tuning.catch_up_bytes;
  if (node.memory_bytes != 0 && tuning.catch_up_bytes == 0)
    chosen.catch_up_bytes = plan.limit(memory_plan::logs);
  chosen.broadcasts_commits = tuning.broadcasts_commits;
  chosen.max_waiting_bytes = plan.lowered(chosen.max_waiting_bytes, memory_plan::waiting_calls);
  chosen.max_keyed_bytes = node.max_keyed_bytes;
  chosen.snapshot_entries = node.snapshot_entries;
  chosen.batching = node.has_disk();  // memory needs no time
  chosen.max_apply_entries = std::min<std::uint64_t>(chosen.max_apply_entries, 512);
  chosen.logs_initial_state = true;
  chosen.follower_reads = true;
  return chosen;
}

/// Throws `service_error`.
inline node_settings settings_of(service_options const& options, service_tuning const& tuning) {
  node_settings made;
  static_cast<service_options&>(made) = fitted_to_memory(options);
  made.nodes = check(made);
  made.joins = joins(options);
  made.tuning = tuning;
  if (tuning.about.size() > adapters::max_peer_text) made.tuning.about.clear();
  made.self = {options.id};
  made.listen = options.peer_listen.empty() ? made.own_location().at
                                            : read_address("peer_listen", options.peer_listen);
  if (!options.clients.empty()) made.client_address = read_address("clients", options.clients);
  made.heartbeat = tuning.heartbeat;
  if (made.heartbeat == duration{}) made.heartbeat = {options.election_timeout.ns / 10};
  made.replica = replica_options_of(made);
  made.reports = [events = options.events](report_level, std::string_view line) {
    if (events) events(line);
  };
  return made;
}

}  // namespace synod::inline SYNOD_ABI::runtime
