// SPDX-License-Identifier: BSL-1.0
// The checks and first writes of a plain node, before it takes part. All throw `service_error`.
#pragma once

#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/cluster_history.hpp"
#include "synod/runtime/node/memory_plan.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/plain/join_barrier.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/runtime/plain/stored_plan.hpp"

namespace synod::inline SYNOD_ABI::runtime {

[[noreturn]] inline void refuse_log(node_settings const& settings, std::string const& why) {
  refuse(settings.log_option(), why, failure_kind::data);
}

/// Whether this node joins, and has not reached the entry that names it.
inline bool is_still_joining(node_settings const& settings, any_log const& log) {
  auto const last = log.wide().configuration_before({max_index});
  bool const has_joined = log.note(detail::members_note) || log.note(joined_at_note);
  return settings.joins && last && (last->who.find(settings.self) == nullptr || has_joined);
}

/// The options must name the nodes of a log that has never changed them.
inline void check_listed_nodes(node_settings const& settings, any_log const& log) {
  std::string const held = members_in(log);
  if (tells_nodes(log) || held == adapters::list_of(settings.nodes)) return;
  if (is_still_joining(settings, log)) return;
  refuse("peers", "they name nodes " + adapters::list_of(settings.nodes) +
                      "; this node's log has nodes " + held +
                      (is_unused(log) ? ". It has no entries yet: remove its directory"
                                      : ". To change them, call `change_nodes` while it runs"));
}

/// Bootstraps an empty log, or checks an existing one. `directory` is for messages.
inline cluster_history prepare_log(node_settings const& settings, char const* protocol,
                                   plain_group& group, node_driver& driver,
                                   std::string const& directory) {
  any_log& log = group.log();
  auto const inform = [&](std::string const& what) { settings.reports(report_level::info, what); };
  if (detail::has_note(log, detail::pending_plan_note)) {
    if (auto const why = execute_stored_plan(log, settings.own_location(), driver.random_bits()))
      refuse_log(settings, *why);
    inform("executed the recovery plan: this node is now a cluster of one");
  }
  if (settings.bootstrap == bootstrap_policy::never && !settings.joins && members_in(log).empty()) {
    refuse_log(settings, group.in_words({errc::bad_option,
                                         "the log is empty, and `bootstrap` is never. Check the "
                                         "volume; replace a node that lost its disk by one with a "
                                         "new ID"}));
  }
  auto const is_new = found_if_empty(log, settings.nodes, settings.joins, protocol);
  if (!is_new) refuse_log(settings, group.in_words(is_new.error()));
  auto history = open_history(log, settings.self, settings.joins);
  error const wrong = history ? group.open_state_check() : history.error();
  if (wrong.code != errc::ok) refuse_log(settings, group.in_words(wrong));
  if (!settings.has_disk()) {
    inform("no data directory: all state is lost when this node exits");
  } else if (*is_new) {
    inform("created a new, empty log" + (directory.empty() ? "" : " in " + directory));
  } else if (members_in(log).empty()) {
    inform("requesting to join the cluster");
  }
  check_listed_nodes(settings, log);
  return std::move(history).value();
}

/// The quota and the stored snapshot must fit `memory_bytes`. Returns the text of the `size_note`.
inline std::string check_memory(node_settings const& settings, any_log const& log,
                                bool is_on_disk) {
  memory_plan plan{is_on_disk ? 0 : settings.memory_bytes};
  std::uint64_t quota = settings.quota_bytes;
  plan.fit("`quota_bytes`", quota, false, memory_plan::state);
  auto const held = log.snapshot();
  if (held) plan.fit_stored(held->bytes, log.note(memory_plan::size_note).value_or(""));
  if (auto const failed = plan.failure()) throw service_error{*failed};
  if (held && held->bytes >> 20 != 0) {
    settings.reports(report_level::info,
                     "loading a snapshot of " + std::to_string(held->bytes >> 20) + " MiB");
  }
  return plan.size_text();
}

}  // namespace synod::inline SYNOD_ABI::runtime
