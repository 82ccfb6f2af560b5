// SPDX-License-Identifier: BSL-1.0
// The shared log on real files.
#include "synod/adapters/files/detail/shared_log.hpp"
#include "synod/adapters/files/file_log.hpp"
#include "tests/runtime/shard/log_support.hpp"
#include "tests/support/stored_fixture.hpp"

using namespace synod;
using namespace synod::test;
using namespace synod::test::shared_log;

namespace {

adapters::shared_log_options small_segments() { return {.entropy = 7, .segment_bytes = 64u << 10}; }

std::unique_ptr<group_storage> open_directory(std::string const& path) {
  std::string why;
  auto storage = adapters::open_shared_log(path, me(), small_segments(), why);
  INFO(why);
  REQUIRE(storage);
  return std::move(storage).value();
}
void check_rejected(std::string const& path, log_identity const& who, errc code, char const* text) {
  auto const before = file_hashes(path);
  std::string why;
  CHECK(adapters::open_shared_log(path, who, small_segments(), why).error().code == code);
  INFO(why);
  CHECK(has(why, text));
  CHECK((file_hashes(path) == before));
}
adapters::file_log_options single_group_options() {
  adapters::file_log_options options;
  options.segment_bytes = 64u << 10;
  return options;
}

// Must keep producing the contents of the fixture shared-log-1.
void write_sample(group_storage& storage) {
  for (group_id id = 0; id < 3; ++id) {
    appender group(storage, id);
    for (std::size_t size = 0; size < 5; ++size) group.append(size);
    std::vector<std::byte> state(id == 0 ? 100'000 : 100, std::byte{'s'});
    REQUIRE(seal_frame(1, state.size() - frame_overhead, state));
    group.log.keep_snapshot({{{4}, {1}}, three(), state.size()}, state);
    group.log.compact({3});
  }
  storage.erase(2);
  for (int i = 0; i < 40; ++i) {
    storage.put_record("map", std::vector<std::byte>(10));
    REQUIRE(storage.sync().code == errc::ok);
  }
  log_batch vote;
  vote.hard = {{5, 2, 1}};
  appender(storage, sharding::metadata_group).write(vote, {});
}

}  // namespace

TEST_CASE("a group of the shared log conforms") {
  scratch_directory const scratch;
  CHECK(check_storage(
      [&](std::uint64_t disk) { return one_group(open_directory(scratch / std::to_string(disk))); },
      storage_check_options{.rounds = 2, .timeout = seconds(60)}));
}

TEST_CASE("format 1 of the shared log opens") {
  stored_fixture const fixture("shared-log-1");
  auto const stored = open_directory(fixture.log());
  auto const expected = open_directory(fixture / "expected");
  write_sample(*expected);
  CHECK(stored->boot_count() == life{2});
  CHECK(stored->disk_id() == expected->disk_id());
  CHECK(stored->record("map").size() == 10);
  CHECK(stored->replica_of(2) == node_id{1});
  REQUIRE(stored->groups() == std::vector<group_id>{0, 1, sharding::metadata_group});
  for (group_id const id : stored->groups()) {
    CHECK(difference(stored->open(id, {1}), expected->open(id, {1})) == "");
  }
}

TEST_CASE("a shared log that cannot be used is left unchanged") {
  stored_fixture const fixture("shared-log-1");
  std::string const path = fixture.log();
  check_rejected(path, {"test", {2}}, errc::not_empty, "belongs to node 1");
  check_rejected(path, {std::string(246, 'x'), {1}}, errc::bad_option, "245 bytes");
  {
    std::string why;
    auto const lock = adapters::posix_files::open(path, why);
    check_rejected(path, me(), errc::duplicate, "in use");
  }
  fs::remove(path + "/group-snapshot-1");
  check_rejected(path, me(), errc::corrupt, "the snapshot of group 0 is missing");
  {
    std::string why;
    auto log = adapters::file_log::open(path, {"test (sharded)", {1}}, single_group_options(), why);
    REQUIRE(log);
    std::vector<std::byte> entry(framed_bytes(1));
    frame_entry(std::vector{std::byte{2}}, entry.data());
    log_batch batch;
    batch.entries = entry_run{{next(log->last()), {}}, next(log->last())};
    log->write(batch, {entry, 1}, {log->recover()->life, 1});
  }
  check_rejected(path, me(), errc::bad_input, "shared log format 2 is too new");
}

TEST_CASE("sharded and single-group logs reject each other") {
  stored_fixture const fixture("shared-log-1");
  auto const before = file_hashes(fixture.log());
  CHECK(has(try_to_open<adapters::file_log>(fixture.log(), me(), single_group_options()).why,
            "belongs to node 1 of cluster 'test (sharded)'"));
  CHECK((file_hashes(fixture.log()) == before));
  REQUIRE(
      opened<adapters::file_log>(fixture / "single", single_group_options()).bootstrap(three()));
  check_rejected(fixture / "single", me(), errc::not_empty, "belongs to node 1 of cluster 'test',");
}

TEST_CASE("a damaged snapshot file stops the shared log") {
  stored_fixture const fixture("shared-log-1");
  std::fstream(fixture.log() + "/group-snapshot-1").seekp(70'000).put('!');
  auto const storage = open_directory(fixture.log());
  group_log const& log = storage->open(0, {1});
  CHECK(log.memory_bytes() < 1000);
  CHECK(log.read_snapshot({{{4}, {1}}, 0, 10, 100'000}));
  CHECK(!log.read_snapshot({{{4}, {1}}, 90'000, 10, 100'000}));
  CHECK(storage->failure().code == errc::corrupt);
  CHECK(has(storage->failure_text(), "group-snapshot-1: damaged at offset 65536"));
}

TEST_CASE("an idle shared log notices that its files are gone") {
  for (char const* const name : {"", "/LOCK", "/segment-1"}) {
    scratch_directory const scratch;
    auto const storage = open_directory(scratch.log());
    CHECK(fs::status(scratch.log()).permissions() == fs::perms::owner_all);
    CHECK(storage->available_bytes());
    fs::rename(scratch.log() + name, scratch / "moved");
    std::vector<group_id> progressed;
    for (int i = 0; i < 2; ++i) storage->poll(storage->next_completion().value(), progressed);
    CHECK(storage->failure().code == errc::write_failed);
    CHECK(has(storage->failure_text(), "deleted or moved"));
  }
}
