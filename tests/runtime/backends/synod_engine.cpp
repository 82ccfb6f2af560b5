// SPDX-License-Identifier: BSL-1.0
// synod in the conformance suite: a service on disk, and clients over TCP.
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "synod/service/leased.hpp"
#include "tests/runtime/backends/engine.hpp"

namespace synod::test {

/// `coordination::machine` without the queues, which would only add compile time.
struct conformance_machine {
  using calls = calls_with_parts<>;

  part<lease_table> leases{};
  part<coordination::store_machine> store{};
  part<coordination::lock_machine> locks{};
  part<coordination::counter_machine> counters{};
  part<coordination::registry_machine> services{};
};

engine start_synod() {
  struct server {
    temporary_directory home;
    service_options options;
    std::optional<service<conformance_machine>> running;
  };
  std::uint16_t const port = free_port();
  auto const one = std::make_shared<server>();
  one->options.id = 1;
  one->options.peers = "1=" + loopback(free_port());
  one->options.data = one->home.path() + "/data";
  one->options.clients = loopback(port);
  one->options.events = [](std::string_view) {};
  auto const restart = [one] { one->running.emplace(one->options); };
  restart();
  return {port, restart, [](std::string const& endpoint) {
            return engine_client::with_all_handles(
                std::make_shared<synod::client<conformance_machine>>(endpoint));
          }};
}

}  // namespace synod::test
