// SPDX-License-Identifier: BSL-1.0
// Handshakes with the recorded nodes and clients of each release.
#include <cstdint>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/packaging/compatibility/fixtures/inventory.hpp"
#include "tests/packaging/compatibility/handshake_checks.hpp"

namespace {

namespace released = synod::test::released;
using released::side;

struct plain_service {
  static constexpr auto kind = released::service_kind::plain;
  static constexpr char const* archive = "-handshakes";
  using node = synod::service<::fixture::inventory>;
  using machine = ::fixture::inventory;
  using client = synod::client<::fixture::inventory>;

  static synod::service_options options(std::uint32_t) { return {}; }
  static bool command(node& to) { return to.call(::fixture::delivery{"bolt", 100, 0.25}).done(); }
  static void start_query(client& from) {
    from.submit(::fixture::deliveries_of{"bolt"}, [](auto const&) {});
  }
};
using plain_checks = released::handshake_checks<plain_service>;

}  // namespace

TEST_CASE("a node dials and accepts a released peer") {
  auto const release = released::each_release(plain_service::kind);
  INFO(name_of(release));
  plain_checks{release}.check_peer(1, 2, GENERATE(side::dialer, side::acceptor));
}

TEST_CASE("a node and a released peer understand each other's rejection") {
  auto const release = released::each_release(plain_service::kind);
  INFO(name_of(release));
  plain_checks{release}.check_rejected_peer(GENERATE(side::dialer, side::acceptor));
}

TEST_CASE("a node rejects and serves released clients") {
  auto const release = released::each_release(plain_service::kind);
  INFO(name_of(release));
  plain_checks{release}.check_client_port();
}

TEST_CASE("a client queries a released node, and reports its rejection") {
  auto const release = released::each_release(plain_service::kind);
  INFO(name_of(release));
  plain_checks{release}.check_client();
  plain_checks{release}.check_rejected_client();
}
