// SPDX-License-Identifier: BSL-1.0
// Mutexes and counters on an existing Redis. Link synod::redis, or -lhiredis.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <concepts>
#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/redis/detail/backends.hpp"
#include "synod/adapters/redis/detail/redis_options.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/mutex.hpp"

namespace synod::inline SYNOD_ABI {

/// A connection to one Redis primary, with its own thread. Thread-safe. It connects and reconnects
/// in the background. Handles may outlive it; their operations then end as `not_running`.
///
///     synod::redis_client redis{{.endpoint = "cache:6379"}};
///     synod::coordination::mutex nightly{redis, "nightly-report"};
class redis_client {
 public:
  /// @cond
  static constexpr bool synod_ends_calls = true;  // see `temporary_client`
  /// @endcond

  /// Throws `service_error` if an option is invalid.
  explicit redis_client(redis_options const& options)
      : engine_(std::make_shared<adapters::detail::redis_engine>(options, validated(options))) {}
  redis_client(redis_client const&) = delete;
  redis_client& operator=(redis_client const&) = delete;
  ~redis_client() { stop(); }

  /// Releases locks, for at most 2 s, and ends all calls. Not from a callback.
  void stop() { engine_->stop(); }

  /// Yields a `reply<lease>` that is renewed in the background, for mutexes on this client.
  template <class Token = use_blocking>
  auto lease(clamped_duration ttl, Token&& token = {}) const {
    return detail::run_operation<synod::lease>(
        engine_->loop.clock(), {}, std::forward<Token>(token),
        [leases = std::make_shared<adapters::detail::redis_leases>(engine_), ttl](
            call_options const& chosen, detail::completion<synod::lease> const& then) {
          detail::start_lease(leases, ttl, chosen, then);
        });
  }

  /// The most recent error of the server or the connection; empty if there was none.
  std::string last_error() const { return engine_->session.last_error(); }

  /// For the constructors of handles.
  template <class Backend>
  operator std::shared_ptr<Backend const>() const {
    constexpr bool is_counter = std::same_as<Backend, coordination::detail::counter_backend>;
    constexpr bool is_lock = std::same_as<Backend, coordination::detail::lock_backend>;
    static_assert(is_counter || is_lock, "redis_client supports only mutex and counter");
    if constexpr (is_counter) return std::make_shared<adapters::detail::redis_counters>(engine_);
    if constexpr (is_lock) return std::make_shared<adapters::detail::redis_locks>(engine_);
  }

 private:
  static adapters::peer_address validated(redis_options const& options) {
    if (options.call_timeout.ns == 0) throw service_error("call_timeout: must be positive");
    if (options.response_timeout.ns == 0) throw service_error("response_timeout: must be positive");
    if (options.max_ttl.ns == 0) throw service_error("max_ttl: must be positive");
    if (options.max_calls == 0) throw service_error("max_calls: must be positive");
    if (options.sentinel && !options.endpoint.empty())
      throw service_error("endpoint: cannot be combined with sentinel");
    if (options.sentinel) return {};
    auto const address = adapters::parse_peer_address(options.endpoint);
    // The text is not repeated: a URL may contain a password.
    if (!address || address->port == 0 || address->host.find('@') != std::string::npos)
      throw service_error("endpoint: expected one HOST:PORT");
    return *address;
  }

  std::shared_ptr<adapters::detail::redis_engine> engine_;
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
