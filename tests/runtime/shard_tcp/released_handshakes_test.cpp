// SPDX-License-Identifier: BSL-1.0
// Handshakes with the recorded sharded nodes and clients of each release.
#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/coordination/store_machine.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_service.hpp"
#include "tests/packaging/compatibility/handshake_checks.hpp"
#include "tests/support/eventually.hpp"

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

namespace mesh = synod::runtime::sharding;
using released::frame_socket;
using synod::runtime::frame_kind;

std::string frame_of(frame_kind kind, auto const&... values) {
  std::string whole(synod::frame_overhead, '\0');
  whole += static_cast<char>(kind);
  for (std::byte const each : mesh::mesh_bytes(values...)) whole += static_cast<char>(each);
  released::seal(whole);
  return whole;
}
/// Node 0 is a client.
std::string hello_of_protocol_9(synod::node_id from, synod::node_id to) {
  synod::adapters::peer_hello hello{.protocol = 9, .from = {}, .to = to, .oldest = 5};
  hello.from.node = from;
  hello.from.agrees_by = mesh::mesh_protocol;
  return frame_of(frame_kind::hello, hello, mesh::shard_hello{});
}
bool names_versions_and_step(std::string_view text, std::uint32_t found, std::uint32_t expected) {
  std::string const both = std::to_string(found) + " instead of " + std::to_string(expected);
  return text.find(both) != text.npos && text.find("upgrade that side") != text.npos;
}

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

TEST_CASE("a sharded node tells a peer or client of protocol 9 what to do") {
  std::uint16_t const peers = synod::test::free_port();
  std::uint16_t const clients = synod::test::free_port();
  auto options = sharded_store_service::options(1);
  options.id = 1;
  options.data = synod::in_memory;
  options.peers = "1=" + released::loopback_address(peers);
  options.clients = released::loopback_address(clients);
  options.events = {};
  sharded_store_service::node const node{options};
  for (bool const is_client : {false, true}) {
    frame_socket const link = frame_socket::connected(is_client ? clients : peers);
    link.send(is_client ? hello_of_protocol_9({}, mesh::any_sharded_node)
                        : hello_of_protocol_9({2}, {1}));
    std::string received;
    while (auto const frame = link.receive()) {
      received += *frame;
      if (frame->at(synod::frame_overhead) == static_cast<char>(frame_kind::refusal)) break;
    }
    INFO(received);
    CHECK(names_versions_and_step(received, 9, synod::protocol_version));
  }
  CHECK(node.failure().empty());
}

TEST_CASE("a sharded node or client that dials a node of protocol 9 reports what to do") {
  bool const is_client = GENERATE(false, true);
  std::uint16_t const port = synod::test::free_port();
  frame_socket const listener = frame_socket::listening(port);
  std::atomic<bool> has_reported{false};
  auto const events = [&](std::string_view event) {
    if (is_client ? names_versions_and_step(event, 9, synod::protocol_version)
                  : names_versions_and_step(event, synod::protocol_version, 9))
      has_reported = true;
  };
  // Its client port does not compare the protocols, and its peer port names no remedy.
  std::string const response =
      is_client ? hello_of_protocol_9({2}, {})
                : frame_of(frame_kind::refusal,
                           mesh::mesh_refusal("another protocol version (" +
                                              std::to_string(synod::protocol_version) +
                                              " instead of 9)"));
  auto const respond = [&] {
    frame_socket const link = listener.accept();
    REQUIRE(link.receive().has_value());
    link.send(response);
    CHECK(synod::test::eventually([&] { return has_reported.load(); }));
  };
  if (is_client) {
    sharded_store_service::client client{
        synod::client_options{.servers = released::loopback_address(port), .events = events}};
    sharded_store_service::start_query(client);
    respond();
  } else {
    auto options = sharded_store_service::options(2);
    options.id = 1;
    options.data = synod::in_memory;
    options.peers = "1=" + released::loopback_address(synod::test::free_port()) +
                    ",2=" + released::loopback_address(port);
    options.events = events;
    sharded_store_service::node const node{options};
    respond();
  }
}
