// SPDX-License-Identifier: BSL-1.0
// A sharded service over TLS.
#include "synod/tls.hpp"

#include "tests/runtime/shard_tcp/tcp_bank.hpp"
#include "tests/runtime/tls/authority.hpp"

namespace shard_tcp {
using namespace ::shard_tcp;  // a unity build nests this file in another namespace

TEST_CASE("sharded tcp: with TLS, only clients with a certificate are served") {
  test::scratch const files;
  test::authority const authority{files, "ca"};
  tcp_bank bank;
  for (std::uint64_t id = 1; id <= 3; ++id)
    bank.options(id).tls = authority.sign(std::to_string(id));
  bank.start_all();
  client_options options = bank.client_of(1);
  bank_client plain{options};
  options.tls = authority.sign("client", {.use = test::client_use});
  bank_client trusted{options};
  CHECK(trusted.call("a", deposit{"a", 1}).value() == 1);
  CHECK(plain.call("a", deposit{"a", 1}).status() == call_status::permission_denied);
  CHECK(bank.reports("TLS"));
  CHECK(eventually([&] { return bank[1].metrics().certificate_expires_at != 0; }));
}

TEST_CASE("sharded tcp: a certificate for another host is no node's") {
  test::scratch const files;
  test::authority const authority{files, "ca"};
  tcp_bank bank;
  bank.options(1).tls = bank.options(2).tls = authority.sign("node");
  bank.options(3).tls = authority.sign("web", {.names = "DNS:web"});
  bank.start_all();
  CHECK(eventually([&] { return bank.reports("does not name its host 127.0.0.1"); }));
  CHECK(bank[3].metrics().connected == 0);
}

}  // namespace shard_tcp
