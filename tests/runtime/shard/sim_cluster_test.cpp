// SPDX-License-Identifier: BSL-1.0
#include <cstdint>
#include <stdexcept>
#include <vector>

#include "examples/machines/sharded_accounts.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/support/catch.hpp"

namespace sim_cluster_test {

using namespace ::banking;
using namespace ::synod;
using cluster = sharded_cluster<sharded_accounts>;

TEST_CASE("sharded_cluster: serves through crashes and cuts, then sleeps") {
  cluster bank{{.shards = 1}};
  CHECK(bank.call("ann", deposit{"ann", 5}).value() == 5);
  std::uint64_t const first = bank.leader(0).value();
  bank.kill(first);
  CHECK(!bank.runs(first));
  CHECK(bank.call("ann", deposit{"ann", 5}).value() == 10);

  std::uint64_t const second = bank.leader(0).value();
  bank.cut(second);
  CHECK(bank.call("ann", balance_of{"ann"}).not_done());
  bank.start(first);
  CHECK(bank.call("ann", deposit{"ann", 5}).value() == 15);
  CHECK(bank.state(second, 0).balances.at("ann") == 10);
  CHECK(!bank.is_asleep(0));

  bank.reconnect(second);
  bank.pass(seconds(20));
  CHECK(bank.state(second, 0).balances.at("ann") == 15);
  CHECK(bank.is_asleep(0));
}

TEST_CASE("sharded_cluster: a new node replaces a dead one") {
  cluster bank{{.shards = 2, .zones = 3}};
  bank.call("ann", deposit{"ann", 5}).value();
  bank.kill(1);
  CHECK_THROWS_AS(bank.start_joining(4, "/weight=heavy"), service_error);
  bank.replace_node(1, bank.start_joining(4)).value();
  bank.wait_until_balanced().value();
  CHECK(bank.nodes_of(0) == std::vector<std::uint64_t>{2, 3, 4});
  bank.kill(2);
  CHECK(bank.new_client().call("ann", balance_of{"ann"}).value() == 5);
}

TEST_CASE("sharded_cluster: calls end when their client or the cluster does") {
  int ended = 0;
  auto const then = [&](reply<std::int64_t> const& response) { ended += response.done() ? 0 : 1; };
  {
    cluster bank{{.nodes = 1}};
    auto& other = bank.new_client();
    other.call("ann", deposit{"ann", 5}, then);
    bank.kill(other);
    CHECK(ended == 1);
    CHECK(other.call("ann", total{}).status() == call_status::not_running);
    bank.call("ann", deposit{"ann", 5}, then);
  }
  CHECK(ended == 2);
}

TEST_CASE("sharded_cluster: keeps running after a callback throws") {
  cluster bank{{.nodes = 1}};
  bank.call("ann", deposit{"ann", 5},
            [](reply<std::int64_t> const&) { throw std::range_error{""}; });
  CHECK_THROWS_AS(bank.pass(seconds(5)), std::range_error);
  CHECK(bank.call("ann", balance_of{"ann"}).value() == 5);
}

TEST_CASE("sharded_cluster: the seed determines the run") {
  auto const end_of = [](std::uint64_t seed) {
    cluster bank{{.shards = 2, .seed = seed}};
    bank.query_all(total{}).value();
    return bank.now().ns;
  };
  CHECK(end_of(1) == end_of(1));
  CHECK(end_of(1) != end_of(2));
}

TEST_CASE("sharded_cluster: rejects invalid options") {
  for (sharded_cluster_options const& bad : {sharded_cluster_options{.nodes = 0},
                                             {.nodes = 1000},
                                             {.shards = 0},
                                             {.replicas = 4},
                                             {.zones = 2}})
    CHECK_THROWS_AS(cluster{bad}, service_error);
}

}  // namespace sim_cluster_test
