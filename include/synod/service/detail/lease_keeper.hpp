// SPDX-License-Identifier: BSL-1.0
// Renews one lease, and decides by the local clock when it may be lost.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What a backend adds to a lease that it has granted.
struct lease_terms {
  std::optional<duration> ttl{};       ///< if the server allows less than was requested
  std::optional<cancellation> lost{};  ///< to be signalled if the lease ends between renewals
};

/// Where leases are kept.
class lease_backend {
 public:
  virtual ~lease_backend() = default;
  virtual scheduler& clock() const = 0;
  virtual void grant(duration ttl, call_options const&, completion<lease_id>) const = 0;
  virtual void renew(lease_id, call_options const&, completion<void>) const = 0;
  virtual void revoke(lease_id, call_options const&, completion<void>) const = 0;
  /// Called once, from within the completion of a successful `grant`.
  virtual lease_terms terms_of(lease_id) const { return {}; }
  /// From any thread: whether the last attempt to reach the server has failed.
  virtual bool is_cut_off() const { return false; }
  /// Each shard of a sharded service numbers its leases separately.
  virtual std::uint64_t shard() const { return 0; }
};

/// A lease counts as held for 90% of its TTL after the last successful renewal was *sent*. The rest
/// is the margin for clock drift and for the granularity of replicated time. Loss is final.
class lease_keeper : public std::enable_shared_from_this<lease_keeper> {
 public:
  lease_keeper(std::shared_ptr<lease_backend const> source, lease_id granted, duration period)
      : backend(std::move(source)), id(granted), ttl(period) {}

  /// `sent`: when the grant was requested.
  SYNOD_LAZY void start(instant sent, std::optional<cancellation> const& ended = {});
  SYNOD_LAZY duration remaining() const;
  /// Stops renewing and signals `lost`. Returns false if that had already happened, in which case
  /// the client may no longer exist.
  SYNOD_LAZY bool end();
  /// Ends the lease and revokes it in the background.
  SYNOD_LAZY void abandon();
  /// Ends the lease. A clean stop of the client waits for the outcome.
  SYNOD_LAZY void revoke(call_options const& options, completion<void> const& then);

  /// Whether `id` means this lease to `other`. Elsewhere it may be the ID of another client's
  /// lease.
  bool belongs_to(lease_backend const& other) const {
    return client_ == &other.clock() && shard_ == other.shard();
  }

  /// The server has accepted this lock request as a waiter, so the configuration is right.
  void note_queued(std::uint64_t request) {
    std::lock_guard const lock(mutex_);
    queued_.insert(request);
  }
  /// Also forgets it.
  bool was_queued(std::uint64_t request) {
    std::lock_guard const lock(mutex_);
    return queued_.erase(request) != 0;
  }

  std::shared_ptr<lease_backend const> const backend;
  lease_id const id;
  duration const ttl;
  cancellation const lost{};
  std::atomic<std::uint64_t> requests{0};
  /// Unset, a lease that may have expired is left to do so, in case the cluster still has it.
  std::atomic<bool> revokes_when_late{true};

 private:
  duration fraction(std::uint64_t n) const noexcept { return {ttl.ns / n}; }
  SYNOD_LAZY instant safe_end(instant sent) const noexcept;

  SYNOD_LAZY void schedule(scheduler::timer& which, instant due, void (lease_keeper::*step)());
  SYNOD_LAZY void expire_if_due();
  SYNOD_LAZY void renew();
  SYNOD_LAZY void on_renewal(instant sent, call_status status);

  scheduler const* const client_ = &backend->clock();  // only compared: it may be destroyed
  std::uint64_t const shard_ = backend->shard();
  mutable std::recursive_mutex mutex_;  // a stopped scheduler calls back inline
  instant valid_until_;                 // written only in the client's thread
  scheduler::timer renewal_;
  scheduler::timer expiry_;
  bool has_ended_ = false;
  std::set<std::uint64_t> queued_;
  subscription on_stopping_;
  subscription on_ended_;
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/service/detail/lease_keeper.ipp"
#endif
