// SPDX-License-Identifier: BSL-1.0
// The log on plain files keeps the laws of a durable log, on the system's files.
#include "tests/support/durable_log_crashes.hpp"
#include "tests/support/durable_log_laws.hpp"
#include "tests/toolkit/file_log/script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

std::size_t count_files(std::string const& directory, std::string const& kind) {
  std::size_t n = 0;
  for (auto const& file : fs::directory_iterator(directory)) {
    n += file.path().filename().string().starts_with(kind) ? 1u : 0u;
  }
  return n;
}

}  // namespace

TEST_CASE("files are used again, and a snapshot that is replaced goes") {
  scratch_directory here;
  file_log log = open_log(here.log());
  REQUIRE(log.bootstrap(three()));
  life const in_life = log.recover()->life;
  splitmix64 draw(1);
  std::vector<std::byte> entry(framed_bytes(4000));
  frame_entry(random_bytes(draw, 4000), entry.data());
  log_batch batch;
  std::uint64_t sequence = 0;
  for (int round = 0; round < 20; ++round) {  // 4 MB in all, of which 200 KB are ever in use
    for (int i = 0; i < 50; ++i) {
      batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::payload};
      log.write(batch, payload{entry, 1}, {in_life, ++sequence});
      if (i % 5 == 0) settle_on_disk(log);
    }
    auto const state = framed_snapshot(draw, 10'000);
    log.keep_snapshot({{log.last(), {1}}, three(), state.size()}, state);
    settle_on_disk(log);
    log.compact(log.last());
    settle_on_disk(log);
  }
  CHECK(count_files(here.log(), "segment-") <= 10);
  CHECK(count_files(here.log(), "snapshot-") == 1);
}

TEST_CASE("what is left of a snapshot that did not come in whole goes at the next start") {
  scratch_directory here;
  splitmix64 draw(1);
  auto const bytes = framed_snapshot(draw, 300'000);
  {
    file_log log = open_log(here.log());
    REQUIRE(log.bootstrap(three()));
    auto const held = log.recover();
    log_batch batch;
    batch.chunk = snapshot_chunk{{{30}, {4}}, 0, 250'000, bytes.size()};
    log.write(batch, payload{std::span{bytes}.first(250'000), 0}, {held->life, 1});
    settle_on_disk(log);
  }
  CHECK(count_files(here.log(), "snapshot-") == 1);
  CHECK(open_log(here.log()).recover());
  CHECK(count_files(here.log(), "snapshot-") == 0);
}

TEST_CASE("an orderly end marks the last write, so that damage of it is noticed", "[O-REC]") {
  scratch_directory here;
  REQUIRE(open_log(here.log()).bootstrap(three()));
  std::fstream file(fs::path(here.log()) / "segment-1",
                    std::ios::binary | std::ios::in | std::ios::out);
  file.seekp(4096 + 100);
  file.put('\x55');
  file.close();
  attempt const a = try_open(here.log());
  CHECK(a.what == error{errc::corrupt, "", 4096});
  CHECK(has(a.why, here.log() + ": segment-1: damaged at offset 4096"));
}

TEST_CASE("a directory that is none of ours is refused, and options out of range are named") {
  scratch_directory here;
  auto const refused = [&](auto change, std::string const& name) {
    file_log_options o = small();
    change(o);
    attempt const a = try_open(here.log(), me(), o);
    CHECK(a.what.code == errc::bad_option);
    CHECK(has(a.why, name));
  };
  refused([](auto& o) { o.segment_bytes = 1000; }, "segment_bytes");
  refused([](auto& o) { o.snapshot_part_bytes = 1; }, "snapshot_part_bytes");
  refused([](auto& o) { o.log_chunk_bytes = 63; }, "log_chunk_bytes");
  CHECK(has(try_open(here.log(), {"", {1}}).why, "cluster"));
  CHECK_FALSE(fs::exists(here.log()));

  attempt const nowhere = try_open("/proc/synod");
  CHECK(nowhere.what.code == errc::write_failed);
  CHECK(has(nowhere.why, "/proc/synod"));
  std::ofstream(here / "text") << "text";
  CHECK(try_open(here / "text").what.code == errc::bad_option);
  CHECK(try_open(here / "text/below").what.code == errc::write_failed);
  attempt const other = try_open(here / "");
  CHECK(other.what.code == errc::not_empty);
  CHECK(has(other.why, "text"));
}
