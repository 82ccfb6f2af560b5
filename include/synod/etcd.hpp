// SPDX-License-Identifier: BSL-1.0
// The coordination handles on an existing etcd cluster. Link with `synod::etcd`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

#include "synod/adapters/etcd/detail/leases.hpp"
#include "synod/adapters/etcd/detail/options.hpp"
#include "synod/adapters/etcd/detail/store.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/detail/store_counters.hpp"
#include "synod/coordination/detail/store_locks.hpp"
#include "synod/coordination/detail/store_registry.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/coordination/store.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/watch_forks.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI {

/// A connection to etcd 3.4 or later, with a thread in which callbacks run. Thread-safe.
///
///     synod::etcd_client at{{.endpoints = "a:2379,b:2379"}};
///     synod::coordination::mutex backup{at, "backup"};
///
/// Reads, and writes that etcd cannot have executed, are retried until their timeout. A write whose
/// response is lost is `unknown`. Handles may outlive the client; their calls are `not_running`.
class etcd_client {
 public:
  /// @cond
  static constexpr bool synod_ends_calls = true;  // see `temporary_client`
  /// @endcond

  /// Connects on first use. Throws `service_error` for an invalid option.
  explicit etcd_client(etcd_options options) {
    runtime::blocked_signals const inherited;
    std::size_t const max_calls = options.max_calls;
    connection_ = std::make_shared<adapters::detail::etcd::connection>(std::move(options));
    store_ = std::make_shared<adapters::detail::etcd::remote_store>(connection_);
    leases_ = std::make_shared<adapters::detail::etcd::remote_leases>(connection_);
    auto const claims = std::make_shared<coordination::detail::granted_claims>(
        std::make_shared<adapters::detail::etcd::remote_store>(connection_, true),
        [to = connection_](lease_id id) { return to->history().is_stale(id); });
    connection_->supervise(claims);
    locks_ = std::make_shared<coordination::detail::store_locks>(store_, leases_, claims);
    counters_ = std::make_shared<coordination::detail::store_counters>(store_, max_calls);
    registry_ = std::make_shared<coordination::detail::store_registry>(store_, leases_, claims);
    runtime::watch_forks();
    connection_->loop().bind_to_process();
    thread_ = std::thread([shared = connection_] { shared->run(); });
  }
  etcd_client(etcd_client const&) = delete;
  etcd_client& operator=(etcd_client const&) = delete;
  ~etcd_client() {
    stop();
    if (thread_.joinable()) thread_.detach();  // destroyed by one of its callbacks, or after fork
  }

  /// Revokes leases, gives pending writes up to `failover_timeout`, then ends all calls as
  /// `not_running` or `unknown`. Waits for that, unless it is called from a callback.
  void stop() {
    connection_->request_stop();
    if (!connection_->loop().can_block() || connection_->loop().is_inherited()) return;
    std::lock_guard const lock(joining_);
    if (thread_.joinable()) thread_.join();
  }

  /// Yields a `synod::lease`. etcd rounds the TTL up to whole seconds, by default to at least two.
  template <class Token = use_blocking>
  auto lease(clamped_duration ttl, Token&& token = {}) const {
    return detail::run_operation<synod::lease>(
        leases_->clock(), {}, std::forward<Token>(token),
        [table = leases_, ttl](call_options const& options, auto const& then) {
          detail::start_lease(table, ttl, options, then);
        });
  }

  /// The latest error of a connection, login or limit, with etcd's or gRPC's text. Empty if there
  /// has been none; a later success does not clear it.
  std::string last_error() const { return connection_->last_error(); }

  /// @cond
  operator detail::mvcc::backend_ptr() const { return store_; }
  operator std::shared_ptr<detail::lease_backend const>() const { return leases_; }
  operator std::shared_ptr<coordination::detail::lock_backend const>() const { return locks_; }
  operator std::shared_ptr<coordination::detail::election_backend const>() const { return locks_; }
  operator std::shared_ptr<coordination::detail::counter_backend const>() const {
    return counters_;
  }
  operator std::shared_ptr<coordination::detail::registry_backend const>() const {
    return registry_;
  }
  /// @endcond

 private:
  adapters::detail::etcd::connection_ptr connection_;
  detail::mvcc::backend_ptr store_;
  std::shared_ptr<detail::lease_backend const> leases_;
  std::shared_ptr<coordination::detail::election_backend const> locks_;
  std::shared_ptr<coordination::detail::counter_backend const> counters_;
  std::shared_ptr<coordination::detail::registry_backend const> registry_;
  std::mutex joining_;
  std::thread thread_;
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
