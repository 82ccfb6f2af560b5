// SPDX-License-Identifier: BSL-1.0
// The part of a replica that logs and renews a `read_lease`, and waits for earlier ones.
#pragma once

#include <algorithm>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/read_lease.hpp"
#include "synod/replica/detail/replicated_time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Invariant: a lease is held only while its duration is the last one in the log, and applied. A
/// commit that `may_commit` has held back is retried by `serve`.
template <class Replica, class Machine>
class leader_lease {
 public:
  /// For the rest of this term: the leader has no lease, and has inherited none. Commits then do
  /// not consult this part.
  bool is_off(Replica const& node) const noexcept {
    return off_in_ == node.core().leadership().ballot;
  }
  bool is_held(Replica const& node, instant now) const noexcept {
    return node.leads_ && node.settings_.read_lease != duration{} &&
           lease_.is_held(lease_clock(node, now));
  }
  /// Also without a lease of its own, since a predecessor may have had one.
  bool may_commit(Replica const& node, instant now) noexcept {
    return lease_.may_commit(
        node.core().leadership().ballot, now, [&]() -> std::optional<duration> {
          if (node.applied() < node.log().base().index) return std::nullopt;
          return last_logged_lease(node.log(), node.applied(), logged_lease(node));
        });
  }
  /// On the leader. Returns whether it stepped the core.
  bool serve(Replica& node, instant now) noexcept {
    if (!may_commit(node, now)) return false;
    if (lease_.is_waiting()) {
      lease_.end_wait();
      node.step(typename Replica::core_type::commit_allowed{}, {}, now);
      return true;
    }
    duration const own = node.settings_.read_lease;
    if (!lease_.is_due(now)) return false;
    lease_.pause_until({});
    if (!may_log_lease(node)) return false;
    if (own == duration{} && logged_lease(node) == own) {
      off_in_ = node.core().leadership().ballot;
      return false;
    }
    if (logged_lease(node) != own) {
      log_lease(node, own, now);
    } else {
      node.step(read_index{lease_.begin_round(own, lease_clock(node, now), now)}, {}, now);
    }
    return true;
  }
  /// Before a transfer, so that the successor need not wait.
  void revoke(Replica& node, instant now) noexcept {
    if (node.leads_ && may_log_lease(node) && logged_lease(node) != duration{})
      log_lease(node, {}, now);
  }
  void end_round(ticket round, bool is_confirmed) noexcept {
    lease_.end_round(round, is_confirmed);
  }
  void reset() noexcept {
    lease_.give_up();
    logged_at_ = {};
  }
  std::optional<instant> next_deadline(ballot term) const noexcept {
    return lease_.next_deadline(term);
  }

 private:
  duration logged_lease(Replica const& node) const noexcept {
    return Machine::history_access::of(node.machine()).read_lease;
  }
  instant lease_clock([[maybe_unused]] Replica const& node, instant now) const noexcept {
    if constexpr (requires { node.handler_->lease_clock(); }) return node.handler_->lease_clock();
    return now;
  }
  /// Whether earlier leases have ended, and `logged_lease` is the last one in the log.
  bool may_log_lease(Replica const& node) const noexcept {
    return node.applied() >= std::max(node.core().observe().term_start, logged_at_) &&
           node.core().observe().successor == node_id{} &&
           Machine::history_access::allows_read_lease(node.machine());
  }
  void log_lease(Replica& node, duration span, instant now) noexcept {
    lease_.give_up();
    auto const entry = framed_lease(span);
    if (node.writes_.propose_own(node, entry, now)) {
      logged_at_ = node.writes_.batches().last();
    } else {
      lease_.pause_until(now + replicated_clock::retry_pause);
    }
  }

  read_lease lease_;
  ballot off_in_;
  log_index logged_at_;  // this leader's last lease entry
};

}  // namespace synod::inline SYNOD_ABI::detail
