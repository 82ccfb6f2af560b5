// SPDX-License-Identifier: BSL-1.0
// Backups that sharded nodes serve from frozen states, and restores through staged images.
#include "synod/adapters/files/sharded_backup.hpp"
#include "tests/runtime/shard/blob_rig.hpp"
#include "tests/support/log_script.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

struct backup_rig : blob_rig {
  using blob_rig::blob_rig;

  void fill(std::size_t bytes) {
    for (std::uint32_t shard = 0; shard < shards; ++shard)
      REQUIRE(put(key(shard), bytes + shard) == call_status::done);
  }
  void start_empty() {
    for (std::size_t const id : {1U, 2U, 3U}) wipe(id);
    reset_clients();
    start({1, 2, 3});
  }
  static std::string error_of(std::function<void()> const& attempt) {
    try {
      attempt();
    } catch (service_error const& failure) {
      return failure.what();
    }
    return "";
  }

  test::scratch_directory directory;
  std::string file = directory / "backup";
};

TEST_CASE_METHOD(backup_rig, "pinned backup: works under the divergence alarm") {
  start({1, 2, 3});
  fill(10);
  blobs::host_names = {"one", "two", "three"};
  service.call(key(1), store_host_name{}).value();
  world.pass(seconds(10));
  REQUIRE(put(key(1), 1) == call_status::diverged);
  backup(service, file);
  start_empty();
  restore(service, file);
  CHECK(size_of(key(1)) == 11);
}

TEST_CASE("pinned backup: is of one instant, whenever a node crashes") {
  for (std::uint64_t delay = 0; delay < 60; delay += 6) {
    backup_rig rig;
    rig.start({1, 2, 3});
    for (std::uint32_t shard = 0; shard < backup_rig::shards; ++shard)
      REQUIRE(rig.put(backup_rig::key(shard, "large"), 200'000) == call_status::done);
    std::string const first = backup_rig::key(0);
    std::string const last = backup_rig::key(3);
    auto const written = std::make_shared<std::size_t>(0);
    bool is_writing = true;
    std::function<void()> write = [&] {
      std::string const value(*written + 1, 'x');
      rig.service.transact(on(first, put_blob{first, value}), on(last, put_blob{last, value}),
                           [&, written](auto const& outcome) {
                             if (outcome.done()) ++*written;
                             if (is_writing) write();
                           });
    };
    write();
    rig.world.pass(milliseconds(100));
    std::size_t const before = *written;
    rig.world.after(milliseconds(delay), [&] { rig.kill(1 + delay / 6 % 3); });
    backup(rig.service, rig.file);
    is_writing = false;
    rig.world.pass(seconds(15));
    CHECK(*written > before);
    CHECK(rig.metric(1 + (delay / 6 + 1) % 3, "backups") == 0);

    rig.start_empty();
    restore(rig.service, rig.file);
    CHECK(rig.size_of(first) == rig.size_of(last));
    CHECK(rig.size_of(first) >= before);
    CHECK(rig.size_of(backup_rig::key(2, "large")) == 200'000);
  }
}

TEST_CASE_METHOD(backup_rig,
                 "pinned backup: adds nothing to the replicas' states, and works on a full disk") {
  for (auto& [id, each] : hosts) each.options.snapshot_entries = 1;
  start({1, 2, 3});
  fill(100'000);
  hosts[2].disk->set_capacity(1000);
  world.pass(seconds(2));
  bool is_running = true;
  std::uint64_t largest = 0;
  std::function<void()> sample = [&] {
    largest = std::max(largest, metric(1, "state_bytes"));
    if (is_running) world.after(milliseconds(1), sample);
  };
  sample();
  backup(service, file);
  is_running = false;
  world.pass(milliseconds(5));
  CHECK(largest > 400'000);
  CHECK(largest < 450'000);
}

TEST_CASE_METHOD(backup_rig,
                 "pinned backup: waits for a slow client, but 20 s for a vanished one") {
  start({1, 2, 3});
  fill(1000);
  auto const frozen = [&] {
    return metric(1, "backups") + metric(2, "backups") + metric(3, "backups");
  };
  image_transfer from{runner_of(service), {}, {}};
  from.connect().value();
  REQUIRE(from.capture() == call_status::done);
  world.pass(seconds(45));
  for (std::uint32_t shard = 0; shard < shards; ++shard) CHECK(from.read(shard, 0).done());

  for (std::size_t const id : {1U, 2U, 3U}) cut(client_host, id);
  world.pass(seconds(17));
  CHECK(frozen() > 0);
  world.pass(seconds(4));
  CHECK(frozen() == 0);
  net.heal();
  world.pass(seconds(5));
  CHECK(from.read(0, 0).status() == call_status::not_found);
}

TEST_CASE_METHOD(backup_rig, "staged restore: survives a restart of all nodes before its commit") {
  start({1, 2, 3});
  fill(1000);
  backup(service, file);
  for (auto& [id, each] : hosts) each.options.snapshot_entries = 1;
  start_empty();
  image_transfer to{runner_of(service), {}, {}};
  to.connect().value();
  read_sharded_backup(file, [&](backup_manifest const&, image_chunk const& chunk) {
    to.write(chunk).value();
    to.stage(chunk.shard).value();
  });
  CHECK(size_of(key(1)) == 0);
  world.pass(seconds(3));
  start({1, 2, 3});
  REQUIRE(to.load(detail::unix_microseconds()) == call_status::done);
  for (std::uint32_t shard = 0; shard < shards; ++shard) CHECK(size_of(key(shard)) == 1000 + shard);
  world.pass(seconds(5));
  CHECK(!has_reported("diverged"));
}

TEST_CASE_METHOD(backup_rig, "staged restore: takes shards that are above their quota") {
  start({1, 2, 3});
  for (int i = 0; i < 10; ++i)
    REQUIRE(put(key(0, std::to_string(i)), 400'000) == call_status::done);
  backup(service, file);
  for (auto& [id, each] : hosts) each.options.quota_bytes = 1'000'000;
  start_empty();
  restore(service, file);
  CHECK(size_of(key(0, "9")) == 400'000);
  world.pass(seconds(15));
  CHECK(put(key(0), 10) == call_status::over_quota);
}

TEST_CASE("partial backup: saves the healthy shards only on request") {
  backup_rig rig{1};
  rig.start({1, 2, 3});
  rig.fill(1000);
  std::vector<std::uint32_t> lost =
      rig.network(1).map()->groups_on(rig.network(1).map()->nodes_of(0)[0]);
  std::erase(lost, metadata_group);
  rig.kill(static_cast<std::size_t>(rig.network(1).map()->nodes_of(0)[0].value));
  CHECK(backup_rig::error_of([&] { backup(rig.service, rig.file); })
            .ends_with("such as shard 0; skips_unavailable_shards saves the others, as does "
                       "`synodctl backup --partial`"));
  CHECK(backup(rig.service, rig.file, sharded_backup_options{.skips_unavailable_shards = true})
            .missing_shards == lost);

  rig.start_empty();
  CHECK(restore(rig.service, rig.file).missing_shards == lost);
  for (std::uint32_t shard = 0; shard < backup_rig::shards; ++shard) {
    bool const is_lost = std::ranges::count(lost, shard) != 0;
    CHECK(rig.size_of(backup_rig::key(shard)) == (is_lost ? 0 : 1000 + shard));
    CHECK(rig.put(backup_rig::key(shard), 1) == call_status::done);
  }
}

TEST_CASE_METHOD(backup_rig, "stored formats: a partial backup, and a shard with a staged image") {
  test::stored_fixture const stored{"sharded-partial-2"};
  start({1, 2, 3});
  CHECK(restore(service, stored / "partial.backup").missing_shards.front() == 0);
  CHECK(size_of(key(0)) == 0);
  CHECK(size_of(key(1)) == 1001);

  std::string const saved = test::file_contents(stored / "staged.shard");
  auto const state =
      shard_factory<blobs>()(1, shards)->restored(std::as_bytes(std::span{saved})).value();
  auto const& staged = static_cast<shard_state const&>(*state).contents().staged();
  REQUIRE(staged.has_value());
  CHECK(staged->user.value<blobs>().held.at(key(1)).size() == 1001);
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
