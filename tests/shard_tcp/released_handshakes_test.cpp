// SPDX-License-Identifier: BSL-1.0
// Handshakes with the recorded sharded nodes and clients of each release.
#include <cstdint>

#include "synod/coordination/store_machine.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_service.hpp"
#include "tests/compatibility/handshake_checks.hpp"

namespace {

namespace released = synod::test::released;
namespace store_calls = synod::coordination::store_calls;
using released::side;

struct sharded_store_service {
  static constexpr auto kind = released::service_kind::sharded;
  static constexpr char const* archive = "-sharded-handshakes";
  using machine = synod::with_leases<synod::coordination::store_machine>;
  using node = synod::sharded_service<machine>;
  using client = synod::sharded_client<machine>;

  static synod::sharded_options options(std::uint32_t nodes) {
    // The timeout also closes a silent link, and a second handshake would differ from the first.
    return {.peers = {},
            .shards = 2,
            .replicas = nodes,
            .election_timeout = synod::seconds(nodes == 1 ? 1 : 60)};
  }
  static bool command(node& to) { return to.call("bolt", store_calls::put{"bolt", "100"}).done(); }
  static void start_query(client& from) {
    from.call("bolt", store_calls::range{{"bolt"}}, [](auto const&) {});
  }
};
using sharded_checks = released::handshake_checks<sharded_store_service>;

}  // namespace

TEST_CASE("a sharded node dials and accepts a released peer") {
  auto const release = released::each_release(sharded_store_service::kind);
  INFO(name_of(release));
  side const tested = GENERATE(side::dialer, side::acceptor);
  sharded_checks{release}.check_peer(1, 2, tested);
  sharded_checks{release}.check_peer(2, 1, tested);
}

TEST_CASE("a sharded node and a released peer understand each other's rejection") {
  auto const release = released::each_release(sharded_store_service::kind);
  INFO(name_of(release));
  sharded_checks{release}.check_rejected_peer(GENERATE(side::dialer, side::acceptor));
}

TEST_CASE("a sharded node rejects and serves released clients") {
  auto const release = released::each_release(sharded_store_service::kind);
  INFO(name_of(release));
  sharded_checks{release}.check_client_port();
}

TEST_CASE("a sharded client queries a released node, and reports its rejection") {
  auto const release = released::each_release(sharded_store_service::kind);
  INFO(name_of(release));
  sharded_checks{release}.check_client();
  sharded_checks{release}.check_rejected_client();
}
