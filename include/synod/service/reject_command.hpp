// SPDX-License-Identifier: BSL-1.0
// The way out of a command that stops every node (docs/data-safety.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/rejected_commands.hpp"

namespace synod::inline SYNOD_ABI {

/// Stores, on a stopped node, a request to skip a committed command, as `synod-log reject` does. It
/// takes effect once every member has failed at the command, or is among the `lost` nodes and does
/// not respond. A member that executes the command cancels it. `id` is from the message with which
/// a node stopped. Do this on every node.
///
/// Errors: `bad_input`, that is no ID; `bad_option`, the command is known to have been executed;
/// `empty`; and those of the log.
inline error reject_command(any_log& log, std::string_view id,
                            std::vector<std::uint64_t> const& lost = {}) {
  constexpr error no_log{errc::empty, "reject: the log is empty, or not open; check the directory"};
  if (!log) return no_log;
  auto const held = log.wide().recover();
  if (!held) return held.error();
  if (held->configurations.empty()) return no_log;
  auto const snapshot = log.wide().snapshot();
  log_index const applied = std::max(held->commit, snapshot ? snapshot->at.index : log_index{});
  std::string note = log.note(detail::rejecting_note).value_or("");
  error const wrong =
      detail::request_rejection(note, log.note(detail::rejected_note).value_or(""), id, lost, false,
                                [&](std::uint32_t) { return applied; });
  if (wrong.code != errc::ok) return wrong;
  log.put_note(detail::rejecting_note, note);
  return log.sync();
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
