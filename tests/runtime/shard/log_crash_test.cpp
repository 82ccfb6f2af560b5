// SPDX-License-Identifier: BSL-1.0
// The shared log on the crashing file system of the file log's tests.
#include "synod/runtime/shard/log/file_device.hpp"
#include "tests/runtime/shard/log_support.hpp"
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;
using namespace synod::test::shared_log;

namespace {

using test_journal = wal::journal<sharding::group_files<memory_files>>;

// Writes only when the storage syncs.
struct manual_writer {
  void issue(auto const& change) { change(queue); }
  void drain() {
    for (wal::queued_batch batch; !failed() && queue.has_work();) {
      queue.take(batch);
      if (journal.write(batch, {}).code == errc::ok) synced = batch.sequence;
    }
    while (!failed() && journal.release_file(1)) continue;
  }
  std::uint64_t durable() const { return synced; }
  bool failed() const { return !failure().empty(); }
  std::string const& failure() const { return journal.why(); }
  auto const& files() const { return journal.files(); }

  test_journal journal;
  wal::write_queue queue{};
  std::uint64_t synced = 0;
};

auto try_simulated(simulated_disk& disk, std::string& why) {
  auto const make = [](test_journal&& journal) {
    return std::make_unique<sharding::file_device<manual_writer>>(
        manual_writer{std::move(journal)});
  };
  return sharding::open_on_files(memory_files{disk}, me(), {7, test_segment_bytes, 4096},
                                 {2048, 4096, 8192}, make, why);
}
std::unique_ptr<group_storage> open_simulated(simulated_disk& disk) {
  std::string why;
  auto storage = try_simulated(disk, why);
  INFO(why);
  REQUIRE(storage);
  return std::move(storage).value();
}

std::size_t used(simulated_disk const& disk) {
  std::size_t bytes = 0;
  for (auto const& file : disk.files) bytes += file.second.size();
  return bytes;
}

constexpr group_id group_count = 12;

struct node_model {
  std::array<std::shared_ptr<memory_log>, group_count> logs{};
  std::array<node_id, group_count> replicas{};
  std::vector<std::byte> map;

  bool matches(group_storage& storage) const {
    std::vector<group_id> live;
    for (group_id id = 0; id < group_count; ++id) {
      if (storage.replica_of(id) != replicas[id]) return false;
      if (logs[id]) live.push_back(id);
    }
    byte_view const held = storage.record("map");
    if (storage.groups() != live || map != std::vector<std::byte>(held.begin(), held.end()))
      return false;
    return std::all_of(live.begin(), live.end(), [&](group_id id) {
      return difference(*logs[id], storage.open(id, replicas[id])).empty();
    });
  }
};

// Seeded operations on three busy groups and nine quiet ones. Keeps the model after each.
class many_group_run {
 public:
  many_group_run(simulated_disk& disk, std::uint64_t seed, node_model const& initial = {})
      : storage(open_simulated(disk)), models{initial}, disk_(disk), random_(seed) {
    for (group_id id = 0; id < group_count; ++id) {
      if (initial.logs[id]) restart(id, models[0]);
    }
  }
  void go(int steps) {
    for (int i = 0; i < steps && storage->failure().code == errc::ok; ++i) {
      node_model model = models.back();
      step(static_cast<group_id>(random_.below(random_.below(4) == 0 ? group_count : 3)), model);
      models.push_back(std::move(model));
      storage->flush({});
      if (random_.below(2) == 0) (void)storage->sync();
      take_completions();
    }
  }
  /// Requires that the files hold the state after some step, not before the last completed one.
  node_model const& check(disk_content files, int completed) const {
    simulated_disk after;
    after.files = std::move(files);
    auto const reopened = open_simulated(after);
    auto const found = std::find_if(models.begin() + completed, models.end(),
                                    [&](node_model const& m) { return m.matches(*reopened); });
    REQUIRE((found != models.end()));
    std::size_t in_files = 0;
    for (auto const& log : found->logs) {
      if (log && log->snapshot() && log->snapshot()->bytes > 4096) ++in_files;
    }
    for (auto const& file : after.files) in_files -= has(file.first, "snapshot") ? 1u : 0u;
    REQUIRE(in_files == 0);
    return *found;
  }

  std::unique_ptr<group_storage> storage;
  std::vector<node_model> models;

 private:
  struct driver {
    script operations{0};
    life stored_life;
    life model_life;
    std::vector<int> step_of_write;
  };

  void restart(group_id id, node_model& model) {
    drivers_[id] = {script(random_()),
                    storage->open(id, model.replicas[id]).recover()->life,
                    model.logs[id]->recover()->life,
                    {}};
  }
  void step(group_id id, node_model& model) {
    auto& log = model.logs[id];
    if (random_.below(30) == 0) {
      model.map = random_bytes(random_, 100);
      storage->put_record("map", model.map);
    } else if (!log) {
      model.replicas[id] = {model.replicas[id].value + 1};
      REQUIRE(storage->open(id, model.replicas[id]).bootstrap(three()));
      log = std::make_shared<memory_log>(duration{}, 1024);
      REQUIRE(log->bootstrap(three()));
      restart(id, model);
    } else if (random_.below(id < 3 ? 40 : 3) == 0) {
      storage->erase(id);
      log.reset();
    } else {
      log = std::make_shared<memory_log>(*log);
      driver& d = drivers_[id];
      deed const op = d.operations.next(*log);
      if (op.does == deed::what::write) d.step_of_write.push_back(static_cast<int>(models.size()));
      carry_out(op, *log, {d.model_life, d.step_of_write.size()});
      carry_out(op, storage->open(id, model.replicas[id]), {d.stored_life, d.step_of_write.size()});
    }
  }
  void take_completions() {
    std::vector<group_id> progressed;
    storage->poll({}, progressed);
    for (group_id const id : progressed) {
      auto const last =
          static_cast<std::size_t>(settle(storage->open(id, storage->replica_of(id))));
      disk_.completed = std::max(disk_.completed, drivers_[id].step_of_write.at(last - 1));
    }
  }

  simulated_disk& disk_;
  splitmix64 random_;
  std::array<driver, group_count> drivers_;
};

disk_content after_crash(simulated_disk const& disk, std::size_t operations, splitmix64& random,
                         disk_content initial = {}) {
  disk_after_crash crashed(std::move(initial));
  for (std::size_t k = 0; k < operations; ++k) crashed.follow(disk.history[k]);
  return crashed.content(all_fates[random.below(std::size(all_fates))], random);
}

void crash_at_every_operation(std::uint64_t seed) {
  simulated_disk disk;
  many_group_run run(disk, seed);
  std::size_t const opening = disk.history.size();
  run.go(160);
  splitmix64 random(seed);
  disk_after_crash crashed;
  for (std::size_t k = 0; k < disk.history.size(); ++k) {
    crashed.follow(disk.history[k]);
    for (fate const how : all_fates) {
      if (k < opening && how == fate::elsewhere) continue;  // a misplaced first header is damage
      CAPTURE(seed, k, static_cast<int>(how));
      run.check(crashed.content(how, random), disk.history[k].completed);
      if (crashed.pending().empty()) break;
    }
  }
  CHECK(wal::read_header(disk.files["segment-1"])->sequence > 1);  // it was reclaimed
}

}  // namespace

TEST_CASE("a crash at any operation leaves a prefix of the writes of all groups",
          "[shared_log_discards_needed_batch][shared_log_completes_early]") {
  crash_at_every_operation(1);
}

TEST_CASE("the shared log survives repeated crashes", "[shared_log_forgets_tombstones]") {
  splitmix64 random(1);
  disk_content files;
  node_model model;
  for (std::uint64_t boot = 1; boot <= 40; ++boot) {
    simulated_disk disk;
    disk.files = files;
    many_group_run run(disk, boot, model);
    REQUIRE(run.storage->boot_count() == life{boot});
    std::size_t const opening = disk.history.size();
    run.go(60);
    auto const k = opening + static_cast<std::size_t>(random.below(disk.history.size() - opening));
    files = after_crash(disk, k, random, files);
    model = run.check(files, disk.history[k].completed);
  }
}

TEST_CASE("a write to the shared log may be torn at any byte") {
  simulated_disk disk;
  auto const storage = open_simulated(disk);
  disk_content const before = disk.files;
  appender(*storage, 0).append(10);
  appender(*storage, 1).append(10);
  REQUIRE(storage->sync().code == errc::ok);
  disk_operation const& write = disk.history[last_write(disk.history)];
  std::set<std::size_t> survivors;
  for (std::size_t cut = 0; cut < 800; ++cut) {
    simulated_disk after;
    after.files = before;
    disk_after_crash::put(after.files, write.name, write.offset, byte_view{write.bytes}.first(cut));
    survivors.insert(open_simulated(after)->groups().size());
  }
  CHECK(survivors == std::set<std::size_t>{0, 2});
}

TEST_CASE("the shared log stops at a failed write and loses nothing") {
  for (std::size_t k = 0; k < 40; ++k) {
    simulated_disk disk;
    many_group_run run(disk, 5);
    disk.fails_at = disk.history.size() + k;
    run.go(100);
    REQUIRE(run.storage->failure().code == errc::write_failed);
    CHECK(has(run.storage->failure_text(), "the disk has failed"));
    std::size_t const attempts = disk.tried_after_failure;
    CHECK(run.storage->open(99, {1}).failure());
    CHECK(run.storage->sync().code == errc::write_failed);
    CHECK(disk.tried_after_failure == attempts);
    splitmix64 random(k);
    run.check(after_crash(disk, disk.history.size(), random), disk.completed);
  }
}

TEST_CASE("a group may change or crash while it is being copied",
          "[shared_log_keeps_stale_copy][shared_log_discards_before_copy_ends]") {
  for (int change_at = 14; change_at < 28; ++change_at) {
    simulated_disk disk;
    auto const storage = open_simulated(disk);
    appender large(*storage, 0);
    auto const fill = [&](std::size_t size) {
      for (std::uint64_t term = 1; term <= 10; ++term) large.append(size, {term});
    };
    fill(6000);
    for (int i = 0; i < 34; ++i) {
      if (i == change_at && i % 2 == 0) large.log.compact({4});
      if (i == change_at && i % 2 == 1) {
        log_batch batch;
        batch.truncate_from = log_index{2};
        large.write(batch, {});
        fill(5);
      }
      storage->put_record("map", {});
      REQUIRE(storage->sync().code == errc::ok);
      if (i < change_at - 1 || i > change_at + 4) continue;
      simulated_disk after;
      after.files = disk.files;
      REQUIRE(difference(large.log, open_simulated(after)->open(0, {1})) == "");
    }
  }
}

TEST_CASE("idle groups pin no segments", "[shared_log_pins_segments]") {
  simulated_disk disk;
  auto const storage = open_simulated(disk);
  for (group_id id = 1; id <= 100; ++id) appender(*storage, id).append(100);
  appender busy(*storage, 0);
  for (int i = 0; i < 400; ++i) {
    busy.append(7000);
    busy.log.compact(busy.log.last());
    REQUIRE(storage->sync().code == errc::ok);
  }
  std::size_t used = 0;
  std::size_t written = 0;
  for (auto const& file : disk.files) used += file.second.size();
  for (auto const& operation : disk.history) written += operation.bytes.size();
  CHECK(used < 500'000);
  CHECK(written < std::size_t{3} * 400 * 7000);
  CHECK(open_simulated(disk)->groups().size() == 101);
}

TEST_CASE("an idle shared log returns the space of erased groups, and can use it again",
          "[idle_shared_log_keeps_garbage]") {
  simulated_disk disk;
  auto const storage = open_simulated(disk);
  appender kept(*storage, 0);
  for (int i = 0; i < 4; ++i) kept.append(5000, {static_cast<std::uint64_t>(i + 1)});
  std::size_t files = 0;
  for (int round = 0; round < 10; ++round) {
    appender leaving(*storage, 1);
    for (int i = 0; i < 100; ++i) {
      leaving.append(7000);
      REQUIRE(storage->sync().code == errc::ok);
    }
    CHECK(used(disk) > 700'000);
    if (round == 2) files = disk.files.size();
    storage->erase(1);
    for (int i = 0; i < 20; ++i) REQUIRE(storage->sync().code == errc::ok);
    std::size_t const operations = disk.history.size();
    REQUIRE(storage->sync().code == errc::ok);
    CHECK(disk.history.size() == operations);
    storage->put_record("map", {});  // as the writer's thread marks the last batch
    REQUIRE(storage->sync().code == errc::ok);
    CHECK(used(disk) < 6 * test_segment_bytes);
  }
  CHECK(disk.files.size() <= files + 2);
  simulated_disk after;
  after.files = disk.files;
  CHECK(difference(kept.log, open_simulated(after)->open(0, {1})) == "");
}

TEST_CASE("an erased group's space returns although the other groups are larger",
          "[shared_log_keeps_erased_groups]") {
  simulated_disk disk;
  auto const storage = open_simulated(disk);
  appender kept(*storage, 0);
  appender leaving(*storage, 1);
  for (int round = 0; round < 48; ++round) {
    for (int i = 0; i < 3; ++i) (round < 33 ? kept : leaving).append(7000);
    REQUIRE(storage->sync().code == errc::ok);
  }
  CHECK(used(disk) > 1'500'000);
  storage->erase(1);
  for (int i = 0; i < 400; ++i) REQUIRE(storage->sync().code == errc::ok);
  for (int i = 0; i < 2; ++i) {
    storage->put_record("map", {});
    REQUIRE(storage->sync().code == errc::ok);
  }
  CHECK(used(disk) < 1'300'000);
  CHECK(difference(kept.log, storage->open(0, {1})) == "");
}

TEST_CASE("damage before the tail of the shared log is reported, not cut off") {
  simulated_disk disk;
  for (int boot = 0; boot < 3; ++boot) open_simulated(disk);
  disk.files["segment-1"][2 * wal::block_bytes + 100] ^= std::byte{1};
  disk.history.clear();
  std::string why;
  CHECK(try_simulated(disk, why).error().code == errc::corrupt);
  CHECK(has(why, "segment-1: damaged at offset 8192"));
  CHECK(disk.history.empty());
}
