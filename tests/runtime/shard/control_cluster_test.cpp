// SPDX-License-Identifier: BSL-1.0
// Rebalancing with real nodes.
#include <algorithm>
#include <string>

#include "examples/machines/sharded_accounts.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/support/catch.hpp"

namespace control_cluster_test {
using synod::milliseconds;
using synod::seconds;

struct funded_bank : synod::sharded_cluster<banking::sharded_accounts> {
  explicit funded_bank(synod::sharded_cluster_options const& options) : sharded_cluster(options) {
    for (int i = 0; i < 20; ++i)
      call(std::to_string(i), banking::deposit{std::to_string(i), 5}).value();
  }

  void check_settled() {
    wait_until_balanced({.timeout = seconds(60)}).value();
    pass(seconds(15));
    auto placed = status().value().shards;
    for (std::uint32_t shard = 0; shard < placed.size(); ++shard) {
      CAPTURE(shard);
      auto& nodes = placed[shard].nodes;
      CHECK(leader(shard).value_or(0) == nodes[0]);
      std::sort(nodes.begin(), nodes.end());
      CHECK(nodes_of(shard) == nodes);
      CHECK(is_asleep(shard));
    }
    std::int64_t sum = 0;
    for (std::int64_t const part : query_all(banking::total{}).value()) sum += part;
    CHECK(sum == 100);
  }
};

TEST_CASE("rebalancing: all nodes are replaced at once") {
  for (std::size_t const nodes : {1U, 2U, 3U}) {
    CAPTURE(nodes);
    funded_bank bank{{.nodes = nodes, .shards = 4}};
    for (std::uint64_t id = 1; id <= nodes; ++id)
      bank.replace_node(id, bank.start_joining(id + 3)).value();
    bank.check_settled();
    CHECK(bank.status()->moves_done == 5 * nodes);
    CHECK_FALSE(bank.runs(1));
  }
}

TEST_CASE("rebalancing: a node that was down drops what moved, and leads again") {
  funded_bank bank{{.nodes = 3}};
  bank.kill(2);
  bank.add_node(bank.start_joining(4)).value();
  bank.wait_until_balanced({.timeout = seconds(60)}).value();
  bank.pass(seconds(5));
  bank.start(2);
  bank.check_settled();
}

TEST_CASE("rebalancing: the target or the whole cluster crashes during a move") {
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    CAPTURE(seed);
    funded_bank bank{{.nodes = 3, .shards = 4, .seed = seed}};
    bank.add_node(bank.start_joining(4)).value();
    while (bank.status()->moves_active == 0) bank.pass(milliseconds(5));
    bank.pass(milliseconds(seed * 17 % 120));
    bank.kill(4);
    if (seed % 3 == 0) {
      bank.drain_node(4).value();
    } else if (seed % 3 == 1) {
      bank.replace_node(4, bank.start_joining(5)).value();
    } else {
      for (std::uint64_t id = 1; id <= 3; ++id) bank.kill(id);
      for (std::uint64_t id = 1; id <= 4; ++id) bank.start(id);
    }
    bank.check_settled();
  }
}

}  // namespace control_cluster_test
