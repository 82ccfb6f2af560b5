// SPDX-License-Identifier: BSL-1.0
// Socket options, host names and descriptor shortages.
#include <fcntl.h>

#include <atomic>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "synod/runtime/asio/name_lookup.hpp"
#include "synod/runtime/asio/tcp_connector.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/descriptor_limit.hpp"
#include "tests/support/name_service.hpp"

using namespace peers;
namespace net = synod::runtime;

namespace {

tcp::endpoint loopback(std::uint16_t port) {
  return {boost::asio::ip::address_v4::loopback(), port};
}

int socket_option(int descriptor, int option) {
  int value = 0;
  ::socklen_t size = sizeof value;
  ::getsockopt(descriptor, SOL_SOCKET, option, &value, &size);
  return value;
}

std::set<int> stream_sockets() {
  std::set<int> found;
  for (int descriptor = 0; descriptor < 1024; ++descriptor) {
    if (socket_option(descriptor, SO_TYPE) == SOCK_STREAM) found.insert(descriptor);
  }
  return found;
}

struct two_hosts {
  ear first;
  ear second;
  boost::asio::io_context io;
  std::vector<peer_location> where = locations(2);
  std::vector<peer_location> by_name{where[0], {{2}, {"localhost", free_port()}}};

  synod::test::name_service names{nullptr};

  static void resolve_to(std::vector<tcp::endpoint> const& endpoints) {
    std::vector<synod::test::name_service::address> addresses;
    addresses.reserve(endpoints.size());
    for (tcp::endpoint const& each : endpoints)
      addresses.push_back({each.address().to_string(), each.port()});
    synod::test::name_service::replace([addresses](std::string const& host, std::uint16_t) {
      return host == "localhost" ? std::optional{addresses} : std::nullopt;
    });
  }
  bool connects() {
    return until(io, [&] { return first.count("+2") != 0 && second.count("+1") != 0; });
  }
};

}  // namespace

TEST_CASE_METHOD(two_hosts, "peer sockets are close-on-exec and use keep-alive") {
  auto const before = stream_sockets();
  peers::node const one(io, identity(1), where, first);
  peers::node const two(io, identity(2), where, second);
  REQUIRE(connects());
  int kept_alive = 0;
  for (int const descriptor : stream_sockets()) {
    if (before.contains(descriptor)) continue;
    CHECK((::fcntl(descriptor, F_GETFD) & FD_CLOEXEC) != 0);
    if (socket_option(descriptor, SO_KEEPALIVE) != 0) ++kept_alive;
  }
  CHECK(kept_alive >= 2);
}

TEST_CASE_METHOD(two_hosts, "dialing gets past addresses that refuse or never respond") {
  tcp::acceptor const mute{io, loopback(0)};
  resolve_to({loopback(free_port()), mute.local_endpoint(), loopback(where[1].at.port)});
  peers::node const one(io, identity(1), by_name, first, with_hello_timeout(milliseconds(300)));
  peers::node const two(io, identity(2), where, second);
  CHECK(connects());
}

TEST_CASE_METHOD(two_hosts, "dialing follows a name to its new address") {
  resolve_to({loopback(free_port())});
  peers::node const one(io, identity(1), by_name, first);
  peers::node const two(io, identity(2), where, second);
  REQUIRE(until(io, [&] { return first.count("?2") != 0; }));
  resolve_to({loopback(where[1].at.port)});
  CHECK(connects());
}

#if defined(__linux__)  // which drops a SYN when the backlog is full, and has all of 127/8
TEST_CASE_METHOD(two_hosts, "an address that drops packets does not hide the next") {
  tcp::acceptor full{io, loopback(0)};
  full.listen(0);
  stranger const queued{io, full.local_endpoint().port()};
  resolve_to({full.local_endpoint(), loopback(where[1].at.port)});
  peers::node const one(io, identity(1), by_name, first);
  peers::node const two(io, identity(2), where, second);
  CHECK(connects());
}

TEST_CASE_METHOD(two_hosts, "a listener binds every usable address of its name") {
  using boost::asio::ip::make_address;
  std::uint16_t const port = where[1].at.port;
  resolve_to({{make_address("fe80::1"), port}, {make_address("127.0.0.2"), port}, loopback(port)});
  {
    tcp::acceptor const taken{io, loopback(port)};
    net::peer_acceptor acceptor{io};
    CHECK(acceptor.listen(by_name[1].at).value_or("").find("in use") != std::string::npos);
  }
  CHECK(peers::node(io, identity(2), by_name, second).wrong.value_or("").find("not a loopback") !=
        std::string::npos);
  auto trusting = peers::quick();
  trusting.trusts_network = true;
  peers::node const one(io, identity(1), where, first);
  peers::node const two(io, identity(2), by_name, second, trusting);
  CHECK(connects());
}
#endif

TEST_CASE("a slow lookup delays neither other lookups nor shutdown") {
  std::promise<void> release;  // outlives the loop
  auto const started = std::make_shared<std::atomic<int>>(0);
  boost::asio::io_context io;
  synod::test::name_service const names{
      [started, gate = release.get_future().share()](std::string const& host, std::uint16_t port) {
        ++*started;
        if (host == "slow") gate.wait();
        return std::vector<synod::test::name_service::address>{{"127.0.0.1", port}};
      }};
  int results = 0;
  auto const count = [&](net::lookup_result const&) { ++results; };
  net::name_lookup slow{io};
  net::name_lookup fast{io};
  for (int i = 0; i < 10; ++i) slow.start("slow", 1, count);
  fast.start("fast", 1, count);
  REQUIRE(until(io, [&] { return results == 1 && *started == 2; }));
  slow.cancel();
  io.run();
  CHECK(results == 1);

  if (GENERATE(false, true)) {  // the late result serves the retry
    release.set_value();
    pass(io, 20);
    slow.start("slow", 1, count);
    CHECK(until(io, [&] { return results == 2; }));
    CHECK(*started == 2);
  }
}

TEST_CASE_METHOD(two_hosts, "a descriptor shortage is reported once, as local, and is survived") {
  peers::node const one(io, identity(1), where, first);
  peers::node const two(io, identity(2), where, second);
  stranger const pending{io, where[0].at.port};
  std::size_t handlers = 0;
  {
    test::descriptor_limit const none{0};
    until(io, [&] { return first.count("local resource shortage") == 2; });
    handlers = io.run_for(std::chrono::milliseconds(250));
  }
  CHECK(handlers < 1000);  // no busy loop
  CHECK(first.count("!cannot accept: local resource shortage") == 1);
  CHECK(first.count("!cannot dial") == 1);
  CHECK(first.count("?2") == 0);
  CHECK(connects());
}
