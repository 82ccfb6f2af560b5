// SPDX-License-Identifier: BSL-1.0
// etcd and Redis in the conformance suite. A restart is by SIGKILL.
#include "tests/runtime/backends/engine.hpp"

#include "synod/etcd.hpp"
#include "synod/redis.hpp"

namespace synod::test {

engine_client connect_to_etcd(std::string const& endpoints) {
  return engine_client::with_all_handles(std::make_shared<etcd_client>(
      etcd_options{.endpoints = endpoints, .events = [](std::string_view) {}}));
}

engine start_engine(std::string const& name) {
  if (name == "synod") return start_synod();
  if (name == "etcd") {
    auto const cluster = std::make_shared<etcd_cluster>();
    return {(*cluster)[0].port(), [cluster] { (*cluster)[0].restart(); }, connect_to_etcd};
  }
  auto const server = std::make_shared<redis_server>();
  return {server->port(), [server] { server->restart(); },
          [](std::string const& endpoint) {
            return engine_client{
                std::make_shared<redis_client>(redis_options{.endpoint = endpoint,
                                                             .recovery_delay = milliseconds(100),
                                                             .events = [](std::string_view) {},
                                                             .max_ttl = seconds(60)})};
          }};
}

}  // namespace synod::test
