// SPDX-License-Identifier: BSL-1.0
// The clients of ZooKeeper, Consul and Kubernetes without their servers. `./dev backends` has
// those.
#include <fstream>
#include <string>
#include <vector>

#include "synod/consul.hpp"
#include "synod/kubernetes.hpp"
#include "synod/zookeeper.hpp"
#include "tests/runtime/backends/scripted_http.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
namespace co = synod::coordination;
namespace remote = synod::adapters::detail::remote;
using synod::call_status;

/// The start of the error, which must not contain "secret".
template <class Client, class Options>
std::string blamed(Options const& options) {
  try {
    Client const client{options};
  } catch (synod::service_error const& error) {
    std::string const text = error.what();
    return remote::mentions(text, "secret") ? text : text.substr(0, text.find(':'));
  }
  return "nothing";
}

template <class Client>
void check_without_server(Client& client) {
  co::mutex const lock{client, "job"};
  CHECK(synod::test::named(lock.try_lock({300ms})).status() == call_status::timed_out);
  CHECK(eventually([&] {
    return synod::test::named(lock.try_lock({300ms})).not_done() &&
           remote::mentions(client.last_error(), "127.0.0.1");
  }));
  CHECK(co::election{client, "a//b"}.leader().status() == call_status::invalid_argument);
  CHECK(synod::test::named(client.lease(999ms)).status() == call_status::invalid_ttl);
  client.stop();
  CHECK(synod::test::named(lock.lock()).status() == call_status::not_running);
}

}  // namespace

TEST_CASE("remote clients name an invalid option, but no credential") {
  std::string const nobody = loopback(free_port());
  for (std::string const& bad :
       arguments{"", "127.0.0.1", nobody + ",", "http://me:secret@" + nobody, "secret@" + nobody}) {
    CAPTURE(bad);
    CHECK(blamed<synod::zookeeper_client>(synod::zookeeper_options{bad}) == "endpoints");
    CHECK(blamed<synod::consul_client>(synod::consul_options{bad}) == "endpoints");
  }
  CHECK(blamed<synod::zookeeper_client>(synod::zookeeper_options{nobody, "", "secret"}) == "user");
  CHECK(blamed<synod::consul_client>(synod::consul_options{nobody, "secret\r\nHost: x"}) ==
        "token");
  CHECK(blamed<synod::consul_client>(
            synod::consul_options{.endpoints = nobody, .token_file = "."}) == "token_file");
  CHECK(blamed<synod::consul_client>(synod::consul_options{.endpoints = nobody, .max_calls = 0}) ==
        "max_calls");
  for (char const* const name : {"Prod", ""}) {
    CHECK(blamed<synod::kubernetes_client>(synod::kubernetes_options{nobody, name}) ==
          "namespace_name");
  }
}

TEST_CASE("remote clients time out at a wrong address, and stop") {
  std::string const nobody = loopback(free_port());
  synod::zookeeper_client zookeeper{{.endpoints = nobody, .events = {}}};
  synod::consul_client consul{{.endpoints = nobody, .events = {}}};
  synod::kubernetes_client kubernetes{
      {.endpoints = nobody, .namespace_name = "default", .events = {}}};
  CHECK(co::counter{zookeeper, "n"}.add(1, {100ms}).status() == call_status::timed_out);
  CHECK(co::counter{consul, "n"}.add(1, {100ms}).status() == call_status::timed_out);
  CHECK(synod::test::named(co::registry{kubernetes, "cache"}.add({"a:1"})).status() ==
        call_status::not_supported);
  CHECK(synod::test::named(consul.lease(1h))->ttl() == synod::seconds(60));
  check_without_server(zookeeper);
  check_without_server(consul);
  check_without_server(kubernetes);
}

TEST_CASE("Consul's instance is removed under its new token, after denials and during a stop") {
  int denials = 0;
  arguments accepted;
  scripted_http server{[&](scripted_http::request const& one) -> scripted_http::response {
    if (remote::mentions(one.target, "/check/pass/")) return {};
    if (denials > 0) {
      --denials;
      return {403, "ACL not found"};
    }
    accepted.emplace_back(remote::mentions(one.target, "/deregister/") ? "remove" : "register");
    return {};
  }};
  scratch const files;
  std::ofstream(files / "token") << "old";
  synod::consul_client client{
      {.endpoints = server.endpoint(), .token_file = files / "token", .events = {}}};
  auto const added = co::registry{client, "cache", {.ttl = 60s}}.add({"a:1"}).value();

  std::ofstream(files / "token") << "new";
  server.between_requests([&] { denials = 2; });
  CHECK(added.remove().status() == call_status::permission_denied);
  client.stop();
  server.between_requests([&] { CHECK(accepted == arguments{"register", "register", "remove"}); });
}

TEST_CASE("Consul's list is denied if the token may read none of it") {
  scripted_http server{[](scripted_http::request const& one) -> scripted_http::response {
    std::string headers = "X-Consul-Index: 1\r\n";
    if (!remote::mentions(one.target, "/empty"))
      headers += "X-Consul-Results-Filtered-By-ACLs: true\r\n";
    bool const has_some = remote::mentions(one.target, "/partial");
    return {200, has_some ? R"([{"Service": {"Address": "a"}}])" : "[]", headers};
  }};
  synod::consul_client const client{{.endpoints = server.endpoint(), .events = {}}};
  CHECK(co::registry{client, "hidden"}.list().status() == call_status::permission_denied);
  CHECK(co::registry{client, "empty"}.list().value().instances.empty());
  CHECK(co::registry{client, "partial"}.list().value().instances.size() == 1);
}

TEST_CASE("a TTL that Consul rejects ends the wait for a lock, with its reason") {
  scripted_http server{[](scripted_http::request const& one) -> scripted_http::response {
    if (remote::mentions(one.target, "/session/create"))
      return {500, "Invalid Session TTL '10000000000', must be between [15s=24h0m0s]"};
    return {404, "", "X-Consul-Index: 1\r\n"};
  }};
  synod::consul_client const client{{.endpoints = server.endpoint(), .events = {}}};
  CHECK(synod::test::named(co::mutex{client, "job"}.lock({30s})).status() ==
        call_status::invalid_ttl);
  CHECK(remote::mentions(client.last_error(), "must be between [15s"));
}

TEST_CASE("stored format 1 of a counter on ZooKeeper and Consul") {
  remote::counter_record const record{-5, 7, true, {UINT64_MAX, 3}};
  CHECK(remote::format_counter(record) == "1 -5 7 1 18446744073709551615 3");
  CHECK((remote::parse_counter("1 -5 7 1 18446744073709551615 3") == record));
  for (char const* bad : {"", "5", "2 0 1 1", "1 0 1 2", "1 0 1 1 ", "1 9223372036854775808 1 1"})
    CHECK(!remote::parse_counter(bad));
}

TEST_CASE("ZooKeeper's lock requests are ordered by sequence, whoever made them") {
  CHECK(remote::queue_of({"_c_z-lock-0000000003", "other", "f__lock__0000000001", "a-0000000000",
                          "_c_a-latch-0000000002"}) ==
        arguments{"f__lock__0000000001", "_c_a-latch-0000000002", "_c_z-lock-0000000003"});
}

TEST_CASE("Consul's instances fall back on their node, and keep the ratios of their weights") {
  auto const all = remote::read_consul_instances(remote::parse_json(R"([
      {"Node": {"Address": "::1", "Meta": {"zone": "east"}}, "Service": {"Port": 80, "Weights": {"Passing": 1000}}},
      {"Service": {"Address": "b", "Weights": {"Passing": 250}}}, 7, {"Service": {"Address": 7}}])"));
  CHECK((all.instances == std::vector<co::instance>{{"[::1]:80", 100, "east"}, {"b", 25}}));
  CHECK(remote::parse_json(std::string(100, '[') + std::string(100, ']')).is_discarded());
}

TEST_CASE("any bytes pass through a URL and through base64") {
  std::string const bytes("/a-._~//% \0\xff", 12);
  CHECK(remote::percent_encoded(bytes) == "/a-._~//%25%20%00%FF");
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    std::string const part = bytes.substr(0, size);
    CHECK(remote::percent_decoded(remote::percent_encoded(part)) == part);
    CHECK(remote::from_base64(remote::to_base64(part)) == part);
  }
  CHECK(remote::percent_decoded("%zz+%4") == "%zz+%4");
  CHECK(remote::to_base64("a") == "YQ==");
  CHECK(remote::from_base64("YWI") == "ab");
  CHECK(remote::from_base64("YQ!YQ") == "a");
}

TEST_CASE("EndpointSlices list each ready pod once") {
  auto const slices = remote::parse_json(R"([
      {"addressType": "IPv6", "ports": [{"name": "web", "port": 80}, {"name": "admin", "port": 81}],
       "endpoints": [{"addresses": ["fd00::1"], "targetRef": {"name": "one"}}, {"addresses": ["fd00::2"]}]},
      {"addressType": "IPv4", "ports": [{"name": "web", "port": 80}],
       "endpoints": [{"addresses": ["10.0.0.1"], "zone": "east", "targetRef": {"name": "one"}},
                     {"addresses": ["10.0.0.3"], "conditions": {"ready": false}}]}])");
  CHECK((remote::read_endpoint_slices(slices, "web").value().instances ==
         std::vector<co::instance>{{"10.0.0.1:80", 1, "east", "one"}, {"[fd00::2]:80"}}));
  CHECK(remote::read_endpoint_slices(slices, "").status() == call_status::invalid_argument);
  CHECK(remote::read_endpoint_slices(slices, "none").value().instances.empty());
}
