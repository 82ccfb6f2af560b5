// SPDX-License-Identifier: BSL-1.0
// Which servers a client accepts.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include "synod/runtime/node/cluster_choice.hpp"

#include <cstdint>
#include <string>

#include "tests/support/catch.hpp"

namespace synod::test::choice {

using runtime::cluster_choice;
using runtime::cluster_identity;

cluster_identity cluster(std::uint64_t id, std::uint64_t lineage, std::uint64_t restored = 0) {
  cluster_identity made{id, restored, 0, lineage, true};
  if (lineage != 0) made.names = {lineage};
  return made;
}
bool names(std::string const& text, char const* server) { return text.find(server) != text.npos; }

TEST_CASE("cluster choice: follows restores forward only", "[clients_mix_clusters]") {
  cluster_choice client;
  CHECK(client.check("a:1", cluster(1, 7)).empty());
  CHECK(names(client.check("b:1", cluster(2, 8)), "a:1"));
  CHECK(names(client.check("b:1", cluster(2, 8, 100)), "another cluster"));
  CHECK(names(client.check("b:1", {}), "not part of"));
  client.lose("a:1");
  CHECK(client.check("c:1", cluster(3, 7, 100)).empty());
  CHECK_FALSE(client.is_current(cluster(1, 7)));
  CHECK(client.check("c:2", cluster(3, 7)).empty());  // it has yet to catch up
  for (char const* const stopped : {"c:1", "c:2"}) client.lose(stopped);
  CHECK(client.check("d:1", cluster(4, 7, 200)).empty());
  for (auto const& earlier : {cluster(1, 7), cluster(3, 7, 100)})
    CHECK(names(client.check("a:1", earlier), "before the restore"));
  client.lose("d:1");
  CHECK(client.check("e:1", cluster(5, 0, 300)).empty());  // from a backup without an ID
}

TEST_CASE("cluster choice: tells clusters without an ID apart by their disks") {
  cluster_choice client;
  CHECK(client.check("a:1", {}).empty());
  CHECK(client.check("a:1", {.disks = {{1, 11}, {2, 12}}}).empty());
  CHECK_FALSE(client.check("b:1", {.disks = {{2, 22}, {3, 13}}}).empty());
  CHECK(client.check("a:3", {.id = 5, .disks = {{1, 11}, {2, 12}, {3, 13}}}).empty());
  CHECK_FALSE(client.check("b:1", {.disks = {{2, 22}, {3, 13}}}).empty());
  CHECK(client.check("a:2", {.recovered = 9, .disks = {{1, 11}, {2, 12}}}).empty());
  CHECK(names(client.check("a:1", {.disks = {{1, 11}, {2, 12}}}), "before the restore"));
}

TEST_CASE("cluster choice: a survey needs agreement or a majority of the list",
          "[clients_choose_any_cluster]") {
  cluster_choice client;
  auto const stale = GENERATE(cluster(2, 8), cluster(2, 0, 100), cluster_choice::of_older_node(),
                              cluster_choice::of_sharded_node());
  client.note("b:1", cluster(1, 7));
  client.note("a:1", stale);
  std::string const conflict = client.choose(3);
  CHECK((names(conflict, "a:1") && names(conflict, "b:1")));
  client.note("c:1", cluster(1, 7));
  CHECK(client.choose(3).empty());
  CHECK_FALSE(client.check("a:1", stale).empty());
  CHECK(client.check("c:1", cluster(1, 7)).empty());
}

TEST_CASE("cluster choice: a survey waits for a bootstrap beside another cluster") {
  cluster_choice client;
  cluster_identity const waiting{.disks = {{1, 11}}, .is_waiting = true};
  for (char const* const own : {"a:1", "a:2"}) client.note(own, waiting);
  client.note("b:1", {.id = 5, .disks = {{1, 21}}});
  CHECK_FALSE(client.choose(3).empty());
  client.note("b:1", {.id = 6, .disks = {{2, 12}, {3, 13}}});  // node 1 is only late
  CHECK(client.choose(3).empty());
}

TEST_CASE("cluster choice: a survey takes a successor only once it outnumbers the old nodes",
          "[clients_prefer_a_copy]") {
  cluster_choice client;
  for (char const* const old : {"a:1", "a:2"}) client.note(old, cluster(1, 7));
  client.note("b:1", cluster(2, 7, 100));
  client.lose("a:2");
  std::string const conflict = client.choose(4);
  CHECK((names(conflict, "a:1") && names(conflict, "b:1")));
  client.note("b:2", cluster(2, 7, 100));
  CHECK(client.choose(4).empty());
  CHECK_FALSE(client.check("a:1", cluster(1, 7)).empty());
}

TEST_CASE("cluster choice: a running client stays with its cluster beside a restored copy",
          "[clients_prefer_a_copy]") {
  cluster_choice client;
  for (char const* const own : {"a:1", "a:2"}) CHECK(client.check(own, cluster(1, 7)).empty());
  client.lose("a:1");
  CHECK(names(client.check("b:1", cluster(2, 7, 100)), "a:2"));
  CHECK(client.is_current(cluster(1, 7)));
  client.lose("a:2");
  CHECK(client.check("b:1", cluster(2, 7, 100)).empty());
}

TEST_CASE("cluster choice: accepts older nodes until the upgrade is complete") {
  cluster_choice client;
  cluster_identity upgrading = cluster(1, 7);
  upgrading.excludes_older_nodes = false;
  auto const older = cluster_choice::of_older_node();
  for (auto const& each : {older, upgrading, older, cluster(1, 7)})
    CHECK(client.check("a:1", each).empty());
  CHECK_FALSE(client.check("b:1", older).empty());
}

}  // namespace synod::test::choice
// NOLINTEND(bugprone-chained-comparison)
