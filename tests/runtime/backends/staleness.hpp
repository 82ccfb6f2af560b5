// SPDX-License-Identifier: BSL-1.0
// `is_stale` of one of our clients. The conformance suite leaves it out, since it is optional.
#pragma once

#include <atomic>
#include <string>

#include "synod/check_backend.hpp"
#include "tests/runtime/backends/relay.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

namespace synod::test {

inline void check_staleness(backends::test_server const& server) {
  tcp_relay relay{server.port};
  backends::connection const client = server.connect(relay.port());
  if (!client.services) return;
  std::string const name = backends::check_options{}.name_prefix + "stale";
  auto const view = coordination::registry{client.services, name}.follow({hang_guard()}).value();
  coordination::election const primary{client.elections, name};
  std::atomic<bool> has_reported = false;
  subscription const observer = primary.observe([&](auto const&) { has_reported = true; });
  CHECK(eventually([&] { return has_reported && !view.is_stale() && !primary.is_stale(); }));
  relay.set_partitioned(true);
  CHECK(eventually([&] { return view.is_stale() && primary.is_stale(); }));
  relay.set_partitioned(false);
  CHECK(eventually([&] { return !view.is_stale() && !primary.is_stale(); }));
}

}  // namespace synod::test
