// SPDX-License-Identifier: BSL-1.0
// Clients resume their TLS sessions, for as long as their certificates are valid.
#include <array>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/time_limit.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using synod::adapters::encryption;
using synod::adapters::link_side;

struct resuming_rig {
  struct handshake {
    bool is_resumed = false;
    std::string rejection;
    std::vector<std::string> client_names;
  };

  static std::shared_ptr<encryption> open(synod::tls const& files, bool is_node) {
    synod::encryption_opening opening;
    opening.is_node = is_node;
    std::string wrong;
    return files(opening, wrong);
  }
  handshake connect(encryption& client, link_side port = link_side::from_client) const {
    auto const dials = client.resume(1);
    auto const accepts = node->begin(port);
    auto const carry = [](auto& from, auto& to) {
      synod::adapters::byte_buffer heard;
      auto const wrong = to.receive(from.to_send.bytes(), heard);
      from.to_send.clear();
      return wrong.value_or("");
    };
    handshake seen;
    carry(*dials, *accepts);
    carry(*accepts, *dials);
    seen.is_resumed = dials->is_open() && dials->to_send.size() < 200;  // no room for a certificate
    seen.rejection = carry(*dials, *accepts);
    if (!accepts->is_open()) return seen;
    seen.client_names = accepts->peer_names();
    accepts->send(std::array{std::byte{1}});  // the client saves its ticket with the first data
    carry(*accepts, *dials);
    return seen;
  }

  synod::test::scratch here;
  synod::test::authority ca{here, "ca"};
  synod::tls node_files = ca.sign("node-1");
  std::shared_ptr<encryption> node = open(node_files, true);
  std::vector<std::string> ann{"ann"};
};

TEST_CASE_METHOD(resuming_rig,
                 "a client resumes its session under its name, also after a restart") {
  auto const client = open(ca.sign("ann", {synod::test::client_use}), false);
  for (int i = 0; i < 3; ++i) {
    if (i == 2) node = open(node_files, true);
    handshake const seen = connect(*client);
    CHECK(seen.is_resumed == (i != 0));
    CHECK(seen.client_names == ann);
  }
  CHECK(connect(*client, link_side::from_node).rejection.find("is not a node certificate") !=
        std::string::npos);

  node = open(ca.sign("node-1"), true);
  handshake const after_renewal = connect(*client);
  CHECK_FALSE(after_renewal.is_resumed);
  CHECK(after_renewal.client_names == ann);
}

TEST_CASE_METHOD(resuming_rig, "a session ends with the client's certificate") {
  std::shared_ptr<encryption> client;
  auto const resumes = [&](synod::test::time_limit limit) {
    long const lifetime = static_cast<long>(limit.span.count() / 1000) + 1;  // whole seconds
    client = open(ca.sign("ann", {synod::test::client_use, -3600, lifetime}), false);
    return client && connect(*client).rejection.empty() && connect(*client).is_resumed;
  };
  REQUIRE(synod::test::with_enough_time(std::chrono::seconds(1), resumes));
  auto const expiry = static_cast<std::time_t>(client->expires_at());
  REQUIRE(synod::test::eventually([&] { return std::time(nullptr) > expiry; }));
  handshake const late = connect(*client);
  CHECK_FALSE(late.is_resumed);
  CHECK(late.rejection.ends_with("certificate has expired"));
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
