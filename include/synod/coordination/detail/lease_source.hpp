// SPDX-License-Identifier: BSL-1.0
// The lease under which a handle makes its claims.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// The base of backends whose claims end with a lease.
class leasing_backend {
 public:
  explicit leasing_backend(std::shared_ptr<lease_backend const> table,
                           std::optional<duration> default_timeout = {})
      : leases(std::move(table)), timeout(default_timeout) {}
  virtual ~leasing_backend() = default;

  scheduler& clock() const { return leases->clock(); }

  std::shared_ptr<lease_backend const> const leases;
  std::optional<duration> const timeout;
};

/// Supplies the user's lease, or else one that it obtains on first use and again after a loss.
/// Existing claims keep the lease under which they were made. Its own lease is revoked once it has
/// been idle for a while, since renewals are writes. Thread-safe.
class lease_source : public std::enable_shared_from_this<lease_source> {
 public:
  /// For claims that keep no copy of the lease: yields whether the cluster has any under it.
  using usage_check = std::function<void(lease_id, completion<bool>)>;

  lease_source(std::shared_ptr<leasing_backend const> backend, duration ttl,
               std::optional<lease> given, usage_check is_in_use = {})
      : backend_(std::move(backend)),
        ttl_(ttl),
        is_automatic_(!given),
        is_in_use_(std::move(is_in_use)),
        current_(std::move(given)) {
    if (current_ && !lease_access::keeper_of(*current_).belongs_to(*backend_->leases))
      current_.reset();
  }

  bool is_automatic() const noexcept { return is_automatic_; }

  /// Calls `use(lease, options)` with the time that is left, or `fail(status)`.
  template <class Use, class Fail>
  void with_lease(call_options options, Use const& use, Fail const& fail) {
    if (!options.timeout) options.timeout = backend_->timeout;
    if (auto const ready = usable()) return use(*ready, options);
    if (!is_automatic_) return fail(call_status::invalid_argument);  // of another client or shard
    start_lease(backend_->leases, ttl_, options,
                [=, self = shared_from_this(),
                 start = backend_->clock().now()](reply<lease> const& granted) mutable {
                  if (!granted) return fail(granted.status());
                  if (options.timeout)
                    options.timeout = (start + *options.timeout) - self->backend_->clock().now();
                  use(self->adopt(*granted), options);
                });
  }
  /// Empty if `with_lease` would have to obtain one.
  SYNOD_LAZY std::optional<lease> usable();

 private:
  /// Of concurrent grants, the first is kept.
  SYNOD_LAZY lease adopt(lease const& granted);
  SYNOD_LAZY void check_later(lease_id id);
  SYNOD_LAZY void check_usage(lease_id id);
  /// With the mutex held.
  SYNOD_LAZY bool is_idle(lease_id id) const;
  SYNOD_LAZY void release_if_idle(lease_id id);

  std::shared_ptr<leasing_backend const> backend_;
  duration ttl_;
  bool is_automatic_;
  usage_check is_in_use_;
  std::mutex mutex_;
  std::optional<lease> current_;
  bool was_used_ = false;  // since the last check
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/lease_source.ipp"
#endif
