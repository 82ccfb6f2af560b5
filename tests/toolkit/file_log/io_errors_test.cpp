// SPDX-License-Identifier: BSL-1.0
// Fails each file operation in turn, once, so that an ignored error is not hidden by the next one.
#include <cstdint>
#include <set>
#include <string>

#include "tests/support/catch.hpp"
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using operations = std::set<std::string>;

void check_message(simulated_disk const& disk, std::string const& message) {
  CAPTURE(disk.failed_operation, disk.failed_file, message);
  CHECK(has(message, injected_error.what));
  CHECK(has(message, disk.failed_file));
  CHECK_FALSE(has(message, "damaged"));
}

// Starts on copies of `files`, with one failure each. `check(log)` sees the next start.
operations fail_each_start(disk_content const& files, auto const& check) {
  operations reported;
  for (std::uint64_t n = 0;; ++n) {
    CAPTURE(n);
    simulated_disk disk;
    disk.files = files;
    disk.fails_once_after = n;
    std::string why;
    if (auto log = stepped_log::open(disk, why)) {
      bool succeeded = log->last() != log_index{} || log->bootstrap(three());
      succeeded = succeeded && log->recover();
      if (auto const kept = log->snapshot(); kept && succeeded)
        succeeded = log->read_snapshot({kept->at, 0, 1, kept->bytes}).has_value();
      CHECK(succeeded == !log->failure());
      why = log->last_error();
    }
    if (disk.failed_operation.empty()) return reported;
    if (why.empty()) {
      CHECK_FALSE(operations{"read", "settle", "sync", "write"}.contains(disk.failed_operation));
    } else {
      check_message(disk, why);
      reported.insert(disk.failed_operation);
    }
    check(open_log(disk));
  }
}

}  // namespace

TEST_CASE("an I/O error while a file log is created is reported, and a retry succeeds") {
  auto const starts = [](stepped_log log) { CHECK(log.recover()); };
  CHECK(fail_each_start({}, starts) == operations{"create", "list", "sync", "write"});
  disk_content interrupted;
  interrupted["segment-1"].resize(test_segment_bytes);
  CHECK(fail_each_start(interrupted, starts).contains("read"));
}

TEST_CASE("an I/O error at any step of recovery is reported, and loses nothing") {
  simulated_disk disk;
  recorded_run run(disk, 1);
  while (!run.log->snapshot() || !disk.files.contains("segment-3")) run.go(10);
  settle_on_disk(*run.log);
  disk.files["snapshot-999"].resize(10);  // a leftover
  auto const reported = fail_each_start(disk.files, [&](stepped_log const& log) {
    CHECK(difference(run.images.back(), log).empty());
  });
  for (auto const* each :
       {"list", "open", "read", "settle", "size", "sync", "sync directory", "write"})
    CHECK(reported.contains(each));
}

TEST_CASE("a transient I/O error at any write, then power loss, loses nothing acknowledged") {
  operations failed;
  splitmix64 draw(1);
  for (std::uint64_t n = 0;; ++n) {
    CAPTURE(n);
    simulated_disk disk;
    recorded_run run(disk, 1);
    disk.fails_once_after = n;
    for (int i = 0; i < 40 && !run.log->failure(); ++i) run.go(1);
    if (disk.failed_operation.empty()) break;
    failed.insert(disk.failed_operation);
    if (run.log->failure()) {
      check_message(disk, run.log->last_error());
    } else {
      CHECK(operations{"create", "remove"}.contains(disk.failed_operation));  // both are retried
    }
    disk_after_crash crashed;
    for (disk_operation const& each : disk.history) crashed.follow(each);
    simulated_disk after;
    after.files = crashed.content(fate::none, draw);
    CHECK(run.deeds_in(open_log(after), disk.completed) >= 0);
  }
  CHECK(failed == operations{"create", "open", "remove", "sync", "write"});
}
