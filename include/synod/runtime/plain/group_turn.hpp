// SPDX-License-Identifier: BSL-1.0
// What a node proposes in each turn. Real nodes and the upgrade simulation both run this code.
//
// A `member` is a `cluster_member` or has the same interface: `->` to its replica, `is_running`,
// `nodes`, `propose_here`, `propose`, `query` and `complete_writes`.
#pragma once

#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/time.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/plain/protocol_agreement.hpp"
#include "synod/runtime/plain/version_announcer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Proposes a higher protocol version if one is due, and returns whether it did. Not part of
/// `group_turn`, because a `replica_host` needs it and has no calls.
bool raise_protocol(protocol_agreement& agreement, auto& member, auto const& sessions,
                    auto const& protocol_of, instant now) {
  auto const entry = agreement.due(member->core(), sessions, member.nodes(), protocol_of, now);
  member.propose_here(entry);
  return !entry.empty();
}

/// Sends a node's version announcement and its calls. `sessions` is the replica's state machine.
class group_turn {
 public:
  /// An announcement that had no effect is repeated after `retry`.
  group_turn(node_id self, duration retry) noexcept : announcer_(self, retry) {}

  void run(auto& member, auto const& sessions, outstanding_calls& calls, instant now) {
    auto const leader = member->core().leadership().leader;
    if (std::exchange(leader_, leader) != leader && leader) calls.resume();
    do {
      announce(member, sessions, calls, now);
      calls.send(member, now);
    } while (member.complete_writes());
  }
  /// Precedes all calls, so that the log records a typed machine's version from its start.
  void announce(auto& member, auto const& sessions, outstanding_calls& calls,
                [[maybe_unused]] instant now) {
    if constexpr (requires { sessions.inner().has_agreed(); }) {
      if (!synod::detail::features_of(sessions.inner()).is_typed || !member.is_running()) return;
      member.propose_here(
          announcer_.due(member->core(), sessions.inner(), member.nodes(), calls, now));
    }
  }
  bool is_announced() const noexcept { return announcer_.is_announced(); }

 private:
  version_announcer announcer_;
  std::optional<node_id> leader_;  // in the previous turn
};

}  // namespace synod::inline SYNOD_ABI::runtime
