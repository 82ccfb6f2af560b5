// SPDX-License-Identifier: BSL-1.0
// `kubernetes_client` on a scripted API server that refuses or stalls single requests.
#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "synod/kubernetes.hpp"
#include "tests/runtime/backends/scripted_http.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;
using namespace synod::test;
namespace co = synod::coordination;
namespace remote = synod::adapters::detail::remote;
using synod::call_status;
using request = scripted_http::request;
using response = scripted_http::response;
using verdict = std::optional<response>;

bool is_watch(request const& asked) { return remote::mentions(asked.target, "watch=1"); }
bool is_for_slices(request const& asked) { return remote::mentions(asked.target, "slices"); }

/// One Lease and one slice. A watch ends at once, so clients poll.
class api_server {
 public:
  /// Where `rule` has a response, that replaces the usual one.
  void interfere(std::function<verdict(request const&)> rule) {
    http_.between_requests([&] { rule_ = std::move(rule); });
  }
  void set_address(std::string const& address) {
    http_.between_requests([&] { address_ = address; });
  }
  void set_holder(char const* identity) {
    http_.between_requests([&] {
      lease_["spec"] = {{"holderIdentity", identity}, {"leaseDurationSeconds", 600}};
      lease_["metadata"]["resourceVersion"] = std::to_string(++version_);
    });
  }
  void set_vacant(int transitions) {
    http_.between_requests([&] {
      lease_["spec"] = {{"leaseTransitions", transitions}, {"leaseDurationSeconds", 600}};
      lease_["metadata"]["resourceVersion"] = std::to_string(++version_);
    });
  }
  std::string holder() {
    std::string found;
    http_.between_requests([&] { found = remote::lease_object{lease_}.holder(); });
    return found;
  }
  synod::kubernetes_options options() const {
    return {.endpoints = http_.endpoint(), .namespace_name = "default", .events = {}};
  }

 private:
  response respond(request const& asked) {
    if (verdict const forced = rule_ ? rule_(asked) : std::nullopt) return *forced;
    if (is_watch(asked)) return {200, ""};
    if (is_for_slices(asked)) {
      return {200, R"({"kind": "EndpointSliceList", "metadata": {"resourceVersion": "1"}, "items": [
          {"metadata": {"name": "one", "resourceVersion": ")" +
                       address_ + R"("}, "addressType": "IPv4",
           "endpoints": [{"addresses": [")" +
                       address_ + R"("]}], "ports": [{"port": 80}]}]})"};
    }
    if (asked.method == "PUT" && !remote::mentions(asked.target, "dryRun")) {
      remote::json const next = remote::parse_json(asked.body);
      if (remote::resource_version(next) != std::to_string(version_)) return {409};
      lease_ = next;
      lease_["metadata"]["resourceVersion"] = std::to_string(++version_);
    }
    return {200, remote::to_text(lease_)};
  }

  int version_ = 1;
  remote::json lease_ = remote::parse_json(R"({"metadata": {"resourceVersion": "1"}})");
  std::string address_ = "192.0.2.1";
  std::function<verdict(request const&)> rule_;
  scripted_http http_{[this](request const& asked) { return respond(asked); }};
};

bool shows(co::service_view const& view, char const* address) {
  return eventually(
      [&] { return synod::test::named(view.current())->instances.at(0).address == address; });
}

}  // namespace

TEST_CASE("kubernetes: only a server that was just down gets time to load its roles") {
  api_server server;
  server.interfere([](request const&) { return response{403}; });
  synod::kubernetes_client const client{server.options()};
  CHECK(synod::test::named(co::mutex{client, "job"}.lock({hang_guard()})).status() ==
        call_status::permission_denied);
  server.interfere([count = 0](request const&) mutable -> verdict {
    if (++count > 4) return std::nullopt;
    return response{count <= 2 ? scripted_http::closes : 403};
  });
  CHECK(synod::test::named(co::mutex{client, "job"}.lock({hang_guard()})).done());
}

TEST_CASE("kubernetes: a candidate that may only read does not wait") {
  api_server server;
  server.set_holder("other");
  server.interfere([](request const& asked) {
    return asked.method != "GET" ? verdict{response{403}} : std::nullopt;
  });
  synod::kubernetes_client const client{server.options()};
  CHECK(synod::test::named(co::mutex{client, "job"}.lock({hang_guard()})).status() ==
        call_status::permission_denied);
}

TEST_CASE("kubernetes: a holder's watch and its release outlast a denial") {
  api_server server;
  synod::kubernetes_client const client{server.options()};
  std::atomic<int> denials = 0;
  auto const deny_all = [&](request const&) { return ++denials, response{403}; };
  co::mutex const job{client, "job", {.ttl = 3600s}};
  auto const first = job.lock({hang_guard()}).value();
  server.interfere(deny_all);
  CHECK(first.unlock({hang_guard()}).status() == call_status::permission_denied);
  server.interfere({});
  CHECK(eventually([&] { return server.holder().empty(); }));

  auto const second = job.lock({hang_guard()}).value();
  denials = 0;
  server.interfere(deny_all);
  CHECK(eventually([&] { return denials >= 3; }));
  server.interfere({});
  server.set_holder("other");
  CHECK(eventually([&] { return !second.is_held(); }));
}

TEST_CASE("kubernetes: a view polls while its watch must wait, and is stale while its list must") {
  response const busy{429, "{}", "Retry-After: 3600\r\n"};
  std::atomic<int> refusals = 0;
  api_server server;
  server.interfere([&](request const& asked) {
    return is_watch(asked) ? (++refusals, verdict{busy}) : std::nullopt;
  });
  synod::kubernetes_client const client{server.options()};
  auto const view = co::registry{client, "cache"}.follow({hang_guard()}).value();
  CHECK(eventually([&] { return refusals != 0; }));
  server.set_address("192.0.2.2");
  CHECK(shows(view, "192.0.2.2:80"));
  CHECK(!view.is_stale());
  CHECK(refusals == 1);

  server.interfere(
      [&](request const& asked) { return is_for_slices(asked) ? verdict{busy} : std::nullopt; });
  CHECK(eventually([&] { return view.is_stale(); }));
  CHECK(synod::test::named(co::mutex{client, "job"}.try_lock({hang_guard()})).done());
  CHECK(view.is_stale());
}

TEST_CASE("kubernetes: a view notices what a dead watch has missed") {
  std::atomic<bool> is_watching = false;
  api_server server;
  server.interfere([&](request const& asked) {
    is_watching = is_watching || is_watch(asked);
    return is_watch(asked) ? verdict{response{scripted_http::hangs}} : std::nullopt;
  });
  synod::kubernetes_client const client{server.options()};
  auto const view = co::registry{client, "cache"}.follow({hang_guard()}).value();
  CHECK(eventually([&] { return is_watching.load(); }));
  server.set_address("192.0.2.2");
  CHECK(shows(view, "192.0.2.2:80"));
}

TEST_CASE("kubernetes: a port that the Service lacks is not found") {
  api_server server;
  synod::kubernetes_client const client{server.options()};
  CHECK(co::registry{client, "cache:rdis"}.list({hang_guard()}).status() == call_status::not_found);
  CHECK(remote::mentions(client.last_error(), "no port named rdis"));
}

TEST_CASE("kubernetes: a restore delays a client that has never seen the holder") {
  api_server server;
  synod::kubernetes_client const client{server.options()};
  server.set_vacant(7);
  CHECK(co::election{client, "job"}.leader({hang_guard()}).status() == call_status::not_found);
  server.set_vacant(3);
  CHECK(synod::test::named(co::mutex{client, "job"}.try_lock({hang_guard()})).status() ==
        call_status::busy);
}
