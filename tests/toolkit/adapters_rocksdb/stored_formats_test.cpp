// SPDX-License-Identifier: BSL-1.0
// Directories of earlier and later releases. tests/packaging/compatibility/fixtures/write_log.cpp
// wrote them.
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/adapters_rocksdb/losing_power.hpp"
#include "tests/toolkit/adapters_rocksdb/script.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one

using namespace synod;
using namespace synod::test;

namespace {

namespace stored = adapters::detail;

constexpr std::uint32_t snapshot_size = 2'500'000;

void check_stored_entries(rocksdb_log const& log) {
  REQUIRE(log.last().value == 15);
  for (std::uint64_t i = std::max<std::uint64_t>(log.base().index.value + 1, 2); i < 14; ++i) {
    auto const entry = log.read({{{i}, {i < 11 ? 2u : 4u}}, {i}, entry_kind::payload});
    REQUIRE(entry);
    CHECK(stored::slice_of(payload_reader(*entry).next()).ToString() ==
          "entry " + std::to_string(i));
  }
  CHECK(log.run_at({14})->kind == entry_kind::no_op);
  membership who = three();
  CHECK(log.configuration_before({14}).value().who == who);
  who.add_voter({4});
  CHECK(log.configuration_before({16}).value().who == who);
}

void check_stored_snapshot(rocksdb_log const& log) {
  REQUIRE(log.snapshot() == snapshot_info{{{9}, {2}}, three(), snapshot_size});
  auto const bytes = log.read_snapshot({{{9}, {2}}, 0, snapshot_size, snapshot_size});
  REQUIRE(bytes);
  CHECK(read_frame(1, *bytes, snapshot_size));
  CHECK(bytes->back() == std::byte{249});
}

void check_contents(rocksdb_log const& log, std::string const& name) {
  CHECK(log.incarnation() == splitmix64{7}());
  CHECK(log.hard() == raft::term_and_vote{{5}, node_id{3}}.to_hard_state());
  CHECK(log.note("colour") == "blue");
  CHECK(log.base() == (name == "entries" ? log_position{} : log_position{{6}, {2}}));
  check_stored_entries(log);
  if (name == "snapshot") return check_stored_snapshot(log);
  CHECK_FALSE(log.snapshot());
}

stored::loaded inspect(std::string const& path) {
  std::unique_ptr<::rocksdb::DB> db;
  REQUIRE(stored::open_database_read_only({}, path, db).ok());
  return stored::loader(*db, 4096).load().value();
}

void check_rejected(std::string const& path, errc code, std::string const& text,
                    log_identity const& who = me(), rocksdb_options const& options = small()) {
  auto const before = file_hashes(path);
  attempt const result = try_open(path, who, options);
  INFO(result.why);
  CHECK(result.what.code == code);
  CHECK(has(result.why, text));
  CHECK(has(result.why, "damaged") == (code == errc::corrupt));
  CHECK(file_hashes(path) == before);
}

// Fails the disk at each file operation in turn. Returns the states that were left behind.
std::set<std::string> interrupt_migrations(std::string const& name, bool loses_unsynced_bytes) {
  stored_fixture const here("rocksdb-log-1");
  std::set<std::string> states;
  for (std::uint64_t operations = 0; !states.contains("uninterrupted"); ++operations) {
    CAPTURE(loses_unsynced_bytes, operations);
    fs::remove_all(here.log());
    fs::copy(here / name, here.log());
    losing_power disk{std::chrono::microseconds{0}};
    disk.fail_after(operations);
    rocksdb_options options = small();
    options.env = &disk;
    attempt const first = try_open(here.log(), me(), options);
    INFO(first.why);
    CHECK((first.what.code == errc::ok || first.what.code == errc::write_failed));
    if (!disk.has_failed()) states.insert("uninterrupted");
    if (loses_unsynced_bytes) disk.restore();

    stored::loaded const left = inspect(here.log());
    states.insert(left.format != 1 ? "migrated" : left.leftovers ? "partly copied" : "unchanged");
    if (first.what.code == errc::ok) CHECK(left.format == stored::format_version);
    check_contents(open_log(here.log()), name);
    CHECK_FALSE(inspect(here.log()).leftovers);
  }
  return states;
}

}  // namespace

TEST_CASE("RocksDB logs of every release open with all their contents, and accept writes") {
  std::uint32_t const format = GENERATE(1u, 2u);
  stored_fixture const here("rocksdb-log-" + std::to_string(format));
  for (std::string const name : {"entries", "compacted", "snapshot"}) {
    CAPTURE(format, name);
    REQUIRE(inspect(here / name).format == format);
    {
      rocksdb_log log = open_log(here / name);
      check_contents(log, name);
      recovered_log const held = log.recover().value();
      CHECK(held.life.value == 2);
      CHECK(held.commit.value == 12);
      log_batch batch;
      batch.hard = held.hard;
      batch.truncate_from = log_index{13};  // inside a stored piece
      batch.entries = entry_run{{{13}, {5}}, {13}, entry_kind::no_op};
      log.write(batch, {}, {held.life, 1});
    }
    CHECK(inspect(here / name).format == stored::format_version);
    CHECK(open_log(here / name).run_at({13}).value().first.ballot.value == 5);
  }
  CHECK(open_log(here / "empty").bootstrap(three()));
}

TEST_CASE("a migration survives a write error at every file operation") {
  CHECK(interrupt_migrations("compacted", false) ==
        std::set<std::string>{"unchanged", "migrated", "uninterrupted"});
}

TEST_CASE("a migration with a snapshot survives power loss at every file operation", "[heavy]") {
  CHECK(interrupt_migrations("snapshot", true) ==
        std::set<std::string>{"unchanged", "partly copied", "migrated", "uninterrupted"});
}

TEST_CASE("format 1 is not migrated unless it passes every check") {
  stored_fixture const here("rocksdb-log-1");
  std::string const path = here / "entries";
  SECTION("another node") { check_rejected(path, errc::not_empty, "node 1", {"test", {2}}); }
  SECTION("a voter with id 0") { check_rejected(here / "voter-zero", errc::bad_input, "id 0"); }
  SECTION("missing entries") {
    std::unique_ptr<::rocksdb::DB> db;
    REQUIRE(stored::open_database({}, path, db).ok());
    REQUIRE(db->Delete({}, stored::key{stored::table::entries, 5}).ok());
    db.reset();
    check_rejected(path, errc::corrupt, "log index 8");
  }
  SECTION("damage that RocksDB takes for the end of its write-ahead log") {
    for (auto const& file : fs::directory_iterator(path)) {
      if (file.path().extension() != ".log") continue;
      std::fstream(file.path(), std::ios::in | std::ios::out).seekp(5).put('\x70');  // a length
    }
    check_rejected(path, errc::corrupt, "was on disk");
  }
}

TEST_CASE("a RocksDB log or snapshot that is too new is reported as that") {
  stored_fixture const here("newer");
  log_identity const who{"fixture", {1}};
  check_rejected(here / "rocksdb-log/node-1/log", errc::bad_input, "log format 99 is too new", who);
  std::string const path = here / "rocksdb-snapshot/node-1/log";
  rocksdb_options options = small();
  options.max_snapshot_version = 98;
  check_rejected(path, errc::bad_input, "snapshot format 99 is too new", who, options);
  options.max_snapshot_version = 99;
  CHECK(try_open(path, who, options).what.code == errc::ok);
}

TEST_CASE("a damaged version is not mistaken for a newer RocksDB log format") {
  stored_fixture const here("rocksdb-log-2");
  std::unique_ptr<::rocksdb::DB> db;
  REQUIRE(stored::open_database({}, here / "entries", db).ok());
  std::string identity;
  REQUIRE(db->Get({}, "i", &identity).ok());
  identity[5] = 99;
  REQUIRE(db->Put({}, "i", identity).ok());
  db.reset();
  check_rejected(here / "entries", errc::corrupt, "record 'i'");
}
// NOLINTEND(bugprone-chained-comparison)
