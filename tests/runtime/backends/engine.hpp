// SPDX-License-Identifier: BSL-1.0
// One interface to synod, etcd and Redis, so that the conformance suite is compiled once.
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

#include "synod/coordination/counter.hpp"
#include "synod/coordination/election.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/coordination/store.hpp"
#include "tests/runtime/backends/pending.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/support/eventually.hpp"

namespace synod::test {

/// A client, after the implicit conversions that the handles' constructors apply to it.
struct engine_client {
  template <class Client>
  explicit engine_client(std::shared_ptr<Client> const& client)
      : grant(
            [at = client.get()](clamped_duration ttl) -> lease { return at->lease(ttl).value(); }),
        owned(client),
        locks(*client),
        counters(*client) {}
  template <class Client>
  static engine_client with_all_handles(std::shared_ptr<Client> const& client) {
    engine_client all{client};
    all.elections.emplace(*client);
    all.services.emplace(*client);
    all.store.emplace(*client);
    return all;
  }

  std::function<lease(clamped_duration)> grant;
  std::shared_ptr<void> owned;
  coordination::detail::lock_connection locks;
  coordination::detail::counter_connection counters;
  std::optional<coordination::detail::election_connection> elections;
  std::optional<coordination::detail::registry_connection> services;
  std::optional<coordination::store> store;
};

/// A running, durable server.
struct engine {
  std::uint16_t port;
  std::function<void()> restart;
  engine_client (*connect_to)(std::string const& endpoint);

  engine_client connect() const { return connect_to(loopback(port)); }
};

engine start_synod();
/// "synod", "etcd" or "redis".
engine start_engine(std::string const& name);
engine_client connect_to_etcd(std::string const& endpoints);

}  // namespace synod::test
