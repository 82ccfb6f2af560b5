// SPDX-License-Identifier: BSL-1.0
// The conformance suite on one of our clients.
#pragma once

#include "synod/check_backend.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/runtime/backends/staleness.hpp"
#include "tests/support/catch.hpp"

namespace synod::test {

template <class Client, class Options>
void check_conformance(Options options, backends::test_server server, std::size_t passes,
                       backends::check_options const& chosen = {}) {
  server.connect = [&](std::uint16_t port) {
    if constexpr (requires { options.endpoint; }) {
      options.endpoint = loopback(port);
    } else {
      options.endpoints.replace(0, options.endpoints.find('/'), loopback(port));
    }
    auto const client = std::make_shared<Client>(options);
    backends::connection made{.locks = *client, .owner = client};
    auto const add = [&]<class Backend>(Backend& backend) {
      if constexpr (std::is_convertible_v<Client, Backend>) backend = *client;
    };
    add(made.counters);
    if constexpr (requires { options.endpoints; }) {  // not Redis
      add(made.elections);
      add(made.services);
    }
    return made;
  };
  auto const report = backends::check_backend(server, chosen);
  CAPTURE(report.text());
  CHECK(report);
  CHECK(report.passed.size() == passes);
  check_staleness(server);
}

}  // namespace synod::test
