// SPDX-License-Identifier: BSL-1.0
// When a later version of a typed machine comes into force.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Tells the log what the program of one node knows of its machine
/// (machine/detail/agreed_version.hpp).
///
/// An announcement raises the version if all the nodes that it names know more. Only a leader knows
/// who the nodes are at the end of the log. So every other announcement also names node 0, of which
/// nothing is ever heard.
class version_announcer {
 public:
  /// What has not had its effect is said again after `retry`.
  version_announcer(node_id self, duration retry, bool holds_upgrades = false) noexcept
      : self_(self), retry_(retry), holds_upgrades_(holds_upgrades) {}

  /// Before every `calls.send`. Adds the node's announcement to `calls`: at first, and again where
  /// one that did not name this node has taken it out. Gives the framed entry that raises the
  /// version, to be proposed at this node alone; mostly empty. `typed` is the node's
  /// `typed_machine`; `listed` are nodes that are to be members. While the program knows more than
  /// is in force, it compares the versions after each announcement, and ten times in each `retry`.
  std::vector<std::byte> due(auto const& core, auto const& typed, auto const& listed,
                             outstanding_calls& calls, instant now, bool may_raise = true) {
    auto const announce = [&] {
      std::vector<node_id> nodes = runtime::readers_of_log(self_, core, listed);
      nodes.emplace_back();
      auto const bytes = detail::announcement_of(self_, std::move(nodes), known_);
      calls.add_first(machine::session_direct{bytes});
      announces_next_ = now + retry_;
    };
    if (known_.empty()) {
      known_ = typed.known_versions();
      if (holds_upgrades_) known_.front().hold();
      announce();
    }
    if (is_in_force_ || !calls.is_settled()) return {};
    is_announced_ = true;
    std::uint64_t const outline = outline_of(typed, core.leadership().leads);
    if (std::exchange(outline_, outline) == outline && now < checks_next_) return {};
    checks_next_ = now + duration{retry_.ns / 10};
    bool const is_finalized = std::exchange(is_finalized_, false);
    is_in_force_ = true;
    bool is_heard = true;
    for (std::size_t n = 0; n < known_.size(); ++n) {
      is_in_force_ = is_in_force_ && typed.agreed(n).in_force.records(known_[n]);
      is_heard =
          is_heard && std::ranges::any_of(typed.agreed(n).heard, [&](node_version const& of) {
            return of.node == self_ && of.known.records(known_[n]);
          });
    }
    if (is_in_force_) return {};
    if (now >= announces_next_ && !is_heard) announce();
    if (now < raises_next_ || !core.leadership().leads || !may_raise) return {};

    std::vector<node_id> nodes = runtime::readers_of_log(self_, core, listed);
    if (!is_worth_raising(typed, nodes, is_finalized)) return {};
    raises_next_ = now + retry_;
    auto const bytes = detail::announcement_of(self_, std::move(nodes), known_);
    return machine::framed_command(machine::session_direct{bytes});
  }
  /// The next `due` ignores that nodes hold upgrades.
  void finalize() noexcept {
    is_finalized_ = true;
    checks_next_ = {};
  }

  /// Whether the first announcement is committed. Until then the others may take this node for the
  /// program that it ran before.
  bool is_announced() const noexcept { return is_announced_; }

 private:
  /// Changes when a node announces a program with more or fewer types, or another `version`.
  std::uint64_t outline_of(auto const& typed, bool leads) const noexcept {
    std::uint64_t outline = leads ? 1 : 0;
    for (std::size_t n = 0; n < known_.size(); ++n) {
      for (node_version const& each : typed.agreed(n).heard)
        outline = 31 * outline + encoded_size(each.known) + each.known.rules;
    }
    return outline;
  }
  /// New names alone keep no program out, so they are never held. Neither is the first schema,
  /// which commands wait for.
  bool is_worth_raising(auto const& typed, std::vector<node_id> const& nodes,
                        bool is_finalized) const {
    bool has_news = false;
    bool ends_rollback = false;
    bool is_held = false;
    for (std::size_t n = 0; n < known_.size(); ++n) {
      agreed_version const& before = typed.agreed(n);
      agreed_version then = before;
      then.hear({{self_, known_[n]}, nodes}, typed.agreed().heard.empty());
      has_news = has_news || !before.in_force.records(then.in_force);
      ends_rollback = ends_rollback || !before.in_force.covers(then.in_force);
      for (node_version const& each : then.heard) is_held = is_held || each.known.is_held();
    }
    is_held = is_held && !is_finalized && detail::schema_of(typed.agreed().in_force);
    return ends_rollback ? !is_held : has_news;
  }

  node_id self_;
  duration retry_;
  std::vector<machine_version> known_;  // of the machine, and of each part
  instant announces_next_;
  instant raises_next_;
  instant checks_next_;
  std::uint64_t outline_ = 0;
  bool holds_upgrades_;
  bool is_announced_ = false;
  bool is_in_force_ = false;  // what is in force never falls
  bool is_finalized_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
