// SPDX-License-Identifier: BSL-1.0
// An open log notices that its files are gone. Include the store's script.hpp first.
#pragma once

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <list>
#include <string>
#include <thread>

#include "tests/support/eventually.hpp"
#include "tests/support/log_script.hpp"

namespace synod::test {

struct watched_log {
  explicit watched_log(fs::path const& where) : path(where), log(open_log(where, options())) {
    REQUIRE(log.bootstrap(three()));
    REQUIRE(log.recover());
    splitmix64 draw(1);
    auto const bytes = framed_snapshot(draw, 100);
    log.keep_snapshot({{{1}, {0}}, three(), bytes.size()}, bytes);
    settle_on_disk(log);
  }
  durable_log_options options() {
    durable_log_options chosen = small();
    chosen.on_progress = [this] { ++wakeups; };
    return chosen;
  }
  bool write() {
    log.put_note("filler", std::string(4000, 'x'));
    return log.sync().code == errc::ok;
  }
  /// The newest file of either store whose name contains one of these.
  fs::path file(char const* plain, char const* rocks) const {
    fs::path newest;
    for (auto const& entry : fs::directory_iterator(path)) {
      if (has(entry.path().filename(), plain) || has(entry.path().filename(), rocks))
        newest = std::max(newest, entry.path());
    }
    return newest;
  }
  fs::path journal() const { return file("segment-1", ".log"); }
  fs::path table() const { return file("snapshot-", ".sst"); }

  fs::path path;
  std::string cause;
  bool is_busy = false;
  std::atomic<std::uint64_t> wakeups{0};
  durable_log log;
};

TEST_CASE("an open log fails with the cause when its directory or a live file is lost") {
  scratch_directory const here;
  std::list<watched_log> logs;  // side by side, since each takes a second
  auto fresh = [&, count = 0]() mutable { return here / std::to_string(count++); };
  for (bool const is_busy : {false, true}) {
    auto const expect = [&](char const* cause) -> watched_log& {
      watched_log& added = logs.emplace_back(fresh());
      added.cause = cause;
      added.is_busy = is_busy;
      return added;
    };
    auto const replace = [&](fs::path const& path) {
      fs::path const copy = fresh();
      fs::copy(path, copy);
      fs::rename(copy, path);
    };
    fs::path const deleted = expect("deleted").path;
    for (std::error_code raced; fs::exists(deleted);) fs::remove_all(deleted, raced);
    fs::rename(expect("directory was deleted or moved").path, fresh());
    fs::rename(expect("directory was").path, fresh());
    fs::create_directory(logs.back().path);
    fs::remove(expect("file was deleted").journal());
    fs::remove(expect("file was deleted").table());
    fs::remove(expect("LOCK: the file was deleted").path / "LOCK");
    replace(expect("replaced").journal());
    fs::resize_file(expect("truncated").table(), 10);
    fs::resize_file(expect("truncated").file("segment-1", "MANIFEST"), 10);
  }
  for (watched_log& each : logs) {
    CAPTURE(each.path, each.cause, each.is_busy);
    CHECK(eventually([&] {
      for (watched_log& other : logs) {
        if (other.is_busy && other.log.syncs() < 12) other.write();
      }
      return each.log.failure() && each.wakeups > each.log.syncs();
    }));
    INFO(each.log.last_error());
    CHECK(has(each.log.last_error(), each.cause));
    CHECK(has(each.log.last_error(), each.path));
    CHECK_FALSE(each.write());
  }
}

TEST_CASE("chdir, symbolic links, lost+found and a lack of descriptors do not fail a log") {
  scratch_directory const here;
  fs::create_directories(here / "volume/lost+found");
  fs::create_directory(here / "start");
  fs::create_directory_symlink(here / "volume", here / "link");
  watched_log linked{here / "link"};
  fs::path const before = fs::current_path();
  fs::current_path(here / "start");
  watched_log relative{"../relative"};
  fs::current_path(before);
  fs::remove(here / "start");
  fs::remove(here / "volume/lost+found");
  fs::last_write_time(linked.table(), fs::file_time_type::clock::now());
  for (int i = 0; i < 400; ++i) REQUIRE(relative.write());  // the store moves on to new files

  ::rlimit limit{};
  REQUIRE((::getrlimit(RLIMIT_NOFILE, &limit) == 0));
  std::this_thread::sleep_for(std::chrono::milliseconds(1400));
  CHECK(relative.write());
  CHECK(relative.log.available_bytes());
#ifndef SYNOD_TESTS_SANITIZED  // UBSan needs a pipe to check a dynamic type
  ::rlimit const none{0, limit.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &none);
  std::this_thread::sleep_for(std::chrono::milliseconds(1400));
  ::setrlimit(RLIMIT_NOFILE, &limit);
#endif
  CHECK(linked.write());
}

}  // namespace synod::test
