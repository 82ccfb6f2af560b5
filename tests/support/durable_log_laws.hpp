// SPDX-License-Identifier: BSL-1.0
// Test cases that any durable log passes: it answers as the one in memory does, before and after a
// start, and its directory is its own. For whoever includes this, once a program, behind a header
// that says which log it is: `durable_log`, `durable_log_options`, `small()`, `open_log`,
// `try_open`, `copy_live`.
#pragma once

#include <sys/wait.h>

#include <atomic>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "synod/store/check_storage.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/log_script.hpp"
#include "tests/support/worker.hpp"

namespace synod::test {

// Asserts what synod's logs promise beyond the storage laws: a complete `recovered_log`, `hard()`,
// `last()` and `outstanding()`.
struct audited_log : durable_log {
  explicit audited_log(durable_log&& log) : durable_log(std::move(log)) {}

  std::uint64_t incomplete = 0;

  result<recovered_log> recover() {
    auto const held = durable_log::recover();
    REQUIRE(held);
    audit(held->hard);
    if (last() == log_index{}) return held;
    CHECK(held->commit >= log_index{1});
    if (!held->runs.empty()) CHECK(held->runs.front().first.index == next(base().index));
    log_index const oldest = std::max(base().index, log_index{1});
    CHECK(held->configurations.front() == configuration_before(next(oldest)));
    return held;
  }
  void write(log_batch const& batch, payload entries, write_id id) noexcept {
    durable_log::write(batch, entries, id);
    ++incomplete;
    audit(batch.hard);
  }
  std::optional<completion> poll(instant now) noexcept {
    auto const done = durable_log::poll(now);
    if (done) CHECK(outstanding() == --incomplete);
    return done;
  }
  void audit(hard_state const& expected) const {
    CHECK(hard() == expected);
    CHECK((last() == base().index || run_at(last())));
    CHECK_FALSE(run_at(next(last())));
  }
};

TEST_CASE("the log passes the storage conformance check", "[O-REC]") {
  scratch_directory here;
  durable_log_options o = small();
  o.log_chunk_bytes = GENERATE(1u << 20, 64u);
  CAPTURE(o.log_chunk_bytes);
  auto const open = [&](std::uint64_t disk) {
    if (disk != 0) fs::remove_all(here / std::to_string(disk - 1));
    return audited_log(open_log(here / std::to_string(disk), o));
  };
  CHECK(check_storage(open, {.rounds = 12, .steps = 150, .timeout = minutes(1)}));
}

TEST_CASE("the log passes the storage conformance check with crashes", "[O-REC]") {
  scratch_directory here;
  fs::path const image = here / "crashed";
  auto const directory = [&](std::uint64_t disk) { return here / std::to_string(disk); };
  auto const open = [&](std::uint64_t disk) {
    if (fs::exists(image)) {
      fs::remove_all(directory(disk));
      fs::rename(image, directory(disk));
    }
    return audited_log(open_log(directory(disk)));
  };
  auto const crash = [&](audited_log&, std::uint64_t disk) { copy_live(directory(disk), image); };
  storage_report const report = check_storage(open, crash, {.rounds = 1, .timeout = minutes(1)});
  REQUIRE(report);
  CHECK(report.not_exercised.empty());
}

TEST_CASE("a synced snapshot and compaction are durable without a later write", "[O-REC]") {
  scratch_directory here;
  splitmix64 draw(1);
  auto const bytes = framed_snapshot(draw, 100);
  snapshot_info const info{{{1}, {0}}, three(), bytes.size()};
  {
    durable_log log = open_log(here.log());
    REQUIRE(log.bootstrap(three()));
    REQUIRE(log.recover());
    log.keep_snapshot(info, bytes);
    settle_on_disk(log);
  }
  {
    durable_log log = open_log(here.log());
    CHECK(log.snapshot() == info);
    REQUIRE(log.recover());
    log.compact(info.at.index);
    settle_on_disk(log);
  }
  CHECK(open_log(here.log()).base() == info.at);
}

TEST_CASE("a log is opened with chunks of another size than it was written with") {
  scratch_directory here;
  durable_log_options o = small();
  std::string written;
  entry_run const all{{{2}, {1}}, {9}, entry_kind::payload};
  for (std::size_t const chunk : {1u << 20, 64u, 1u << 10}) {
    o.log_chunk_bytes = chunk;
    durable_log log = open_log(here.log(), o);
    if (written.empty()) {
      REQUIRE(log.bootstrap(three()));
      auto const held = log.recover();
      std::vector<std::byte> bytes(8 * framed_bytes(40));
      for (std::size_t i = 0; i < 8; ++i) {
        std::vector<std::byte> const content(40, static_cast<std::byte>(i));
        frame_entry(content, bytes.data() + i * framed_bytes(40));
      }
      log_batch batch;
      batch.hard = {{1}};
      batch.entries = all;
      log.write(batch, payload{bytes, 8}, {held->life, 1});
      written = bytes_at(log, all);
      settle_on_disk(log);
    }
    CHECK(bytes_at(log, all) == written);
    CHECK(log.read(all).has_value() == (chunk > 64));
  }
}

TEST_CASE("what can be read does not wait for the disk, and completions do") {
  scratch_directory here;
  durable_log_options slow = small();
  slow.sync_delay = milliseconds(250);  // longer than this thread may be held up
  durable_log log = open_log(here.log(), slow);
  REQUIRE(log.bootstrap(three()));
  auto const held = log.recover();
  REQUIRE(held);
  std::uint64_t const before = log.syncs();
  log_batch batch;
  batch.hard = {{1}};
  for (std::uint64_t n = 1; n <= 64; ++n) {
    batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::no_op};
    log.write(batch, {}, {held->life, n});
    CHECK(log.last() == log_index{1 + n});
  }
  CHECK_FALSE(log.poll({}));
  CHECK(log.outstanding() == 64);
  CHECK(settle_on_disk(log) == 64);
  CHECK(log.outstanding() == 0);
  // Group commit: what came in during the first sync went with the second.
  CHECK(log.syncs() - before <= 3);
}

TEST_CASE("much behind a slow sync goes to disk in order, in several batches", "[O-REC]") {
  scratch_directory here;
  durable_log_options slow = small();
  slow.sync_delay = milliseconds(20);
  splitmix64 draw(1);
  auto const snapshot = framed_snapshot(draw, 20'000);
  std::optional<durable_log> log = open_log(here.log(), slow);
  REQUIRE(log->bootstrap(three()));
  auto const held = log->recover();
  std::uint64_t const before = log->syncs();
  std::vector<std::byte> bytes(framed_bytes(65'536));
  log_batch batch;
  batch.hard = {{1}};
  std::string written;
  for (std::uint64_t n = 1; n <= 320; ++n) {
    frame_entry(random_bytes(draw, 65'536), bytes.data());
    batch.entries = entry_run{{next(log->last()), {1}}, next(log->last()), entry_kind::payload};
    log->write(batch, payload{bytes, 1}, {held->life, n});
    written.append(reinterpret_cast<char const*>(bytes.data()), bytes.size());
    if (n == 1) REQUIRE(log->sync().code == errc::ok);
    if (n == 100) log->keep_snapshot({{{50}, {1}}, three(), snapshot.size()}, snapshot);
  }
  entry_run const all{{{2}, {1}}, {321}, entry_kind::payload};
  std::uint64_t done = 0;
  while (done < 200) {
    if (auto const c = log->poll({})) CHECK(c->id() == write_id{held->life, ++done});
  }
  CHECK(log->outstanding() > 0);
  copy_live(here.log(), here / "crashed");
  std::uint64_t on_disk = open_log(here / "crashed").last().value;
  CHECK(on_disk >= done + 1);
  CHECK(bytes_at(open_log(here / "crashed"), {{{2}, {1}}, {on_disk}, entry_kind::payload}) ==
        written.substr(0, (on_disk - 1) * bytes.size()));
  while (done < 320) {
    if (auto const c = log->poll({})) CHECK(c->id() == write_id{held->life, ++done});
  }
  CHECK(log->syncs() - before >= 6);  // 20 MiB in batches of 4, and the first
  CHECK(bytes_at(*log, all) == written);
  while (!log->snapshot()) (void)log->poll({});
  log.reset();
  log = open_log(here.log());
  CHECK(log->snapshot() == snapshot_info{{{50}, {1}}, three(), snapshot.size()});
  CHECK(bytes_at(*log, all) == written);
}

TEST_CASE("progress is told from the log's own thread") {
  scratch_directory here;
  std::atomic<int> told{0};
  std::atomic<bool> elsewhere{true};
  durable_log_options o = small();
  o.on_progress = [&, owner = std::this_thread::get_id()] {
    if (std::this_thread::get_id() == owner) elsewhere = false;
    ++told;
  };
  durable_log log = open_log(here.log(), o);
  REQUIRE(log.bootstrap(three()));
  // The thread tells after it has let `bootstrap` go on.
  CHECK(synod::test::eventually([&] { return told >= 1; }));
  CHECK(elsewhere);
}

TEST_CASE("the commit index is kept with the next write, and never beyond the log") {
  scratch_directory here;
  {
    durable_log log = open_log(here.log());
    REQUIRE(log.bootstrap(three()));
    auto const held = log.recover();
    log_batch batch;
    batch.hard = {{1}};
    batch.entries = entry_run{{{2}, {1}}, {5}, entry_kind::no_op};
    log.committed({4});
    log.write(batch, {}, {held->life, 1});
    settle_on_disk(log);
    log.committed({99});
  }
  CHECK(open_log(here.log()).recover()->commit == log_index{5});
}

TEST_CASE("a part of a snapshot that comes in can be read before it is on disk") {
  scratch_directory here;
  durable_log_options slow = small();
  slow.sync_delay = milliseconds(250);
  durable_log log = open_log(here.log(), slow);
  REQUIRE(log.bootstrap(three()));
  auto const held = log.recover();
  splitmix64 draw(1);
  auto const bytes = framed_snapshot(draw, 5000);
  log_batch batch;
  batch.hard = {{4}};
  log_position const at{{30}, {4}};
  batch.who = three();
  for (std::uint32_t half = 0; half < 2; ++half) {
    std::uint32_t const n = half == 0 ? 2000 : static_cast<std::uint32_t>(bytes.size()) - 2000;
    batch.chunk = snapshot_chunk{at, half * 2000u, n, bytes.size()};
    log.write(batch, payload{std::span{bytes}.subspan(half * 2000u, n), 0}, {held->life, half + 1});
  }
  CHECK_FALSE(log.poll({}));
  REQUIRE(log.snapshot());
  CHECK(log.snapshot()->at == at);
  CHECK(log.base() == at);
  auto const read = log.read_snapshot({at, 1000, 3000, bytes.size()});
  REQUIRE(read);
  CHECK(std::equal(read->begin(), read->end(), bytes.begin() + 1000));
}

TEST_CASE("a snapshot that is no whole frame fails its write, and nothing follows", "[O-SNAP]") {
  splitmix64 draw(1);
  auto const right = framed_snapshot(draw, 5000);
  auto wrong = right;
  SECTION("a bit of the payload") { wrong[4000] ^= std::byte{1}; }
  SECTION("a bit of the version") { wrong[5] ^= std::byte{1}; }
  SECTION("a bit of the length") { wrong[9] ^= std::byte{1}; }
  SECTION("a bit of the letters") { wrong[0] ^= std::byte{1}; }
  SECTION("cut short") { wrong.resize(wrong.size() - 1); }
  SECTION("cut within the header") { wrong.resize(20); }
  SECTION("a byte too many") { wrong.push_back({}); }
  scratch_directory here;
  durable_log log = open_log(here.log());
  REQUIRE(log.bootstrap(three()));
  auto const held = log.recover();
  log_batch batch;
  batch.hard = {{4}};
  batch.chunk =
      snapshot_chunk{{{30}, {4}}, 0, static_cast<std::uint32_t>(wrong.size()), wrong.size()};
  batch.who = three();
  log.write(batch, payload{wrong, 0}, {held->life, 1});
  REQUIRE(log.failure());
  CHECK(log.failure()->which == write_id{held->life, 1});
  CHECK(log.last_error() != "");
  log_batch later;
  later.hard = {{9}};
  log.write(later, {}, {held->life, 2});
  CHECK(log.sync().code == errc::ok);
  CHECK_FALSE(log.poll({}));
  CHECK_FALSE(log.snapshot());
  log = open_log(here / "other");
  CHECK(open_log(here.log()).hard() == hard_state{});
}

TEST_CASE("a directory is founded once, and keeps who it is") {
  scratch_directory here;
  std::uint64_t const incarnation = open_log(here.log()).incarnation();
  CHECK(incarnation != 0);
  durable_log_options other = small();
  other.entropy = 8;
  CHECK(open_log(here.log(), other).incarnation() == incarnation);
  fs::remove_all(here.log());
  CHECK(open_log(here.log(), other).incarnation() != incarnation);  // wiped: another one
}

TEST_CASE("directories that are given no entropy get different IDs") {
  scratch_directory here;
  durable_log_options unseeded = small();
  unseeded.entropy = 0;
  std::uint64_t const first = open_log(here.log(), unseeded).incarnation();
  fs::remove_all(here.log());
  CHECK(open_log(here.log(), unseeded).incarnation() != first);
}

TEST_CASE("another cluster's or another node's directory is refused, and both are named") {
  scratch_directory here;
  REQUIRE(open_log(here.log()).bootstrap(three()));
  attempt const cluster = try_open(here.log(), {"other", {1}});
  CHECK(cluster.what.code == errc::not_empty);
  CHECK(has(cluster.why, "'test'"));
  CHECK(has(cluster.why, "'other'"));
  attempt const node = try_open(here.log(), {"test", {2}});
  CHECK(node.what.code == errc::not_empty);
  CHECK(has(node.why, "node 1 of"));
  CHECK(has(node.why, "node 2 of"));
  CHECK(try_open(here.log()).why == "");
}

TEST_CASE("worker: finds a directory in use", "[.]") {
  std::string const path = worker_word();
  if (path.empty()) return;
  attempt const a = try_open(path);
  std::_Exit(a.what.code == errc::duplicate && has(a.why, "in use") ? 0 : 1);
}

TEST_CASE("a directory in use is refused, in this process and from another one") {
  scratch_directory here;
  durable_log const log = open_log(here.log());
  attempt const again = try_open(here.log());
  CHECK(again.what.code == errc::duplicate);
  CHECK(has(again.why, "in use"));
  int status = 0;
  waitpid(start_worker("worker: finds a directory in use", here.log()), &status, 0);
  CHECK(status == 0);
}

TEST_CASE("a log is founded once, by members that make sense") {
  scratch_directory here;
  durable_log log = open_log(here.log());
  CHECK(log.bootstrap({}).error().code == errc::empty);
  membership twice = three();
  twice.members.push_back({.node = {2}, .incoming = true});
  CHECK(log.bootstrap(twice).error().code == errc::bad_input);
  REQUIRE(log.bootstrap(three()));
  log = open_log(here / "elsewhere");
  log = open_log(here.log());
  CHECK(log.bootstrap(three()).error().code == errc::not_empty);
}

TEST_CASE("each start is a life of its own, on disk before it is handed out") {
  scratch_directory here;
  REQUIRE(open_log(here.log()).bootstrap(three()));
  for (std::uint64_t n = 1; n <= 3; ++n) {
    durable_log log = open_log(here.log());
    CHECK(log.recover()->life == life{n});
    copy_live(here.log(), here / "copy");
    CHECK(open_log(here / "copy").recover()->life == life{n + 1});
  }
}

TEST_CASE("notes are kept") {
  scratch_directory here;
  {
    durable_log log = open_log(here.log());
    CHECK_FALSE(log.note("peer 2"));
    log.put_note("peer 2", "one");
    log.put_note("peer 2", "two");
    log.put_note("peer 3", std::string("\0x", 2));
    CHECK(log.note("peer 2") == "two");
    CHECK(log.sync().code == errc::ok);
  }
  durable_log const log = open_log(here.log());
  CHECK(log.note("peer 2") == "two");
  CHECK(log.note("peer 3") == std::string("\0x", 2));
}

}  // namespace synod::test
