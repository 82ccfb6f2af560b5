// SPDX-License-Identifier: BSL-1.0
// `kubernetes_client` on a real API server, beside client-go.
#include "synod/kubernetes.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <vector>

#include "tests/runtime/backends/servers/common.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
using synod::call_status;
using synod::kubernetes_client;

/// The token `admin` may do anything, and `pod` nothing yet. The proxy serves plain HTTP as
/// `admin`, unless a request has a token.
struct cluster {
  scratch files;
  authority issuer{files, "issuer"};
  synod::tls keys = issuer.sign("localhost", {.names = nullptr});
  etcd_cluster store;
  std::uint16_t port = free_port();
  std::uint16_t proxy_port = free_port();
  std::optional<server_process> api;
  std::optional<server_process> proxy;

  cluster() {
    std::ofstream(files / "tokens.csv") << "admin,admin,1,system:masters\npod,pod,2\nnext,next,3\n";
    api.emplace(
        port,
        arguments{"kube-apiserver", "--etcd-servers=http://" + store.endpoints(),
                  "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                  "--secure-port=" + std::to_string(port), "--endpoint-reconciler-type=none",
                  "--authorization-mode=RBAC", "--token-auth-file=" + files / "tokens.csv",
                  "--tls-cert-file=" + keys.certificate, "--tls-private-key-file=" + keys.key,
                  "--service-account-issuer=test", "--service-account-key-file=" + keys.certificate,
                  "--service-account-signing-key-file=" + keys.key});
    api->await_listening();
    proxy.emplace(proxy_port, kubectl({"proxy", "--address=127.0.0.1",
                                       "--port=" + std::to_string(proxy_port)}));
    proxy->await_listening();
    REQUIRE(eventually(
        [&] { return has_text(output_of(kubectl({"get", "namespace", "default"})), "Active"); }));
  }
  arguments kubectl(arguments const& words) const {
    return joined(
        {"kubectl", "--kubeconfig=/dev/null", "--cache-dir=" + files / "cache",
         "--server=https://" + loopback(port), "--insecure-skip-tls-verify", "--token=admin"},
        words);
  }
  void apply(std::string const& object) const {
    std::ofstream(files / "object.json") << object;
    std::string const output =
        output_of(kubectl({"apply", "--validate=false", "-f", files / "object.json"}));
    CAPTURE(output);
    REQUIRE((has_text(output, "created") || has_text(output, "configured")));
  }
  synod::kubernetes_options options() const {
    return {.endpoints = loopback(proxy_port), .namespace_name = "default", .events = {}};
  }
};

std::string slice(std::string const& name, std::string const& endpoints) {
  return R"({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
             "ports": [{"name": "redis", "port": 6379}], "endpoints": [)" +
         endpoints +
         R"(], "metadata": {"labels": {"kubernetes.io/service-name": "cache"}, "name": ")" + name +
         "\"}}";
}

}  // namespace

TEST_CASE("kubernetes: conformance", "[kubernetes]") {
  cluster at;
  auto const restart = [&] {
    at.store[0].restart();
    at.api->restart();
    REQUIRE(eventually([&] { return output_of(at.kubectl({"get", "--raw=/readyz"})) == "ok"; }));
  };
  output_of(at.kubectl(
      {"create", "role", "locks", "--verb=get,create,update,watch", "--resource=leases"}));
  output_of(
      at.kubectl({"create", "role", "views", "--verb=list,watch", "--resource=endpointslices"}));
  auto const set_rights = [&](std::string const& user, bool has_them) {
    for (std::string const& role : arguments{"locks", "views"}) {
      output_of(at.kubectl(has_them ? arguments{"create", "rolebinding", user + role,
                                                "--role=" + role, "--user=" + user}
                                    : arguments{"delete", "rolebinding", user + role}));
    }
    if (has_them) std::ofstream(at.files / "token") << user;
  };
  set_rights("pod", true);
  auto const rotate = [&](std::function<void()> const& meanwhile) {
    set_rights("next", true);
    meanwhile();
    set_rights("pod", false);
  };
  check_conformance<kubernetes_client>(
      synod::kubernetes_options{
          .namespace_name = "default", .token_file = at.files / "token", .events = {}},
      {.port = at.proxy_port,
       .restart = restart,
       .is_fifo = false,
       .set_denied = [&](bool is_denied) { set_rights("pod", !is_denied); },
       .rotate_credentials = rotate},
      17);
}

TEST_CASE("kubernetes: client-go excludes synod, and the reverse", "[kubernetes]") {
  cluster const at;
  kubernetes_client const client{at.options()};
  arguments const contender{from_environment("SYNOD_TEST_CLIENT_GO"),
                            "http://" + loopback(at.proxy_port), "primary"};
  check_exclusion(co::mutex{client, "primary", {.ttl = 4s}}, contender,
                  [](child_process const& other) { return other.has_printed("SEES"); });

  child_process leader{contender};
  REQUIRE(eventually([&] { return leader.has_printed("HOLDS"); }));
  CHECK(co::election{client, "primary"}.leader()->value == "client-go");
  leader.kill();
  at.apply(
      R"({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "behind"}, "spec":
      {"holderIdentity": "slow", "leaseDurationSeconds": 600, "renewTime": "2001-01-01T00:00:00.000000Z"}})");
  pending<co::leader_info> asked;
  co::election{client, "behind"}.leader({}, asked.callback());
  CHECK(asked.is_waiting(1s));
  output_of(at.kubectl({"patch", "lease", "behind", "-p",
                        R"({"spec": {"renewTime": "2001-01-01T00:00:05.000000Z"}})"}));
  CHECK(asked.get()->value == "slow");
  // Each of these clients is new, as those of a periodic job would be.
  CHECK(eventually([&] {
    kubernetes_client const once{at.options()};
    return synod::test::named(co::mutex{once, "primary"}.try_lock()).done();
  }));
}

TEST_CASE("kubernetes: names, limits, a deletion, and EndpointSlices", "[kubernetes]") {
  cluster const at;
  kubernetes_client const client{at.options()}, other{at.options()};
  CHECK(synod::test::named(co::mutex{client, "Jobs:42"}.lock()).status() ==
        call_status::invalid_argument);
  CHECK(synod::test::named(co::mutex{client, std::string(254, 'n')}.lock()).status() ==
        call_status::name_too_long);
  kubernetes_client const nowhere{
      {.endpoints = loopback(at.proxy_port), .namespace_name = "missing", .events = {}}};
  CHECK(synod::test::named(co::mutex{nowhere, "job"}.lock(patient())).status() ==
        call_status::not_found);
  check_removal_is_noticed(client, "removed",
                           [&] { output_of(at.kubectl({"delete", "lease", "removed"})); });

  tcp_relay relay{at.proxy_port};
  kubernetes_client const isolated{
      {.endpoints = relay.endpoint(), .namespace_name = "default", .events = {}}};
  auto const held = co::mutex{isolated, "job", {.ttl = 6s}}.lock(patient()).value();
  pending<co::lock_guard> waiter;
  co::mutex{other, "job"}.lock({}, waiter.callback());
  CHECK(waiter.is_waiting(1s));
  relay.set_partitioned(true);
  output_of(at.kubectl({"delete", "lease", "job"}));
  auto const next = waiter.get().value();
  CHECK(!held.is_held());
  CHECK(next.token().value > held.token().value);

  auto const view = co::registry{client, "cache"}.follow().value();
  auto const becomes = [&](std::vector<co::instance> const& all) {
    return eventually([&] { return synod::test::named(view.current())->instances == all; });
  };
  at.apply(slice("one", R"({"addresses": ["10.0.0.1"], "zone": "east"})"));
  at.apply(slice("two", R"({"addresses": ["10.0.0.2"]})"));
  CHECK(becomes({{"10.0.0.1:6379", 1, "east"}, {"10.0.0.2:6379"}}));
  at.apply(slice("one", R"({"addresses": ["10.0.0.1"], "conditions": {"ready": false}})"));
  CHECK(becomes({{"10.0.0.2:6379"}}));
  CHECK(co::registry{client, "cache:redis"}.list().value().instances.size() == 1);
  CHECK(co::registry{client, "cache:rdis"}.list().status() == call_status::not_found);
  CHECK(has_text(client.last_error(), "no port named rdis"));
  std::string two_ports = slice("three", "");
  at.apply(two_ports.insert(two_ports.find("[{") + 1, R"({"name": "web", "port": 80},)"));
  CHECK(eventually([&] { return view.is_stale(); }));
  output_of(at.kubectl({"delete", "endpointslice", "three", "two"}));
  CHECK(becomes({}));
  CHECK(eventually([&] { return !view.is_stale(); }));

  for (std::uint64_t round = 0, last = 0; round < 8; ++round) {
    kubernetes_client const fresh{at.options()};
    std::uint64_t const token =
        synod::test::named(co::mutex{fresh, "brief"}.lock(patient()))->token().value;
    CHECK(std::exchange(last, token) < token);
    output_of(at.kubectl({"delete", "lease", "brief"}));
  }
  check_many_locks(client);
}

TEST_CASE("kubernetes: renewals cost a holder and a waiter no new connections", "[kubernetes]") {
  cluster const at;
  tcp_relay relay{at.proxy_port};
  kubernetes_client const client{
      {.endpoints = relay.endpoint(), .namespace_name = "default", .events = {}}};
  auto const held = co::mutex{client, "job", {.ttl = 3s}}.lock(patient()).value();
  pending<co::lock_guard> waiter;
  co::mutex{client, "job"}.lock({}, waiter.callback());
  CHECK(waiter.is_waiting(3s));
  int const before = relay.accepted();
  CHECK(waiter.is_waiting(10s));
  CHECK(relay.accepted() - before <= 3);  // a watch for each event would take twenty
  CHECK(held.unlock(patient()).done());
  CHECK(synod::test::named(waiter.get()).done());
}

TEST_CASE("kubernetes: a pod's credentials, and their rotation", "[kubernetes]") {
  cluster const at;
  std::filesystem::copy(at.issuer.file(), at.files / "ca.crt");
  std::ofstream(at.files / "namespace") << "kube-public";
  std::ofstream(at.files / "token") << "expired-token";
  ::setenv("KUBERNETES_SERVICE_HOST", "localhost", 1);
  ::setenv("KUBERNETES_SERVICE_PORT", std::to_string(at.port).c_str(), 1);
  kubernetes_client const client{{.service_account = at.files / "", .events = {}}};
  co::mutex const lock{client, "job"};
  CHECK(synod::test::named(lock.lock()).status() == call_status::permission_denied);
  CHECK(!has_text(client.last_error(), "expired-token"));
  std::ofstream(at.files / "token") << "pod";
  CHECK(synod::test::named(lock.lock()).status() == call_status::permission_denied);
  CHECK(has_text(client.last_error(), "forbidden"));

  // Without `watch`, a waiter polls.
  output_of(at.kubectl({"-n", "kube-public", "create", "role", "locks", "--verb=get,create,update",
                        "--resource=leases"}));
  output_of(at.kubectl(
      {"-n", "kube-public", "create", "rolebinding", "locks", "--role=locks", "--user=pod"}));
  REQUIRE(eventually([&] { return synod::test::named(lock.try_lock()).done(); }));
  auto const held = lock.lock().value();
  pending<co::lock_guard> waiter;
  lock.lock({}, waiter.callback());
  CHECK(waiter.is_waiting(1s));
  CHECK(held.unlock().done());
  CHECK(synod::test::named(waiter.get()).done());
  CHECK(has_text(output_of(at.kubectl({"-n", "kube-public", "get", "leases"})), "job"));
}
