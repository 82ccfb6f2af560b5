// SPDX-License-Identifier: BSL-1.0
// A service, a sharded service and coordination: three nodes on sockets and files, and a client.
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "examples/machines/sharded_accounts.hpp"
#include "synod/client.hpp"
#include "synod/coordination.hpp"
#include "synod/service.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_service.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/named.hpp"
#include "tests/support/stored_fixture.hpp"

namespace {

namespace co = synod::coordination;
using banking::sharded_accounts;

std::string free_address() { return "127.0.0.1:" + std::to_string(synod::test::free_port()); }

template <class Node, class Options = synod::service_options>
class cluster {
 public:
  explicit cluster(Options common = {}) : options_(3, common), nodes_(3) {
    std::string const peers =
        "1=" + free_address() + ",2=" + free_address() + ",3=" + free_address();
    for (std::size_t i = 0; i < 3; ++i) {
      Options& one = options_[i];
      one.id = i + 1;
      one.peers = peers;
      one.clients = free_address();
      one.data = directory_ / std::to_string(one.id);
      one.election_timeout = std::chrono::milliseconds(300);
      one.events = {};
      start(i);
    }
  }

  synod::client_options client() const {
    return {.servers = options_[0].clients + "," + options_[1].clients + "," + options_[2].clients,
            .call_timeout = synod::test::hang_guard(),
            .events = {}};
  }
  void stop(std::size_t index) { nodes_[index].reset(); }
  void restart_all() {
    for (auto& node : nodes_) node.reset();
    for (std::size_t i = 0; i < 3; ++i) start(i);
  }
  void stop_leader() {
    REQUIRE(synod::test::eventually([&] {
      for (auto& node : nodes_) {
        if (node->metrics().who_leads.leads) return node.reset(), true;
      }
      return false;
    }));
  }

 private:
  void start(std::size_t index) { nodes_[index] = std::make_unique<Node>(options_[index]); }

  synod::test::scratch_directory directory_;
  std::vector<Options> options_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

}  // namespace

TEST_CASE("a service loses its leader, restarts, and keeps every write") {
  cluster<synod::service<sharded_accounts>> nodes;
  synod::client<sharded_accounts> bank{nodes.client()};
  CHECK(bank.call(banking::deposit{"ann", 100}).value() == 100);
  nodes.stop_leader();
  CHECK(bank.call(banking::debit{"ann", 30}).value() == 70);
  CHECK(bank.call(banking::debit{"ann", 71}).status() == synod::call_status::aborted);
  nodes.restart_all();
  CHECK(bank.call(banking::balance_of{"ann"}).value() == 70);
}

TEST_CASE("transfers between shards are atomic, without a node and after a restart") {
  synod::sharded_options options;
  options.shards = 8;
  cluster<synod::sharded_service<sharded_accounts>, synod::sharded_options> nodes{options};
  synod::sharded_client<sharded_accounts> bank{nodes.client()};
  auto const transfer = [&](std::string const& to, std::int64_t amount) {
    return bank.transact(synod::on("ann", banking::debit{"ann", amount}),
                         synod::on(to, banking::credit{to, amount}));
  };
  REQUIRE(bank.call("ann", banking::deposit{"ann", 100}));
  for (char const* to : {"bob", "cat", "dan"}) REQUIRE(transfer(to, 10));
  nodes.stop(0);
  REQUIRE(transfer("bob", 20));
  CHECK(transfer("bob", 51).status() == synod::call_status::aborted);
  nodes.restart_all();
  CHECK(bank.call("ann", banking::balance_of{"ann"}).value() == 50);
  CHECK(bank.call("bob", banking::balance_of{"bob"}).value() == 30);
}

TEST_CASE("a lock, a queue and the store outlast their leader") {
  cluster<synod::service<co::machine>> nodes;
  synod::client<co::machine> client{nodes.client()};
  auto const first = synod::test::named(co::mutex{client, "billing"}.lock().value()).token();
  REQUIRE(co::queue{client}.produce({"orders", "42", "two chairs"}));
  nodes.stop_leader();

  auto const guard = co::mutex{client, "billing"}.lock().value();
  CHECK(guard.token().value > first.value);
  auto orders = co::queue{client}.consumer("orders", "billing");
  auto const order = orders.receive().value();
  co::atomic bill{.holding = {first},
                  .acknowledge = {order.receipt},
                  .writes = {co::store_calls::put{"invoice/" + order.key, order.body}}};
  CHECK_FALSE(client.call(bill));
  bill.holding = {guard.token()};
  CHECK(client.call(bill));
  CHECK(co::store{client}.get("invoice/42").value().value().value == "two chairs");
}

TEST_CASE("a view is stale while its client reaches only a minority") {
  cluster<synod::service<co::machine>> nodes;
  synod::client<co::machine> client{nodes.client()};
  auto const view = co::registry{client, "cache"}.follow().value();
  nodes.stop(0);
  nodes.stop(1);
  int stale_in_a_row = 0;  // longer than a reconnection takes
  CHECK(synod::test::eventually(
      [&] { return (stale_in_a_row = view.is_stale() ? stale_in_a_row + 1 : 0) == 300; }));
  nodes.restart_all();
  CHECK(synod::test::eventually([&] { return !view.is_stale(); }));
}
