// SPDX-License-Identifier: BSL-1.0
// Who may use and administer a server that has a client protocol of its own.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "apps/daemon/log.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/access_rules.hpp"

namespace synod_daemon {

struct client_access {
  bool authenticates = false;  ///< otherwise every client administers
  std::vector<std::string> administrators{};
  synod::runtime::access_requirement const* requirement = nullptr;

  bool blocks_clients() const noexcept {
    return requirement != nullptr && requirement->blocks_clients();
  }
  /// Writes the audit line. Returns why the action must not proceed; otherwise nothing.
  std::string authorize(event_log& out, synod::runtime::client_identity const& who,
                        std::string const& action) const {
    bool const is_allowed =
        !authenticates || std::ranges::any_of(administrators, [&](std::string const& name) {
          return name == "*" || std::ranges::count(who.names, name) != 0;
        });
    if (out.audit(who, is_allowed, action)) return {};
    return is_allowed ? "the audit line cannot be written, because the node's log is not being read"
                      : "only an administrator may do this; see --administrator";
  }
};

}  // namespace synod_daemon
