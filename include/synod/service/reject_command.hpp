// SPDX-License-Identifier: BSL-1.0
// The way out of a command that stops every node (docs/poison-commands.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/error.hpp"
#include "synod/service/any_log.hpp"
#include "synod/service/detail/rejected_commands.hpp"

namespace synod::inline SYNOD_ABI {

/// Makes a stopped node reject a committed command instead of executing it, as `synod-log reject`
/// does. `id` is from the message with which a node stopped. Do this on every node.
///
/// Errors: `bad_input`, that is no ID; `bad_option`, the node has applied that entry; `empty`; and
/// those of the log.
inline error reject_command(any_log& log, std::string_view id) {
  constexpr error no_log{errc::empty, "reject: the log is empty, or not open; check the directory"};
  if (!log) return no_log;
  auto const held = log.wide().recover();
  if (!held) return held.error();
  if (held->configurations.empty()) return no_log;
  auto const snapshot = log.wide().snapshot();
  log_index const applied = std::max(held->commit, snapshot ? snapshot->at.index : log_index{});
  std::string note = log.note(detail::rejected_note).value_or("");
  error const wrong =
      detail::add_rejection(note, id, false, [&](std::uint32_t) { return applied; });
  if (wrong.code != errc::ok) return wrong;
  log.put_note(detail::rejected_note, note);
  return log.sync();
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
