// SPDX-License-Identifier: BSL-1.0
// Leadership in partial partitions.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "examples/machines/sharded_accounts.hpp"
#include "synod/sharded_cluster.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace sim_partition_test {

using namespace ::synod;
using namespace ::synod::runtime::sharding;

struct five_nodes : cluster_parts {
  static constexpr std::uint32_t shards = 20;

  explicit five_nodes(std::uint64_t seed)
      : cluster_parts({.nodes = 5, .shards = shards, .seed = seed}, ::banking::sharded_accounts{}) {
    pass(10);
  }
  five_nodes(five_nodes const&) = delete;
  five_nodes& operator=(five_nodes const&) = delete;
  ~five_nodes() { hosts_.kill_all(); }

  void pass(std::uint64_t time) { world_.pass(seconds(time)); }
  void cut(std::size_t one, std::size_t other, std::uint64_t time) {
    hosts_.net().between(one, other).cut_until = hosts_.net().between(other, one).cut_until =
        world_.now() + seconds(time);
  }
  void kill(std::size_t id) { hosts_.kill(id, true); }
  std::vector<std::size_t> leaders() const {
    std::vector<std::size_t> all(shards);
    for (std::uint32_t shard = 0; shard < shards; ++shard) all[shard] = hosts_.leader(shard);
    return all;
  }
};

TEST_CASE("a node that reaches one of four peers leads no shard until it reaches all again") {
  five_nodes nodes{GENERATE(1U, 2U, 3U)};
  std::vector<std::size_t> const preferred = nodes.leaders();
  REQUIRE(std::ranges::count(preferred, 1U) > 0);
  for (std::size_t const other : {3U, 4U, 5U}) nodes.cut(1, other, 120);
  nodes.pass(15);
  std::vector<std::size_t> const settled = nodes.leaders();
  CHECK(std::ranges::count(settled, 1U) == 0);
  CHECK(std::ranges::count(settled, 0U) == 0);
  for (int second = 0; second < 100; ++second) {
    nodes.pass(1);
    REQUIRE(nodes.leaders() == settled);
  }
  nodes.pass(30);
  CHECK(nodes.leaders() == preferred);
}

TEST_CASE("a dead node moves no leadership among the others") {
  five_nodes nodes{GENERATE(1U, 2U, 3U)};
  std::vector<std::size_t> const preferred = nodes.leaders();
  nodes.kill(1);
  for (int second = 0; second < 20; ++second) {
    nodes.pass(1);
    std::vector<std::size_t> const now = nodes.leaders();
    for (std::size_t shard = 0; shard < now.size(); ++shard)
      REQUIRE((preferred[shard] == 1 || now[shard] == preferred[shard]));
  }
}

}  // namespace sim_partition_test
// NOLINTEND(bugprone-chained-comparison)
