// SPDX-License-Identifier: BSL-1.0
// The log of compatibility/fixtures/write_owners.cpp.
#include <cstdint>
#include <string>

#include "synod/client.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/service.hpp"
#include "tests/packaging/compatibility/fixtures/inventory.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
TEST_CASE("stored leases keep their owners") {
  using leased_inventory = synod::with_leases<::fixture::inventory>;
  synod::test::stored_fixture const stored{"32f306fa-owners"};
  synod::test::scratch const files;
  synod::test::authority const issuer{files, "ca"};
  synod::service_options options{.id = 1, .peers = "1=127.0.0.1:0", .data = stored / "log"};
  options.clients = "127.0.0.1:" + std::to_string(synod::test::free_port());
  options.tls = issuer.sign("node");
  options.administrators = {"root"};
  options.events = {};
  synod::service<leased_inventory> const node{options};

  auto const revoke = [&](std::string const& name, std::uint64_t lease) {
    synod::client_options as{.servers = options.clients, .call_timeout = synod::test::hang_guard()};
    as.tls = issuer.sign(name, {.use = synod::test::client_use});
    return synod::client<leased_inventory>{as}.call(synod::revoke_lease{{lease}}).status();
  };
  for (std::uint64_t const lease : {1U, 2U}) {
    CHECK(revoke("bob", lease) == synod::call_status::permission_denied);
    CHECK(revoke("ann", lease) == synod::call_status::done);
  }
  CHECK(revoke("ann", 3) == synod::call_status::permission_denied);
  CHECK(revoke("root", 3) == synod::call_status::done);
}
// NOLINTEND(bugprone-chained-comparison)
