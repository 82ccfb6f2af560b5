// SPDX-License-Identifier: BSL-1.0
// Sharded services and clients over TCP.
#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <iterator>
#include <numeric>
#include <stdexcept>

#include "tests/runtime/shard_tcp/tcp_bank.hpp"
#include "tests/support/without_threads.hpp"

namespace shard_tcp {
using namespace ::shard_tcp;  // a unity build nests this file in another namespace
namespace {

std::int64_t bank_total(sharded<sharded_accounts>& bank) {
  auto const totals = bank.query_all(total{}).value();
  return std::accumulate(totals.begin(), totals.end(), std::int64_t{0});
}

void open_accounts(sharded<sharded_accounts>& bank) {
  for (int i = 0; i < 20; ++i) {
    std::string const who = std::to_string(i);
    REQUIRE(bank.call(who, deposit{who, 5}).value() == 5);
  }
}

std::string start_error(sharded_options const& options) {
  try {
    bank_node const node{options};
  } catch (service_error const& failed) {
    return failed.what();
  }
  return "started";
}

bool mentions(std::string const& text, std::string const& part) {
  return text.find(part) != std::string::npos;
}

std::string http_get(std::string const& address, std::string const& path) {
  boost::asio::ip::tcp::iostream page{"127.0.0.1", address.substr(address.find(':') + 1)};
  page << "GET " << path << " HTTP/1.1\r\nHost: localhost\r\n\r\n" << std::flush;
  return {std::istreambuf_iterator<char>{page}, {}};
}

TEST_CASE("sharded tcp: calls and transactions survive a restart of all nodes") {
  tcp_bank bank;
  bank.start_all();
  bank_client client{bank.client_of(2)};
  open_accounts(bank[1]);
  CHECK(client.transact(on("1", debit{"1", 3}), on("2", credit{"2", 3})).status() ==
        call_status::done);
  for (std::uint64_t id = 1; id <= 3; ++id) bank[id].stop();
  CHECK(bank[1].call("2", balance_of{"2"}).status() == call_status::not_running);
  CHECK(bank[1].metrics().replicas.size() == 8);
  CHECK(bank[1].failure().empty());
  bank.start_all();
  CHECK(client.call("2", balance_of{"2"}).value() == 8);
  CHECK(bank_total(bank[3]) == 100);
}

#if defined(__GLIBC__)
struct copied_name {
  using calls = synod::calls<deposit>;
  static constexpr bool snapshot_by_copy = true;
  std::string last;
  void apply(deposit const& call) { last = call.who; }
};

TEST_CASE("sharded tcp: a large shard is saved when no thread can start") {
  tcp_bank bank{1};
  sharded_options& options = bank.options(1);
  options.snapshot_in_place_bytes = 1000;
  options.max_log_bytes = 1u << 20;
  sharded_service<copied_name> node{options};
  test::without_threads const refused;
  CHECK(eventually([&] {
    REQUIRE(node.call("key", deposit{std::string(100'000, 'x'), 0}).done());
    // Not only the first: a later snapshot may already have replaced it.
    for (auto const& file : std::filesystem::directory_iterator(options.data)) {
      if (file.path().filename().string().starts_with("group-snapshot-")) return true;
    }
    return false;
  }));
  CHECK(node.failure().empty());
}
#endif

TEST_CASE("sharded tcp: commands run once when the client's only configured server stops") {
  tcp_bank bank;
  bank.start_all();
  std::atomic<int> done{0};
  bank_client client{bank.client_of(1)};
  open_accounts(client);
  for (int i = 0; i < 400; ++i) {
    std::string const who = std::to_string(i % 20);
    client.call(who, deposit{who, 1}, [&](reply<std::int64_t> const& r) { done += r ? 1 : 0; });
    if (i == 300) bank[1].stop();
  }
  REQUIRE(eventually([&] { return done == 400; }));
  CHECK(bank_total(client) == 500);
}

TEST_CASE("sharded tcp: a replaced node stops, and cannot start again") {
  tcp_bank bank;
  bank.start_all();
  bank_client client{bank.client_of(2)};
  open_accounts(client);
  bank.start(4);
  REQUIRE(client.replace_node(2, bank.entry(4)).status() == call_status::done);
  REQUIRE(client.wait_until_balanced({.timeout = seconds(60)}).status() == call_status::done);
  REQUIRE(eventually([&] { return mentions(bank[2].failure(), "was removed"); }));
  bank[2].stop();
  CHECK(mentions(start_error(bank.options(2)), "was removed"));
  bank[1].stop();
  CHECK(bank_total(bank[4]) == 100);
  CHECK(bank_total(client) == 100);
}

TEST_CASE("sharded tcp: a node with a wiped directory stops") {
  tcp_bank bank;
  bank.start_all();
  open_accounts(bank[3]);
  REQUIRE(
      eventually([&] { return bank[1].metrics().connected + bank[2].metrics().connected == 4; }));
  bank[3].stop();
  std::filesystem::remove_all(bank.options(3).data);
  bank.start(3);
  CHECK(eventually([&] { return mentions(bank[3].failure(), "another disk"); }));
  CHECK(bank_total(bank[1]) == 100);
}

TEST_CASE("sharded tcp: an error at the start names the option") {
  tcp_bank bank{1};
  auto const rejects = [&](std::string const& option, auto sharded_options::* member, auto value) {
    sharded_options options = bank.options(1);
    options.*member = value;
    std::string const message = start_error(options);
    INFO(message);
    CHECK(message.starts_with(option + ": "));
  };
  rejects("id", &sharded_options::id, 2U);
  rejects("peers", &sharded_options::peers, "1=nowhere");
  rejects("data", &sharded_options::data, "");
  rejects("shards", &sharded_options::shards, 0U);
  rejects("replicas", &sharded_options::replicas, 7U);
  rejects("clients", &sharded_options::clients, "8379");
  rejects("status", &sharded_options::status, "x");
  rejects("max_moves", &sharded_options::max_moves, 0U);
  rejects("election_timeout", &sharded_options::election_timeout, milliseconds(1));
  CHECK(!std::filesystem::exists(bank.options(1).data));
  rejects("peers", &sharded_options::replicas, 3U);
  rejects("bootstrap", &sharded_options::bootstrap, bootstrap_policy::never);
  bank.start(1);
  rejects("peers", &sharded_options::data, in_memory);
  rejects("data", &sharded_options::peer_listen, free_address());
  bank[1].stop();
  rejects("shards", &sharded_options::shards, 9U);
  CHECK_THROWS_AS(bank_client{"1=127.0.0.1:1"}, service_error);
}

TEST_CASE("sharded tcp: status pages") {
  tcp_bank bank;
  std::string const address = bank.options(1).status = free_address();
  bank.start(1);
  CHECK(mentions(http_get(address, "/readyz"), "bootstrap waits for node 2, 3,"));
  bank.start(2);
  bank.start(3);
  CHECK(eventually([&] { return mentions(http_get(address, "/readyz"), "200 OK"); }));
  CHECK(eventually([&] { return mentions(http_get(address, "/metrics"), "{shard=\"7\"}"); }));
  CHECK(eventually([&] { return mentions(bank[1].metrics_text(), "synod_map_version 1"); }));
  bank[2].stop();
  bank[3].stop();
  CHECK(eventually(
      [&] { return mentions(http_get(address, "/readyz"), "not connected to a majority"); }));
}

TEST_CASE("sharded tcp: in the caller's loop, a callback may throw or destroy the service") {
  tcp_bank bank{1};
  bank.options(1).data = in_memory;
  boost::asio::io_context loop;
  auto node = std::make_unique<bank_node>(loop, bank.options(1));
  call_status last = call_status::done;
  node->call("a", deposit{"a", 1},
             [](reply<std::int64_t> const&) { throw std::domain_error("callback"); });
  node->call("a", deposit{"a", 1}, [&](reply<std::int64_t> const& balance) {
    CHECK(balance.value() == 2);
    CHECK(node->metrics().replicas.size() == 8);
    node->call("a", deposit{"a", 1}, [&](reply<std::int64_t> const& r) { last = r.status(); });
    node.reset();
  });
  CHECK_THROWS_AS(loop.run(), std::domain_error);
  loop.run();
  CHECK(last == call_status::not_running);
}

}  // namespace
}  // namespace shard_tcp
