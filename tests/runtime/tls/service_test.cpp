// SPDX-License-Identifier: BSL-1.0
// Services and their clients over TLS: who is let in, who is not, and who is told.
#include "synod/service.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "synod/client.hpp"
#include "synod/sharded_client.hpp"
#include "synod/tls.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/counter.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/time_limit.hpp"

using namespace synod;
using synod::test::authority;
using synod::test::scratch;

namespace {

using test::counting::add;
using test::counting::counter;
using test::counting::total;

/// The lines that a service or a client says, each with a moment to come.
class lines {
 public:
  std::function<void(std::string_view)> hear() {
    return [this](std::string_view line) {
      std::lock_guard const lock(mutex_);
      all_.emplace_back(line);
    };
  }
  std::size_t count(std::string_view part) {
    std::lock_guard const lock(mutex_);
    return static_cast<std::size_t>(std::count_if(
        all_.begin(), all_.end(),
        [&](std::string const& each) { return each.find(part) != std::string::npos; }));
  }
  /// Empty: it has come. Otherwise all that came instead.
  std::string lacks(std::string_view part) {
    if (test::eventually([&] { return count(part) != 0; })) return {};
    std::lock_guard const lock(mutex_);
    std::string others = "no '" + std::string(part) + "' in:";
    for (std::string const& each : all_) others += "\n" + each;
    return others;
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> all_;
};

client_options client_of(std::string const& servers, open_encryption by, lines& out) {
  client_options o;
  o.servers = servers;
  o.tls = std::move(by);
  o.call_timeout = test::hang_guard();
  o.events = out.hear();
  return o;
}

/// One node on loopback, with its port for clients.
struct one_node {
  explicit one_node(open_encryption by)
      : clients("127.0.0.1:" + std::to_string(peers::free_port())) {
    service_options o;
    o.id = 1;
    o.peers = "1=127.0.0.1:0";
    o.data = in_memory;
    o.clients = clients;
    o.tls = std::move(by);
    o.election_timeout = milliseconds(10);
    o.events = said.hear();
    node = std::make_unique<service<counter>>(o);
  }

  std::string clients;
  lines said;
  std::unique_ptr<service<counter>> node;
};

std::string refusal_of(tls const& files) {
  try {
    service_options o{
        .id = 1, .peers = "1=127.0.0.1:0", .data = in_memory, .tls = files, .events = {}};
    service<counter> const started{o};
  } catch (service_error const& why) {
    return why.what();
  }
  return "it started";
}

}  // namespace

TEST_CASE("three nodes and a client speak TLS, also after a node has ended and come back") {
  scratch const here;
  authority const ca{here, "ca"};
  test::three_nodes const cluster;
  std::vector<std::unique_ptr<service<counter>>> nodes;
  auto const start = [&](std::size_t id) {
    service_options o = cluster.options(id);
    o.tls = ca.sign("node-" + std::to_string(id));
    return std::make_unique<service<counter>>(o);
  };
  for (std::size_t id = 1; id <= 3; ++id) nodes.push_back(start(id));
  client_options options;
  options.servers = cluster.clients;
  options.tls = ca.sign("ann", {test::client_use});
  options.call_timeout = test::hang_guard();
  options.events = {};
  client<counter> outside{options};
  std::uint64_t sum = 0;
  for (int round = 0; round < 6; ++round) {
    for (int i = 0; i < 50; ++i) {
      auto const said = i % 2 == 0 ? outside.call(add{1}) : nodes[0]->call(add{1});
      REQUIRE(said);
      ++sum;
    }
    std::size_t const which = round % 2 == 0 ? 1 : 2;
    nodes[which].reset();
    REQUIRE(outside.call(add{1}));
    ++sum;
    nodes[which] = start(which + 1);
  }
  CHECK(outside.call(total{}).value() == sum);
}

TEST_CASE("a client that is not let in is told why, and so is the service") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const other{here, "other"};
  one_node at{ca.sign("node-1")};
  struct row {
    open_encryption shown;
    std::string client_hears;
    std::string service_says;
  };
  tls foreign = other.sign("eve", {test::client_use});
  tls const distrustful = foreign;
  foreign.authorities = ca.file();
  row const rows[] = {
      {foreign, "the peer rejected the TLS handshake: unknown CA",
       "its certificate '/CN=eve' is rejected: unable to get local issuer certificate"},
      {distrustful, "its certificate '/CN=node-1' is rejected: unable to get local issuer",
       "the peer rejected the TLS handshake: unknown CA"},
      {{}, "the peer uses TLS, but this side does not", "the peer does not use TLS"},
  };
  for (row const& each : rows) {
    lines heard;
    client<counter> outside{client_of(at.clients, each.shown, heard)};
    CHECK(outside.call(add{1}).status() == call_status::permission_denied);
    CHECK(outside.call(add{1}).status() == call_status::permission_denied);
    CHECK(heard.lacks(each.client_hears) == "");
    CHECK(heard.count("no response from") == 1);  // and tries on in silence
    CHECK(at.said.lacks(each.service_says) == "");
    CHECK(at.said.count(each.service_says) == 1);
  }

  // Nobody else has lost anything by that.
  lines heard;
  client<counter> outside{client_of(at.clients, ca.sign("ann", {test::client_use}), heard)};
  CHECK(outside.call(add{1}).value() == 1);
}

TEST_CASE("a client is denied only while every server rejects its TLS settings") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const other{here, "other"};
  one_node at{ca.sign("node-1")};
  tls files = other.sign("eve", {test::client_use});
  files.authorities = ca.file();
  lines quiet;

  sharded_client<counter> of_shards{client_of(at.clients, files, quiet)};
  CHECK(of_shards.call("key", add{1}).status() == call_status::permission_denied);
  client<counter> with_dead_server{client_of(at.clients + ",127.0.0.1:1", files, quiet)};
  CHECK(with_dead_server.within(milliseconds(400)).call(add{1}).status() == call_status::timed_out);

  client<counter> outside{client_of(at.clients, files, quiet)};
  CHECK(outside.call(add{1}).status() == call_status::permission_denied);
  tls const corrected = ca.sign("ann", {test::client_use});
  std::filesystem::rename(corrected.key, files.key);
  std::filesystem::rename(corrected.certificate, files.certificate);
  CHECK(test::eventually([&] { return outside.call(add{1}).done(); }));
}

TEST_CASE("a client with TLS before a service without it is told so, and so is the service") {
  scratch const here;
  authority const ca{here, "ca"};
  one_node plain{{}};
  lines heard;
  client<counter> outside{client_of(plain.clients, ca.sign("ann"), heard)};
  CHECK(outside.within(milliseconds(400)).call(add{1}).not_done());
  CHECK(heard.lacks("before the TLS handshake: is TLS enabled there?") == "");
  CHECK(plain.said.lacks("the peer uses TLS, but this side does not") == "");
}

TEST_CASE("a node with another authority is not let in, and both say why") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const other{here, "other"};
  test::three_nodes const cluster;
  lines said[3];
  std::vector<std::unique_ptr<service<counter>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    service_options o = cluster.options(id);
    o.tls = (id == 3 ? other : ca).sign("node-" + std::to_string(id));
    o.events = said[id - 1].hear();
    nodes.push_back(std::make_unique<service<counter>>(o));
  }
  CHECK(nodes[0]->call(add{1}).value() == 1);
  CHECK(said[0].lacks("its certificate '/CN=node-3' is rejected: unable to get local issuer") ==
        "");
  CHECK(said[2].lacks("the peer rejected the TLS handshake: unknown CA") == "");
  CHECK(said[0].count("node 3 is there") == 0);
}

TEST_CASE("a node without TLS among others is told so, and so are they") {
  scratch const here;
  authority const ca{here, "ca"};
  test::three_nodes const cluster;
  lines said[3];
  std::vector<std::unique_ptr<service<counter>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    service_options o = cluster.options(id);
    if (id != 3) o.tls = ca.sign("node-" + std::to_string(id));
    o.events = said[id - 1].hear();
    nodes.push_back(std::make_unique<service<counter>>(o));
  }
  CHECK(nodes[0]->call(add{1}).value() == 1);
  CHECK(said[0].lacks("before the TLS handshake: is TLS enabled there?") == "");
  CHECK(said[2].lacks("the peer uses TLS, but this side does not") == "");
  CHECK(said[0].count("node 3 is there") == 0);
}

TEST_CASE("new certificates are taken while a service runs, and bad ones are not",
          "[tls_reads_files_once][tls_trusts_for_ever]") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const next{here, "next"};
  tls const files = ca.sign("node-1");
  one_node at{files};
  lines quiet;
  client<counter> before{client_of(at.clients, ca.sign("ann", {test::client_use}), quiet)};
  CHECK(before.call(add{1}).value() == 1);

  // Half a file, as while it is copied: a new client is served by the old certificate.
  std::ofstream(files.certificate) << "-----BEGIN CERTIFICATE-----\n";
  client<counter> meanwhile{client_of(at.clients, ca.sign("bob", {test::client_use}), quiet)};
  CHECK(meanwhile.call(add{1}).value() == 2);
  CHECK(at.said.lacks("tls: certificate '" + files.certificate + "': ") == "");
  CHECK(at.said.lacks("; the previous certificates stay in use") == "");

  // Now by another authority, which was there before under another name.
  tls const renewed = next.sign("renewed");
  std::filesystem::rename(renewed.key, files.key);
  std::filesystem::rename(renewed.certificate, files.certificate);
  std::filesystem::copy_file(next.file(), files.authorities,
                             std::filesystem::copy_options::overwrite_existing);
  client<counter> after{client_of(at.clients, next.sign("eve", {test::client_use}), quiet)};
  CHECK(after.call(add{1}).value() == 3);
  CHECK(at.said.lacks("tls: new certificates are in use") == "");
  CHECK(at.said.lacks("'/CN=ann' is rejected") == "");  // its open connection has ended
  CHECK_FALSE(before.within(milliseconds(100)).call(add{1}).done());
}

TEST_CASE("with TLS, nobody administers unless named", "[unnamed_clients_administer]") {
  scratch const here;
  authority const ca{here, "ca"};
  one_node at{ca.sign("node-1")};
  lines quiet;
  client<counter> outside{client_of(at.clients, ca.sign("ann", {test::client_use}), quiet)};
  CHECK(outside.call(add{1}).done());
  CHECK(set_limit(outside, "sessions.max_sessions", 999).status() ==
        call_status::permission_denied);
}

TEST_CASE("without TLS, a node stays on loopback") {
  service_options options{.id = 1, .peers = "1=127.0.0.1:0", .data = in_memory, .events = {}};
  options.*GENERATE(&service_options::clients, &service_options::status,
                    &service_options::peer_listen) = "0.0.0.0:1";
  std::string why;
  try {
    service<counter> const started{options};
  } catch (service_error const& failure) {
    why = failure.what();
  }
  for (char const* const part : {"0.0.0.0:1", "`tls`", "`trusts_network`"})
    CHECK(why.find(part) != why.npos);
}

TEST_CASE("a node tells when its certificate expires, and is not ready afterwards") {
  scratch const here;
  authority const ca{here, "ca"};
  std::uint16_t const port = peers::free_port();
  std::unique_ptr<service<counter>> one;
  std::time_t earliest = 0;
  std::time_t latest = 0;
  REQUIRE(test::with_enough_time(std::chrono::seconds(1), [&](test::time_limit limit) {
    long const valid_for = static_cast<long>(limit.span.count() / 1000) + 1;  // whole seconds
    earliest = std::time(nullptr) + valid_for;
    tls const files = ca.sign("short", {test::node_use, -60, valid_for});
    latest = std::time(nullptr) + valid_for;
    try {
      one = std::make_unique<service<counter>>(
          service_options{.id = 1,
                          .peers = "1=127.0.0.1:0",
                          .data = in_memory,
                          .status = "127.0.0.1:" + std::to_string(port),
                          .tls = files,
                          .events = {}});
    } catch (service_error const&) {
      if (!limit.has_passed()) throw;
    }
    return one != nullptr;
  }));
  REQUIRE(one->call(add{1}).done());
  auto const expiry = static_cast<std::time_t>(one->metrics().certificate_expires_at);
  CHECK(earliest <= expiry);
  CHECK(expiry <= latest);
  CHECK(to_text(one->metrics())
            .find("\nsynod_certificate_expiry_timestamp_seconds " + std::to_string(expiry)) !=
        std::string::npos);
  std::this_thread::sleep_until(std::chrono::system_clock::from_time_t(expiry));
  CHECK(test::eventually([&] {
    boost::asio::io_context io;
    peers::stranger probe{io, port};
    probe.say(peers::bytes_of("GET /readyz HTTP/1.1\r\n\r\n"));
    REQUIRE(peers::until(io, [&] { return probe.is_closed(); }));
    return peers::text_of(probe.heard).ends_with("its certificate has expired\n");
  }));
}

TEST_CASE("files that cannot be used are refused at the start, by the name of the option") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const other{here, "other"};
  tls const good = ca.sign("good");
  tls bad = good;
  bad.certificate = here / "nowhere.pem";
  CHECK(refusal_of(bad) == "tls: certificate '" + bad.certificate + "': No such file or directory");
  bad = good;
  bad.key = ca.sign("another").key;
  CHECK(refusal_of(bad) ==
        "tls: key '" + bad.key + "': is not that of the certificate '" + good.certificate + "'");
  bad.key = here / "nowhere.key";
  CHECK(refusal_of(bad) == "tls: key '" + bad.key + "': No such file or directory");
  bad = good;
  bad.authorities = good.key;
  CHECK_THAT(refusal_of(bad), Catch::Matchers::StartsWith("tls: authorities '" + good.key + "': "));
  bad.authorities = other.file();
  CHECK(refusal_of(bad).starts_with(
      "tls: certificate '" + good.certificate +
      "': fails verification against the authorities: unable to get local issuer certificate"));
  bad = ca.sign("old", {test::node_use, -3600, -1});
  CHECK(refusal_of(bad) == "tls: certificate '" + bad.certificate + "': has expired");
  bad = ca.sign("ann", {test::client_use});
  CHECK(refusal_of(bad) ==
        "tls: certificate '" + bad.certificate +
            "': is not a node certificate: it needs extendedKeyUsage=serverAuth,clientAuth");
  CHECK(refusal_of(good) == "it started");
  CHECK_THROWS_AS(client<counter>(client_options{.servers = "127.0.0.1:1", .tls = tls{}}),
                  service_error);
}
