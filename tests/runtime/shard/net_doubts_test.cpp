// SPDX-License-Identifier: BSL-1.0
// Transactions whose decider is lost, and edits of nodes.
#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/runtime/shard/recovery/begin_recovery.hpp"
#include "synod/sim/detail/disk_testing.hpp"
#include "tests/runtime/shard/blob_rig.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

struct reserve_seat {
  std::string key;
};
struct count_seats {};
struct seats {
  using calls = synod::calls<reserve_seat, count_seats>;
  std::uint32_t taken = 0;

  void apply(reserve_seat const&) { ++taken; }
  void prepare(transaction, reserve_seat const&) { ++taken; }
  void commit(transaction, reserve_seat const&) {}
  void abort(transaction, reserve_seat const&) { --taken; }
  std::uint32_t query(count_seats const&) const { return taken; }
};

struct seat_rig : net_rig {
  struct caller final : sharded<seats> {
    explicit caller(shard_calls& to) : sharded(to) {}
  };

  explicit seat_rig(std::uint32_t replicas, bool has_other_disks = false) : net_rig(replicas) {
    for (auto& [id, each] : hosts) {
      if (has_other_disks) wipe(id);
      each.make_state = shard_factory<seats>();
      each.machine = program_of<seats>();
    }
    start({1, 2, 3});
  }
  seat_rig(seat_rig const&) = delete;
  seat_rig& operator=(seat_rig const&) = delete;
  ~seat_rig() { kill_all(); }

  call_status change(metadata::command const& request) {
    return wait_for_step<void>(runner_of(service), {},
                               [&](auto const& then) {
                                 metadata::admin_request{runner_of(service).calls(), {}}.change(
                                     request, then);
                               })
        .status();
  }

  caller service{runner_of(client({.servers = "h:21,h:22,h:23"}, program_of<seats>())).calls()};
};

TEST_CASE("a transaction whose decider is lost is listed, passed by a backup, and resolved",
          "[backup_keeps_prepared_effects]") {
  seat_rig rig{1};
  shard_map const map = *rig.network(1).map();
  node_id const lost = map.row(0)[0];
  group_id kept = 1;
  while (map.row(kept)[0] == lost) ++kept;
  std::string const key = blob_rig::key(kept);
  participant const part =
      keyed_participant<seats>(on(key, reserve_seat{key}), net_rig::shards, action::prepare);
  transaction const id{7, 7};
  rig.kill(static_cast<std::size_t>(lost.value));
  transaction_step const step{id,         net_rig::shards,          step_kind::prepare, false,
                              part.locks, {{part.what, part.call}}, decider_ref{0, 0}};
  runner_of(rig.service)
      .calls()
      .send(kept, delivery::exactly_once, request_bytes(step), {}, [](call_status, byte_view) {});
  rig.world.pass(seconds(15));

  transaction_review const review{runner_of(rig.service)};
  CHECK(review.prepared({kept}, true).value().at(id).at(kept).keys == std::vector{key});
  CHECK(review.resolve(id, true) == call_status::busy);
  synod::detail::scratch_directory folder;
  std::string const path = folder.subdirectory("backups") + "/partial";
  CHECK(synod::backup(rig.service, path, sharded_backup_options{true}).omitted_transactions == 1);

  std::vector<std::size_t> survivors{1, 2, 3};
  std::erase(survivors, lost.value);
  std::vector<node_report> reports;
  for (std::size_t const each : survivors) {
    rig.kill(each);
    reports.push_back(collect_report(*rig.hosts[each].disk, "c", {each}).value());
  }
  recovery_plan plan;
  REQUIRE_FALSE(plan_recovery(reports, {{lost}, 1000}, plan));
  for (std::size_t const each : survivors)
    REQUIRE_FALSE(recovery_directory{*rig.hosts[each].disk, "c", {each}}.apply(plan));
  rig.start({survivors[0], survivors[1]});
  rig.world.pass(seconds(15));
  CHECK(rig.service.call(blob_rig::key(0), reserve_seat{}).status() ==
        call_status::shard_unavailable);
  CHECK(review.resolve(id, true) == call_status::done);
  CHECK(review.resolve(id, false) == call_status::not_found);
  CHECK(rig.service.call(key, count_seats{}).value() == 1);

  image_transfer to{runner_of(rig.service), {}, std::source_location::current()};
  CHECK_THROWS_AS(recreate_shards(to, {kept}, ""), service_error);
  CHECK_THROWS_AS(recreate_shards(to, {}, path), service_error);
  seat_rig other{1, true};
  synod::backup(other.service, path + "-other");
  CHECK_THROWS_WITH(
      recreate_shards(to, {}, path + "-other"),
      path +
          "-other: the backup is of another cluster; if this one was restored from that, "
          "pass --other-cluster to `synodctl shards recreate`");
  CHECK(recreate_shards(to, {0}, path + "-other", 0, true) == std::vector<group_id>{0});
  CHECK(rig.service.call(blob_rig::key(0), reserve_seat{}).done());

  seat_rig restored{1};
  synod::restore(restored.service, path);
  CHECK(restored.service.call(key, count_seats{}).value() == 0);
}

TEST_CASE("a backup names its cluster even if an initial node has never started") {
  blob_rig rig;
  rig.start({1, 2});
  REQUIRE(rig.network(1).cluster_id() == 0);
  synod::detail::scratch_directory folder;
  std::string const path = folder.subdirectory("backups") + "/early";
  synod::backup(rig.service, path);
  CHECK(read_sharded_backup(path, [](auto const&, auto const&) {}).cluster_id != 0);

  rig.start({3});
  REQUIRE(rig.network(1).cluster_id() != 0);
  image_transfer to{runner_of(rig.service), {}, std::source_location::current()};
  CHECK(recreate_shards(to, {}, path).empty());
}

TEST_CASE("the settings of sharded nodes change at once, and a drain can be cancelled") {
  seat_rig rig{3};
  auto const edit = [&](char const* entries) {
    return rig.change(metadata::update_nodes{entries});
  };
  CHECK(edit("1/zone=a,2/zone=a") == call_status::too_few_zones);
  CHECK(edit("1=h:12") == call_status::already_exists);
  CHECK(edit("1/weight=2,9/weight=2") == call_status::not_found);
  CHECK(edit("1/learner") == call_status::not_supported);
  for (char const* const bad :
       {"", "1", "1/weight=0", "1/zone=a/zone=b", "1/zone=a,1/zone=b", "1=h:0"})
    CHECK(edit(bad) == call_status::invalid_argument);
  CHECK(rig.service.status()->version == 1);

  REQUIRE(edit("1=h:12/weight=3,2=h:11") == call_status::done);
  for (std::size_t const id : {1U, 2U}) {
    rig.kill(id);
    rig.hosts[id].options.peers = "1=h:12/zone=a,2=h:11,3=h:13";
  }
  rig.start({1, 2});
  rig.world.pass(seconds(5));
  CHECK(rig.has_reported("`peers` has 1/zone=a, but the cluster has 1/zone=;"));
  CHECK(rig.network(3).metrics().connected == 2);

  REQUIRE(rig.service.replace_node(3, "4=h:14").done());
  REQUIRE(rig.change(metadata::cancel_drain{{3}}) == call_status::done);
  cluster_status const now = rig.service.status().value();
  CHECK(now.is_balanced);
  CHECK(now.nodes.size() == 3);
  CHECK(now.nodes[0].weight == 3);
  CHECK(rig.change(metadata::cancel_drain{{4}}) == call_status::not_found);
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
