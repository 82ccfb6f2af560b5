// SPDX-License-Identifier: BSL-1.0
// Crashes at every moment: a prefix of the writes is there, with all that were completed.
#include <set>

#include "tests/support/repetitions.hpp"
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// Opens the log with each beginning and each end of that write on the disk. Gives how often all
/// deeds were there.
int tear_at_every_byte(recorded_run const& run, disk_content const& before,
                       disk_operation const& write, std::size_t stride = 1) {
  std::span<std::byte const> const bytes{write.bytes};
  std::size_t length = bytes.size();
  while (length != 0 && bytes[length - 1] == std::byte{}) --length;
  int whole = 0;
  for (std::size_t cut = 0; cut <= length; cut += stride) {
    for (bool const first : {true, false}) {
      INFO("cut at byte " << cut << " of " << bytes.size() << ", first " << first);
      simulated_disk after;
      after.files = before;
      disk_after_crash::put(after.files, write.name, write.offset + (first ? 0 : cut),
                            first ? bytes.first(cut) : bytes.subspan(cut));
      int const found = run.deeds_in(open_log(after), write.completed);
      REQUIRE(found >= write.completed);
      whole += found + 1 == static_cast<int>(run.images.size()) ? 1 : 0;
    }
  }
  return whole;
}

}  // namespace

TEST_CASE("a crash at any write leaves a prefix of the deeds, at least what was completed",
          "[O-REC][O-CDUR][file_log_needs_only_itself][S03][Z23][ZP5][ZP8]") {
  int more = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    simulated_disk disk;
    recorded_run run(disk, seed);
    run.go(60);
    splitmix64 draw(seed);
    disk_after_crash crashed;
    for (std::size_t k = 0; k < disk.history.size(); ++k) {
      crashed.follow(disk.history[k]);
      int const completed = k < run.begins ? 0 : disk.history[k].completed;
      for (fate const how : all_fates) {
        if (k < run.begins && how == fate::elsewhere) continue;  // nobody's header: refused
        INFO("seed " << seed << ", operation " << k << ", fate " << static_cast<int>(how));
        simulated_disk after;
        after.files = crashed.content(how, draw);
        stepped_log const log = open_log(after);
        if (k < run.begins) {
          REQUIRE(log.last() <= log_index{1});
          continue;
        }
        int const found = run.deeds_in(log, completed);
        REQUIRE(found >= completed);
        more += found > completed ? 1 : 0;
        if (crashed.pending().empty()) break;
      }
    }
  }
  CHECK(more > 100);
}

TEST_CASE("a commit index does not reach the disk before the entries that it is of",
          "[S03][S10][O-REC][file_log_commits_ahead]") {
  simulated_disk disk;
  stepped_log log = open_log(disk);
  REQUIRE(log.bootstrap(three()));
  life const in = log.recover()->life;
  auto const commit_after_crash = [&] {
    simulated_disk after;
    after.files = disk.files;
    return open_log(after).recover()->commit;
  };
  log_batch old;
  old.entries = entry_run{{{2}, {1}}, {3}, entry_kind::no_op};
  log.write(old, {}, {in, 1});
  log.step();
  std::vector<std::byte> const content(4u << 20);  // fills a batch
  std::vector<std::byte> bytes(framed_bytes(content.size()));
  frame_entry(content, bytes.data());
  old.entries = entry_run{{{4}, {1}}, {4}, entry_kind::payload};
  log.write(old, {bytes, 1}, {in, 2});

  log_batch instead;
  SECTION("entries of another leader") {
    instead.truncate_from = log_index{2};
    instead.entries = entry_run{{{2}, {2}}, {3}, entry_kind::no_op};
    log.write(instead, {}, {in, 3});
  }
  SECTION("its snapshot") {
    splitmix64 draw(1);
    auto const whole = framed_snapshot(draw, 100);
    instead.chunk =
        snapshot_chunk{{{3}, {2}}, 0, static_cast<std::uint32_t>(whole.size()), whole.size()};
    instead.who = three();
    log.write(instead, {whole, 0}, {in, 3});
  }
  log.committed({3});
  log.step();
  REQUIRE(log.has_work());  // the disk has the old entries
  CHECK(commit_after_crash() == log_index{1});
  log.step();
  log.committed({3});
  log.step();
  CHECK(commit_after_crash() == log_index{3});
}

TEST_CASE("a file that is made when the power fails may have any length") {
  simulated_disk disk;
  recorded_run run(disk, 3);
  run.go(60);
  splitmix64 draw(1);
  disk_after_crash crashed;
  int made = 0;
  for (disk_operation const& o : disk.history) {
    if (o.does == disk_operation::what::create) {
      for (std::uint64_t const bytes : {std::uint64_t{0}, o.offset / 3, o.offset}) {
        simulated_disk after;
        after.files = crashed.content(fate::none, draw);
        after.files[o.name].assign(static_cast<std::size_t>(bytes), std::byte{});
        stepped_log log = open_log(after);
        if (made == 0) {
          REQUIRE(log.bootstrap(three()));
        } else {
          REQUIRE(run.deeds_in(log, o.completed) >= 0);
        }
      }
      ++made;
    }
    crashed.follow(o);
  }
  CHECK(made > 4);
}

TEST_CASE("a file that a killed process has left survives a power failure once it is used",
          "[file_log_relies_on_unsynced_names]") {
  simulated_disk whole;
  recorded_run{whole, 3}.go(60);
  int interrupted = 0;
  for (std::size_t k = 0; k < whole.history.size(); ++k) {
    if (whole.history[k].does != disk_operation::what::create) continue;
    CAPTURE(k);
    simulated_disk disk;
    recorded_run killed(disk, 3);
    if (k < killed.begins) continue;
    disk.fails_at = k;
    killed.go(60);
    killed.log.reset();
    if (disk.unsynced_names.empty()) continue;
    ++interrupted;

    simulated_disk seen;
    seen.files = disk.files;
    int const found = killed.deeds_in(open_log(seen), disk.completed);
    REQUIRE(found >= 0);
    simulated_disk next;
    next.files = disk.files;
    next.unsynced_names = disk.unsynced_names;
    recorded_run restarted(next, k, &killed.images[static_cast<std::size_t>(found)]);
    for (int deed = 0; deed < 5; ++deed, restarted.go(1)) {
      simulated_disk after = next;
      after.forget_unsynced_names();
      REQUIRE(restarted.deeds_in(open_log(after), next.completed) >= 0);
    }
  }
  CHECK(interrupted > 2);
}

TEST_CASE("a write that is torn at any byte is there as a whole or not at all",
          "[O-REC][file_log_never_syncs][file_log_shows_unsynced_snapshots]") {
  simulated_disk disk;
  recorded_run run(disk, 11);
  run.go(8);
  (void)run.log->sync();
  run.go(1);
  (void)run.log->sync();
  splitmix64 draw(1);
  disk_after_crash crashed;
  std::size_t const last = last_write(disk.history);
  for (std::size_t k = 0; k < last; ++k) crashed.follow(disk.history[k]);
  REQUIRE(difference(run.images.back(), *run.log) == "");
  CHECK(tear_at_every_byte(run, crashed.content(fate::none, draw), disk.history[last]) == 2);
}

TEST_CASE("every write of a run, torn at every byte", "[O-REC][heavy]") {
  simulated_disk disk;
  recorded_run run(disk, 1);
  run.go(20);
  splitmix64 draw(1);
  disk_after_crash crashed;
  std::set<std::string> segments;
  std::set<std::string> snapshots;
  for (std::size_t k = 0; k < disk.history.size(); ++k) {
    disk_operation const& o = disk.history[k];
    if (k >= run.begins && o.does == disk_operation::what::write) {
      INFO("operation " << k << ", in " << o.name);
      (o.name.starts_with("snapshot-") ? snapshots : segments).insert(o.name);
      tear_at_every_byte(run, crashed.content(fate::all, draw), o, 5 / repetitions(5));
    }
    crashed.follow(o);
  }
  CHECK(segments.size() > 1);
  CHECK(!snapshots.empty());
}

TEST_CASE("a log that goes on after a crash, and crashes again, keeps what it should", "[O-REC]") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    splitmix64 draw(seed);
    disk_content content;
    std::optional<memory_log> held;
    for (std::uint64_t life = 0; life < 12; ++life) {
      INFO("seed " << seed << ", life " << life);
      simulated_disk disk;
      disk.files = content;
      recorded_run run(disk, 100 * seed + life, held ? &*held : nullptr);
      run.go(1 + static_cast<int>(draw.below(20)));
      disk_after_crash crashed(content);
      std::size_t const k = run.begins + draw.below(disk.history.size() - run.begins + 1);
      for (std::size_t i = 0; i < k; ++i) crashed.follow(disk.history[i]);
      simulated_disk after;
      after.files = crashed.content(all_fates[draw.below(std::size(all_fates))], draw);
      int const completed = k == disk.history.size() ? disk.completed
                            : k <= run.begins        ? 0
                                                     : disk.history[k - 1].completed;
      int const found = run.deeds_in(open_log(after), completed);
      REQUIRE(found >= completed);
      held = run.images[static_cast<std::size_t>(found)];
      content = after.files;
    }
  }
}

TEST_CASE("what is written after a failure can be read until the host has heard of it") {
  simulated_disk disk;
  stepped_log log = open_log(disk);
  REQUIRE(log.bootstrap(three()));
  life const in = log.recover()->life;
  disk.fails_at = disk.history.size();
  for (std::uint64_t i = 1; i <= 2; ++i) {
    log_batch b;
    b.entries = entry_run{{{i + 1}, {1}}, {i + 1}, entry_kind::no_op};
    log.write(b, {}, {in, i});
    log.step();
    CHECK(log.failure());
    CHECK(log.run_at({i + 1}));
  }
}

TEST_CASE("after a write or a sync that failed nothing is written, and nothing is lost",
          "[O-CDUR]") {
  simulated_disk whole;
  {
    recorded_run run(whole, 5);
    run.go(40);
  }
  int failed = 0;
  for (std::size_t k = 0; k < whole.history.size(); ++k) {
    INFO("operation " << k << " fails");
    simulated_disk disk;
    recorded_run run(disk, 5);
    if (k < run.begins) continue;
    disk.fails_at = k;
    run.go(40);
    auto const what = whole.history[k].does;
    if (what == disk_operation::what::write || what == disk_operation::what::sync) {
      REQUIRE(run.log->failure());
      CHECK(run.log->failure()->why.code == errc::write_failed);
      CHECK(has(run.log->last_error(), "the disk has failed"));
      CHECK(disk.tried_after_failure == 1);
      ++failed;
    }
    disk_after_crash crashed;
    for (disk_operation const& o : disk.history) crashed.follow(o);
    splitmix64 draw(k);
    simulated_disk after;
    after.files = crashed.content(fate::some, draw);
    REQUIRE(run.deeds_in(open_log(after), disk.completed) >= 0);
  }
  CHECK(failed > 50);
}
