// SPDX-License-Identifier: BSL-1.0
// `consul_client` on real servers, beside `consul lock`.
#include "synod/consul.hpp"

#include <algorithm>
#include <deque>
#include <fstream>
#include <vector>

#include "tests/runtime/backends/servers/common.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
using synod::call_status;
using synod::consul_client;

class datacenter {
 public:
  explicit datacenter(std::size_t size = 1, std::string const& settings = "") {
    while (gossip_.size() < size) {
      // Gossip needs UDP too, which `free_port` itself holds for the first port of a block.
      if (std::uint16_t const port = free_port(); port % 100 != 0) gossip_.push_back(port);
    }
    for (std::size_t i = 0; i < size; ++i) {
      std::uint16_t const port = free_port();
      raft_.push_back(free_port());
      arguments command{
          "consul",
          "agent",
          "-server",
          "-bootstrap-expect=" + std::to_string(size),
          "-data-dir=data",
          "-node=n" + std::to_string(i),
          "-bind=127.0.0.1",
          "-client=127.0.0.1",
          "-disable-host-node-id",
          "-dns-port=-1",
          "-serf-wan-port=-1",
          "-http-port=" + std::to_string(port),
          "-serf-lan-port=" + std::to_string(gossip_[i]),
          "-server-port=" + std::to_string(raft_[i]),
          "-retry-interval=1s",
          "-hcl=disable_update_check=true performance{raft_multiplier=2} " + settings};
      for (std::uint16_t const each : gossip_) command.push_back("-retry-join=" + loopback(each));
      members.emplace_back(port, command);
    }
    leader();
  }

  std::deque<server_process> members;

  synod::consul_options options() const {
    std::string all;
    for (auto const& each : members) all += "," + each.endpoint();
    return {.endpoints = all.substr(1), .events = {}};
  }
  arguments tool(arguments const& words) const {
    return joined({"env", "CONSUL_HTTP_ADDR=" + members[0].endpoint(), "consul"}, words);
  }
  std::string request(char const* method, std::string const& path,
                      std::string const& body = "") const {
    return output_of({"curl", "-s", "--noproxy", "*", "-H", "X-Consul-Token: root", "-X", method,
                      "-d", body, members[0].endpoint() + path});
  }
  server_process& leader() {
    std::size_t found = 0;
    REQUIRE(eventually([&] {
      std::string const address = request("GET", "/v1/status/leader");
      auto const at = std::find_if(raft_.begin(), raft_.end(), [&](std::uint16_t port) {
        return has_text(address, loopback(port));
      });
      found = static_cast<std::size_t>(at - raft_.begin());
      return at != raft_.end();
    }));
    return members[found];
  }

 private:
  std::vector<std::uint16_t> gossip_;
  std::vector<std::uint16_t> raft_;
};

}  // namespace

TEST_CASE("consul: conformance on three servers", "[consul]") {
  // Autopilot would remove a frozen server, and with it the sessions that it has created.
  datacenter servers{
      3,
      "autopilot{cleanup_dead_servers=false} "
      R"(primary_datacenter="dc1" acl{enabled=true default_policy="deny" tokens{master="root" agent="root"}})"};
  auto const succeeds = [&](arguments const& words) {
    return eventually(
        [&] { return has_text(output_of(servers.tool(joined(words, {"-token=root"}))), "ID:"); });
  };
  std::string const rules =
      R"(-rules=key_prefix "t" {policy="write"} session_prefix "" {policy="write"} service_prefix "t" {policy="write"} node_prefix "" {policy="read"})";
  REQUIRE(succeeds({"acl", "policy", "create", "-name=app", rules}));
  scratch const files;
  auto const issue_token = [&] {
    namespace remote = synod::adapters::detail::remote;
    remote::json token;
    REQUIRE(eventually([&] {
      token = remote::parse_json(
          servers.request("PUT", "/v1/acl/token", R"({"Policies": [{"Name": "app"}]})"));
      return token.is_object();
    }));
    std::ofstream(files / "token") << remote::text_at(token, "SecretID");
    return remote::text_at(token, "AccessorID");
  };
  std::string accessor = issue_token();
  // A server that has just restarted refuses changes of ACLs.
  auto const revoke = [&](std::string const& token) {
    CHECK(
        eventually([&] { return servers.request("DELETE", "/v1/acl/token/" + token) == "true"; }));
  };
  auto const set_denied = [&](bool is_denied) {
    if (is_denied) revoke(accessor);
    if (!is_denied) accessor = issue_token();
  };
  auto const rotate = [&](std::function<void()> const& meanwhile) {
    std::string const old = std::exchange(accessor, issue_token());
    meanwhile();
    revoke(old);
  };
  check_conformance<consul_client>(
      synod::consul_options{.token_file = files / "token", .events = {}},
      {.port = servers.members[0].port(),
       .restart = [&] { servers.leader().restart(); },
       .is_fifo = false,
       .set_denied = set_denied,
       .rotate_credentials = rotate},
      23);

  // A follower denies a new token until it has applied the token's creation.
  auto const await_token = [&] {
    REQUIRE(eventually([&] {
      return has_text(servers.request("GET", "/v1/acl/token/" + accessor + "?stale"), "SecretID");
    }));
  };
  await_token();
  consul_client const app{
      {.endpoints = servers.members[0].endpoint(), .token_file = files / "token", .events = {}}};
  co::registry const caches{app, "t-cache", {.ttl = 60s}};
  auto const is_listing = [&](std::size_t count) {
    return eventually([&] { return caches.list(patient()).value().instances.size() == count; });
  };
  auto const listed = caches.add({"a:1"}, patient()).value();
  CHECK(is_listing(1));
  rotate(await_token);
  CHECK(listed.remove(patient()).done());
  CHECK(is_listing(0));

  {  // Only the first request of a removal is denied.
    std::string const path = files / "late-token";
    auto const take_token = [&](auto const&...) {
      std::ofstream(path) << std::ifstream(files / "token").rdbuf();
    };
    take_token();
    consul_client const late{
        {.endpoints = servers.members[0].endpoint(), .token_file = path, .events = take_token}};
    auto const added = co::registry{late, "t-cache", {.ttl = 60s}}.add({"b:1"}, patient()).value();
    CHECK(is_listing(1));
    rotate(await_token);
    std::ofstream(path) << "unknown";
    CHECK(added.remove(patient()).status() == call_status::permission_denied);
    CHECK(is_listing(0));
  }

  auto const taken = co::mutex{app, "t-job"}.lock(patient()).value();
  REQUIRE(succeeds(
      {"acl", "policy", "create", "-name=reader", R"(-rules=key_prefix "t" {policy="read"})"}));
  REQUIRE(succeeds({"acl", "token", "update", "-id=anonymous", "-policy-name=reader"}));
  consul_client const reader{servers.options()};
  CHECK(eventually([&] {
    return synod::test::named(co::mutex{reader, "t-job"}.try_lock(patient())).status() ==
           call_status::busy;
  }));
  CHECK(synod::test::named(co::mutex{reader, "t-job"}.lock(patient())).status() ==
        call_status::permission_denied);

  server_process& leader = servers.leader();
  consul_client const client{{.endpoints = leader.endpoint() + "," + servers.options().endpoints,
                              .token = "root",
                              .events = {}}};
  auto const held = co::mutex{client, "job", {.ttl = 30s}}.lock(patient()).value();
  leader.freeze();
  CHECK(co::counter{client, "n"}.add(1, patient())->value == 1);
  leader.kill();
  CHECK(held.unlock(patient()).done());
}

TEST_CASE("consul: consul lock excludes synod, and the reverse", "[consul]") {
  datacenter const servers;
  consul_client const client{servers.options()};
  check_exclusion(co::mutex{client, "jobs/a"},
                  servers.tool({"lock", "-verbose", "jobs/a", "echo HOLD'S'; exec sleep 60"}),
                  [](child_process const& tool) { return tool.has_printed("Attempting lock"); });
  output_of(servers.tool({"kv", "put", "data/.lock", "other"}));
  CHECK(synod::test::named(co::mutex{client, "data"}.lock(patient())).status() ==
        call_status::conflict);
}

TEST_CASE("consul: the registry is the catalog, with its health", "[consul]") {
  datacenter const servers;
  consul_client const client{servers.options()};
  co::registry const caches{client, "cache"};
  auto const view = caches.follow(patient()).value();
  auto const becomes = [&](std::vector<co::instance> const& all) {
    return eventually([&] { return synod::test::named(view.current())->instances == all; });
  };
  co::instance const ours{"10.0.0.1:6379", 0.5, "east", std::string(4096, '\xff')};
  auto const listed = caches.add(ours).value();
  CHECK(has_text(servers.request("GET", "/v1/health/service/cache?passing"), "6379"));
  servers.request(
      "PUT", "/v1/agent/service/register",
      R"({"Name": "cache", "Port": 7, "Weights": {"Passing": 3, "Warning": 1}, "Check": {"TTL": "10m", "Status": "passing"}})");
  CHECK(becomes({ours, {"127.0.0.1:7", 3}}));
  servers.request("PUT", "/v1/agent/check/fail/service:cache");
  CHECK(becomes({ours}));

  std::string const all = servers.request("GET", "/v1/agent/services");
  servers.request("PUT", "/v1/agent/service/deregister/" + all.substr(all.find("synod-"), 42));
  CHECK(eventually([&] { return has_text(client.last_error(), "no longer on the server"); }));
  CHECK(eventually([&] { return caches.list().value().instances == std::vector{ours}; }));
}

TEST_CASE("consul: limits, and an operator's deletion or restore", "[consul]") {
  datacenter const servers;
  consul_client const client{servers.options()}, other{servers.options()};
  check_removal_is_noticed(client, "job",
                           [&] { output_of(servers.tool({"kv", "delete", "job/.lock"})); });
  check_many_locks(client);

  temporary_directory const home;
  REQUIRE(has_text(output_of(servers.tool({"snapshot", "save", home.path() + "/copy"})), "Saved"));
  tcp_relay relay{servers.members[0].port()};
  consul_client const isolated{{.endpoints = relay.endpoint(), .events = {}}};
  auto const held = co::mutex{isolated, "restored", {.ttl = 60s}}.lock(patient()).value();
  pending<co::lock_guard> waiter;
  co::mutex{other, "restored"}.lock({}, waiter.callback());
  CHECK(waiter.is_waiting(1s));
  relay.set_partitioned(true);
  REQUIRE(has_text(output_of(servers.tool({"snapshot", "restore", home.path() + "/copy"})),
                   "Restored"));
  (void)waiter.is_waiting(30s);
  auto const next = waiter.get().value();
  CHECK(!held.is_held());
  CHECK(next.token().value > held.token().value);
}

TEST_CASE("consul: renewals come before watches at the limit of connections", "[consul]") {
  datacenter const servers{1, "limits{http_max_conns_per_client=60}"};
  std::deque<consul_client> clients;
  std::list<co::lock_guard> held;
  for (std::size_t i = 0; i < 40; ++i) {
    if (i < 4) clients.emplace_back(servers.options());
    held.push_back(
        co::mutex{clients.at(i % 4), "job-" + std::to_string(i)}.lock(patient()).value());
  }
  std::this_thread::sleep_for(45s);
  CHECK(std::count_if(held.begin(), held.end(), [](auto const& each) { return each.is_held(); }) ==
        40);
}

TEST_CASE("consul: tokens and TLS", "[consul]") {
  scratch const files;
  authority const ours{files, "ours"}, foreign{files, "foreign"};
  auto const theirs = ours.sign("localhost", {.names = nullptr});
  auto const mine = ours.sign("client");
  auto const stranger = foreign.sign("stranger");
  std::uint16_t const port = free_port();
  datacenter const servers{
      1,
      R"(primary_datacenter="dc1" acl{enabled=true default_policy="deny" tokens{master="right" agent="right"}} )"
      "ports{https=" +
          std::to_string(port) + "} verify_incoming_https=true ca_file=\"" + ours.file() +
          "\" cert_file=\"" + theirs.certificate + "\" key_file=\"" + theirs.key + "\""};
  std::ofstream(files / "token") << "hunter2\n";
  synod::consul_options options{
      .endpoints = loopback(port),
      .token_file = files / "token",
      .tls = synod::backend_tls{mine.certificate, mine.key, ours.file(), "localhost"},
      .events = {}};
  consul_client const client{options};
  CHECK(synod::test::named(co::mutex{client, "job"}.lock(patient())).status() ==
        call_status::permission_denied);
  CHECK(co::counter{client, "n"}.add().status() == call_status::permission_denied);
  CHECK(synod::test::named(co::registry{client, "cache"}.add({"a:1"})).status() ==
        call_status::permission_denied);
  CHECK(!has_text(client.last_error(), "hunter2"));
  std::ofstream(files / "token") << "right\n";
  CHECK(eventually(
      [&] { return synod::test::named(co::mutex{client, "job"}.lock(patient())).done(); }));

  for (synod::backend_tls const& wrong : std::vector<synod::backend_tls>{
           {mine.certificate, mine.key, foreign.file(), "localhost"},
           {mine.certificate, mine.key, ours.file()},
           {stranger.certificate, stranger.key, ours.file(), "localhost"},
           {"", "", ours.file(), "localhost"}}) {
    options.tls = wrong;
    consul_client const rejected{options};
    CHECK(co::counter{rejected, "n"}.get().status() == call_status::permission_denied);
  }
}
