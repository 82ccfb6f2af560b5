// SPDX-License-Identifier: BSL-1.0
// The lease under which a handle makes its claims.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/service/lease.hpp"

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
/// Existing claims keep the lease under which they were made. Thread-safe.
class lease_source : public std::enable_shared_from_this<lease_source> {
 public:
  lease_source(std::shared_ptr<leasing_backend const> backend, duration ttl,
               std::optional<lease> given)
      : backend_(std::move(backend)),
        ttl_(ttl),
        is_automatic_(!given),
        current_(std::move(given)) {}

  bool is_automatic() const noexcept { return is_automatic_; }

  /// Calls `use(lease, options)` with the time that is left, or `fail(status)`.
  template <class Use, class Fail>
  void with_lease(call_options options, Use const& use, Fail const& fail) {
    if (!options.timeout) options.timeout = backend_->timeout;
    if (auto const ready = usable()) return use(*ready, options);
    start_lease(backend_->leases, ttl_, options,
                [=, self = shared_from_this(),
                 start = backend_->clock().now()](reply<lease> const& granted) mutable {
                  if (!granted) return fail(granted.status());
                  if (options.timeout)
                    options.timeout = (start + *options.timeout) - self->backend_->clock().now();
                  use(self->adopt(*granted), options);
                });
  }

 private:
  SYNOD_LAZY std::optional<lease> usable() const;
  /// Of concurrent grants, the first is kept.
  SYNOD_LAZY lease adopt(lease const& granted);

  std::shared_ptr<leasing_backend const> backend_;
  duration ttl_;
  bool is_automatic_;
  mutable std::mutex mutex_;
  std::optional<lease> current_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/lease_source.ipp"
#endif
