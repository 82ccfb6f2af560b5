// SPDX-License-Identifier: BSL-1.0
// What the clients of ZooKeeper, Consul and Kubernetes share.
#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "synod/adapters/detail/lock_engine/backends.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/counter.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

class client_base {
 public:
  /// @cond
  static constexpr bool synod_ends_calls = true;  // see `temporary_client`
  /// @endcond

  client_base(client_base const&) = delete;
  client_base& operator=(client_base const&) = delete;

  /// Releases locks and registrations, for at most 2 s, and ends all calls. Not from a callback.
  void stop() { engine_->stop(); }

  /// Yields a `reply<lease>` that is renewed in the background, for handles on this client. Its
  /// `ttl()` is shorter than requested if the server allows no more.
  template <class Token = use_blocking>
  auto lease(clamped_duration ttl, Token&& token = {}) const {
    return synod::detail::run_operation<synod::lease>(
        engine_->loop.clock(), {}, std::forward<Token>(token),
        [leases = std::make_shared<engine_leases>(engine_), ttl](
            call_options const& chosen, completion<synod::lease> const& then) {
          synod::detail::start_lease(leases, ttl, chosen, then);
        });
  }

  /// The most recent error of the server or the connection; empty if there was none.
  std::string last_error() const { return engine_->in.errors.last(); }

  /// @cond
  operator std::shared_ptr<coordination::detail::lock_backend const>() const {
    return std::make_shared<engine_locks>(engine_, false);
  }
  operator std::shared_ptr<coordination::detail::election_backend const>() const {
    return std::make_shared<engine_locks>(engine_, true);
  }
  operator std::shared_ptr<coordination::detail::registry_backend const>() const {
    return std::make_shared<engine_registry>(engine_);
  }
  /// @endcond

 protected:
  template <class Server, class Options>
  client_base(std::string system, Options const& options, std::type_identity<Server>)
      : engine_(std::make_shared<engine>(std::move(system), options, [&](environment& in) {
          return std::make_unique<Server>(in, options);
        })) {}
  ~client_base() { stop(); }

  std::shared_ptr<coordination::detail::counter_backend const> counter_backend() const {
    return std::make_shared<engine_counters>(engine_);
  }

 private:
  engine_ptr engine_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
