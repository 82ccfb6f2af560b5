// SPDX-License-Identifier: BSL-1.0
// Keeps one instance registered.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/registry_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// Registers again after an automatic lease is lost. Otherwise an outage of one TTL would empty the
/// registry for good. The earlier registration stays until then, if the cluster still has it.
/// Thread-safe.
class registrar : public std::enable_shared_from_this<registrar> {
 public:
  registrar(std::shared_ptr<registry_backend const> backend, std::shared_ptr<lease_source> leases,
            std::string service, instance details)
      : backend_(std::move(backend)),
        leases_(std::move(leases)),
        service_(std::move(service)),
        details_(std::move(details)) {}

  SYNOD_LAZY void add(call_options const& options, completion<void> const& then);
  /// Of the last successful `add`.
  SYNOD_LAZY std::shared_ptr<held_claim> claim() const;
  /// Returns the final claim, which the caller must release.
  SYNOD_LAZY std::shared_ptr<held_claim> stop() const;

 private:
  static constexpr duration short_pause = milliseconds(50);

  SYNOD_LAZY void keep(lease const& owner, registry_calls::add const& call);
  SYNOD_LAZY bool replace_claim(std::shared_ptr<held_claim> next);
  SYNOD_LAZY void add_later(duration pause);

  std::shared_ptr<registry_backend const> backend_;
  std::shared_ptr<lease_source> leases_;
  std::string service_;
  instance details_;
  cancellation stop_;
  mutable std::mutex mutex_;
  std::shared_ptr<held_claim> claim_;
  subscription on_loss_;
  std::optional<registry_calls::add> previous_;  // in the client's thread
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/registrar.ipp"
#endif
