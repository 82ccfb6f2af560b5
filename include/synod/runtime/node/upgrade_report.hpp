// SPDX-License-Identifier: BSL-1.0
// Tells operators which version of the state machine each node has, and which one is in force.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/service/detail/metrics_writer.hpp"
#include "synod/service/detail/upgrade_status.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `members` is the number of nodes that must report.
inline upgrade_status upgrade_of(std::uint32_t in_force, std::vector<node_program> nodes,
                                 std::size_t members) {
  std::sort(nodes.begin(), nodes.end(), [](auto const& a, auto const& b) { return a.id < b.id; });
  std::size_t newer = 0;
  bool has_hold = false;
  for (node_program const& each : nodes) {
    newer += each.is_newer ? 1 : 0;
    has_hold = has_hold || each.holds_upgrades;
  }
  bool const is_held = newer >= members && has_hold;
  return {in_force,
          newer == 0 ? upgrade_phase::none
          : is_held  ? upgrade_phase::held
                     : upgrade_phase::rolling,
          std::move(nodes)};
}

/// By the announcements that `typed`, a `typed_machine`, has heard from `members`.
upgrade_status logged_upgrade(auto const& typed, std::vector<node_id> const& members) {
  std::uint32_t in_force = 0;
  std::size_t lists = 0;
  for (; !typed.agreed(lists).heard.empty(); ++lists)
    in_force += typed.agreed(lists).in_force.rules;
  std::vector<node_program> nodes;
  for (node_id const id : members) {
    node_program found{id.value};
    bool is_heard = false;
    for (std::size_t n = 0; n < lists; ++n) {
      for (node_version const& each : typed.agreed(n).heard) {
        if (each.node != id) continue;
        is_heard = true;
        found.version += each.known.rules;
        found.is_newer = found.is_newer || !typed.agreed(n).in_force.covers(each.known);
        found.holds_upgrades = found.holds_upgrades || each.known.is_held();
      }
    }
    // A member announces its program again only if that is newer.
    if (!is_heard) found.version = in_force;
    if (lists != 0) nodes.push_back(found);
  }
  return upgrade_of(in_force, std::move(nodes), members.size());
}

inline void write_upgrade(detail::metrics_writer& out, upgrade_status const& now,
                          std::uint64_t self) {
  auto const own = std::ranges::find(now.nodes, self, &node_program::id);
  if (own == now.nodes.end()) return;
  out.add("machine_version", "The `version` of this node's state machine.", own->version);
  out.add("machine_version_in_force", "The `version` of the state machine that is in force.",
          now.version);
  out.add("machine_upgrade",
          "Phase: 0, no upgrade; 1, some nodes run a newer program; 2, all do, and it is held.",
          static_cast<std::uint64_t>(now.phase));
}

/// One line for each step of an upgrade.
class upgrade_log {
 public:
  /// Empty if there is no news.
  std::string note(upgrade_status now) {
    if (now.nodes.empty() || now == last_) return {};
    std::optional<upgrade_status> const before = std::exchange(last_, now);
    std::string const in_force = "version " + std::to_string(now.version) + " is in force";
    if (now.phase == upgrade_phase::none) {
      if (!before || (before->phase == upgrade_phase::none && before->version == now.version))
        return {};
      return "upgrade ended: " + in_force +
             ", and no node has a newer program; a program that "
             "lacks anything in force cannot start";
    }
    std::string line = "upgrade: " + in_force;
    for (node_program const& each : now.nodes) {
      line += "; node " + std::to_string(each.id) + " has " + std::to_string(each.version) +
              (each.is_newer ? " (newer)" : "");
    }
    if (now.phase == upgrade_phase::held) line += "; held until `synodctl upgrade finalize`";
    return line;
  }

 private:
  std::optional<upgrade_status> last_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
