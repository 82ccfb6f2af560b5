// SPDX-License-Identifier: BSL-1.0
// When a later version of a typed machine comes into force.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/time.hpp"
#include "synod/machine/agreed_version.hpp"
#include "synod/machine/session_nodes.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Tells the log what the program of one node knows of its machine (machine/agreed_version.hpp).
///
/// An announcement raises the version if all the nodes that it names know more. Only a leader knows
/// who the nodes are at the end of the log. So every other announcement also names node 0, of which
/// nothing is ever heard.
class version_announcer {
 public:
  /// What has not had its effect is said again after `retry`.
  version_announcer(node_id self, duration retry) noexcept : self_(self), retry_(retry) {}

  /// Before every `calls.send`. Adds the node's announcement to `calls`: at first, and again where
  /// one that did not name this node has taken it out. Gives the framed entry that raises the
  /// version, to be proposed at this node alone; mostly empty. `typed` is the node's
  /// `typed_machine`; `listed` are nodes that are to be members. Linear in the machine's calls;
  /// allocates only at first, and while the program knows more than is in force.
  std::vector<std::byte> due(auto const& core, auto const& typed, auto const& listed,
                             outstanding_calls& calls, instant now) {
    auto const announce = [&] {
      std::vector<node_id> nodes = runtime::readers_of_log(self_, core, listed);
      if (SYNOD_MUTANT(any_node_raises_version, true, false)) nodes.emplace_back();
      auto const bytes = typed.announcement(self_, std::move(nodes));
      calls.add_first(machine::session_direct{bytes});
      announces_next_ = now + retry_;
    };
    if (known_.empty()) {
      known_ = typed.known_versions();
      announce();
    }
    if (!calls.is_settled()) return {};
    is_announced_ = true;
    auto const of_all_parts = [&](auto const& holds) {
      for (std::size_t n = 0; n < known_.size(); ++n) {
        if (!holds(typed.agreed(n), known_[n])) return false;
      }
      return true;
    };
    auto const is_in_force = [](agreed_version const& agreed, machine_version const& known) {
      return agreed.in_force.covers(known);
    };
    auto const is_heard = [&](agreed_version const& agreed, machine_version const& known) {
      return std::any_of(agreed.heard.begin(), agreed.heard.end(), [&](node_version const& each) {
        return each.node == self_ && each.known.covers(known);
      });
    };
    if (of_all_parts(is_in_force)) return {};
    if (now >= announces_next_ && SYNOD_MUTANT(announces_once, !of_all_parts(is_heard), false))
      announce();
    if (now < raises_next_ || !core.leadership().leads) return {};

    std::vector<node_id> nodes = runtime::readers_of_log(self_, core, listed);
    auto const would_stay = [&](agreed_version const& agreed, machine_version const& known) {
      agreed_version then = agreed;
      then.hear({{self_, known}, nodes}, typed.agreed().heard.empty());
      return agreed.in_force.covers(then.in_force);
    };
    if (of_all_parts(would_stay)) return {};
    raises_next_ = now + retry_;
    auto const bytes = typed.announcement(self_, std::move(nodes));
    return machine::framed_command(machine::session_direct{bytes});
  }

  /// Whether the first announcement is committed. Until then the others may take this node for the
  /// program that it ran before.
  bool is_announced() const noexcept { return is_announced_; }

 private:
  node_id self_;
  duration retry_;
  std::vector<machine_version> known_;  // of the machine, and of each part
  instant announces_next_;
  instant raises_next_;
  bool is_announced_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
