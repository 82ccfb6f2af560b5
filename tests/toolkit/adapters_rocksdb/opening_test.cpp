// SPDX-License-Identifier: BSL-1.0
// What may be opened, and what every error says.
#include <fstream>

#include "tests/toolkit/adapters_rocksdb/script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// Of all files; RocksDB may drop some meanwhile.
std::uintmax_t size_of(std::string const& directory) {
  std::uintmax_t sum = 0;
  for (auto const& file : fs::directory_iterator(directory)) {
    std::error_code gone;
    std::uintmax_t const size = file.file_size(gone);
    if (!gone) sum += size;
  }
  return sum;
}
/// RocksDB frees what is dropped in threads of its own.
bool comes_below(std::uintmax_t bytes, std::string const& directory) {
  return comes_true([&] { return size_of(directory) < bytes; });
}

}  // namespace

TEST_CASE("what is no directory of ours is left alone") {
  scratch_directory here;
  SECTION("a file") {
    std::ofstream(here.log()) << "text";
    attempt const a = try_open(here.log());
    CHECK(a.what.code == errc::bad_option);
    CHECK(has(a.why, "is not a directory"));
  }
  SECTION("a path through a file") {
    std::ofstream(here.log()) << "text";
    attempt const a = try_open(here.log() + "/below");
    CHECK(a.what.code == errc::write_failed);
    CHECK(has(a.why, here.log()));
  }
  SECTION("a place where nothing can be made") {
    attempt const a = try_open("/proc/synod");
    CHECK(a.what.code == errc::write_failed);
    CHECK(has(a.why, "/proc/synod"));
  }
  SECTION("another program's database") {
    ::rocksdb::Options o;
    o.create_if_missing = true;
    std::unique_ptr<::rocksdb::DB> db;
    REQUIRE(adapters::detail::open_database(o, here.log(), db).ok());
    REQUIRE(db->Put({}, "a", "b").ok());
    db.reset();
    attempt const a = try_open(here.log());
    CHECK(a.what.code == errc::not_empty);
    CHECK(has(a.why, "not a synod log"));
  }
}

TEST_CASE("a founding that was interrupted begins anew") {
  scratch_directory here;
  ::rocksdb::Options o;
  o.create_if_missing = true;
  std::unique_ptr<::rocksdb::DB> db;
  REQUIRE(adapters::detail::open_database(o, here.log(), db).ok());
  db.reset();
  rocksdb_log log = open_log(here.log());
  CHECK(log.bootstrap(three()));
}

TEST_CASE("options out of their range are named") {
  scratch_directory here;
  auto const refused = [&](auto change, std::string const& name) {
    rocksdb_options o = small();
    change(o);
    attempt const a = try_open(here.log(), me(), o);
    CHECK(a.what.code == errc::bad_option);
    CHECK(has(a.why, name));
  };
  refused([](auto& o) { o.write_buffer_bytes = 1000; }, "write_buffer_bytes");
  refused([](auto& o) { o.block_cache_bytes = std::size_t{2} << 30; }, "block_cache_bytes");
  refused([](auto& o) { o.snapshot_part_bytes = 1; }, "snapshot_part_bytes");
  refused([](auto& o) { o.log_chunk_bytes = 63; }, "log_chunk_bytes");
  CHECK(has(try_open(here.log(), {"", {1}}).why, "cluster"));
  CHECK(has(try_open(here.log(), {std::string(256, 'c'), {1}}).why, "cluster"));
  CHECK_FALSE(fs::exists(here.log()));
}

TEST_CASE("no log files of RocksDB's pile up, and space that was freed is given back") {
  scratch_directory here;
  rocksdb_log log = open_log(here.log());
  REQUIRE(log.bootstrap(three()));
  life const in_life = log.recover()->life;
  splitmix64 draw(1);
  auto const content = random_bytes(draw, 4000);
  std::vector<std::byte> entry(framed_bytes(content.size()));
  frame_entry(content, entry.data());
  log_batch batch;
  batch.hard = {{1}};
  std::uint64_t sequence = 0;
  for (int round = 0; round < 40; ++round) {  // 80 MB in all, of which 2 MB are ever in use
    for (int i = 0; i < 500; ++i) {
      batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::payload};
      log.write(batch, payload{entry, 1}, {in_life, ++sequence});
      if (i % 50 == 0) settle_on_disk(log);
    }
    auto const state = framed_snapshot(draw, 10'000);
    log.keep_snapshot({{log.last(), {1}}, three(), state.size()}, state);
    settle_on_disk(log);
    log.compact(log.last());
    settle_on_disk(log);
  }
  CHECK(comes_below(16u << 20, here.log()));
  CHECK(comes_true([&] { return log.memory_bytes() < (8u << 20); }));
  CHECK_FALSE(fs::exists(fs::path(here.log()) / "LOG"));
}

TEST_CASE("the space of a snapshot is given back when a newer one has come") {
  scratch_directory here;
  rocksdb_options o = small();
  o.snapshot_part_bytes = 256u << 10;
  rocksdb_log log = open_log(here.log(), o);
  REQUIRE(log.bootstrap(three()));
  life const in_life = log.recover()->life;
  splitmix64 draw(1);
  auto const state = framed_snapshot(draw, 8u << 20);
  log_batch batch;
  batch.hard = {{1}};
  std::uint64_t sequence = 0;
  for (int round = 0; round < 16; ++round) {
    batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::no_op};
    log.write(batch, {}, {in_life, ++sequence});
    log.keep_snapshot({{log.last(), {1}}, three(), state.size()}, state);
    settle_on_disk(log);
    CHECK(log.snapshot()->at.index == log.last());
  }
  CHECK(comes_below(5 * state.size(), here.log()));
}
