// SPDX-License-Identifier: BSL-1.0
// Keeps leadership away from a replica that cannot apply new entries (docs/operations.md).
#pragma once

#include <initializer_list>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A lagging follower sits out one election. It may have the only log that can win, so it runs in
/// the next, and then hands over to a voter that is ready.
class leadership_yield {
 public:
  /// For a replica that is lagging.
  bool skips_election(instant now) const noexcept { return !campaigns_at_ || now < *campaigns_at_; }

  /// After each turn in which the replica was lagging.
  template <class Replica>
  void turn(Replica& node, duration election_timeout, instant now) noexcept {
    leadership const known = node.core().leadership();
    if (known.leader) {
      campaigns_at_.reset();
    } else if (!campaigns_at_) {
      campaigns_at_ = now + (is_failing_over(node.core()) ? duration{election_timeout.ns / 16}
                                                          : election_timeout);
    }
    if (!known.leads) return transfers_at_.reset();
    // Most backlogs are applied sooner than another node could take over.
    bool const is_loading = node.applied() < node.log().base().index;
    if (!transfers_at_) transfers_at_ = is_loading ? now : now + election_timeout;
    if (now >= *transfers_at_ && hand_over(node, now))
      transfers_at_ = now + duration{2 * election_timeout.ns};
  }

 private:
  /// After a lost connection, a voter that is ready campaigns at once.
  static bool is_failing_over(auto const& core) noexcept {
    return core.observe().quick_elections != 0;
  }
  template <class Replica>
  static bool hand_over(Replica& node, instant now) noexcept {
    // A voter that is being replaced comes last.
    for (bool const may_retire : {false, true}) {
      for (group_member const& one : node.core().members().who.members) {
        if (!one.incoming || (one.retiring && !may_retire) ||
            one.node == node.core().leadership().leader || !node.core().keeps_up(one.node, now))
          continue;
        node.transfer_leadership(one.node, now);
        return true;
      }
    }
    return false;
  }

  std::optional<instant> campaigns_at_;
  std::optional<instant> transfers_at_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
