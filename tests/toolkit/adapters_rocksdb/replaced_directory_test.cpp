// SPDX-License-Identifier: BSL-1.0
// RocksDB changes nothing in a directory that took the place of its own.
#include <fcntl.h>
#include <rocksdb/env.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/adapters_rocksdb/script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using adapters::detail::guarded_environment;

constexpr int notes_per_memtable = 18;

bool write_note(rocksdb_log& log, int number) {
  log.put_note(std::to_string(number), std::string(60'000, 'x'));
  return log.sync().code == errc::ok;
}

/// Puts a copy in the directory's place, so that every file name collides. Returns its hashes.
auto replace_with_copy(scratch_directory const& here) {
  copy_live(here.log(), here / "copy");
  auto hashes = file_hashes(here / "copy");
  fs::rename(here.log(), here / "moved");
  fs::rename(here / "copy", here.log());
  return hashes;
}

rocksdb_options small_with(::rocksdb::Env* env) {
  rocksdb_options options = small();
  options.env = env;
  return options;
}

/// The first `open` flushes, and returns while RocksDB still deletes files. The second does not.
rocksdb_log open_idle(std::string const& path, rocksdb_options const& options) {
  (void)open_log(path);
  return open_log(path, options);
}

/// While it holds RocksDB's background jobs, they run only in `run`, on the test's thread.
class manual_jobs final : public ::rocksdb::EnvWrapper {
 public:
  static constexpr Priority flush = HIGH;
  static constexpr Priority compaction = LOW;

  /// Must be destroyed before the log, which waits for its jobs.
  class holding {
   public:
    explicit holding(manual_jobs& jobs) : jobs_(jobs) { jobs_.hold(true); }
    holding(holding const&) = delete;
    holding& operator=(holding const&) = delete;
    ~holding() {
      jobs_.hold(false);
      jobs_.run(flush);
      jobs_.run(compaction);
    }

   private:
    manual_jobs& jobs_;
  };

  manual_jobs() : EnvWrapper(::rocksdb::Env::Default()) {}

  bool holds(Priority kind) {
    std::lock_guard const lock{mutex_};
    return !held_[kind].empty();
  }
  void run(Priority kind) {
    std::unique_lock lock{mutex_};
    auto const jobs = std::exchange(held_[kind], {});
    lock.unlock();
    for (auto const& [function, argument] : jobs) function(argument);
  }

  void Schedule(void (*function)(void*), void* argument, Priority kind, void* tag,
                void (*cancel)(void*)) override {
    std::lock_guard const lock{mutex_};
    if (!is_holding_) return target()->Schedule(function, argument, kind, tag, cancel);
    held_[kind].emplace_back(function, argument);
  }
  /// RocksDB would pause for a second after a failed job.
  void SleepForMicroseconds(int) override {}

 private:
  void hold(bool is_holding) {
    std::lock_guard const lock{mutex_};
    is_holding_ = is_holding;
  }

  std::mutex mutex_;
  std::map<Priority, std::vector<std::pair<void (*)(void*), void*>>> held_;
  bool is_holding_ = false;
};

/// Removes a symbolic link just before a file is created, and restores it when somebody waits.
class flickering_link final : public ::rocksdb::EnvWrapper {
 public:
  explicit flickering_link(fs::path link)
      : EnvWrapper(::rocksdb::Env::Default()),
        link_(std::move(link)),
        volume_(fs::read_symlink(link_)) {}

  void arm() {
    std::lock_guard const lock{mutex_};
    is_armed_ = true;
  }
  bool has_flickered() {
    std::lock_guard const lock{mutex_};
    return !is_armed_;
  }

  ::rocksdb::Status NewWritableFile(std::string const& path,
                                    std::unique_ptr<::rocksdb::WritableFile>* file,
                                    ::rocksdb::EnvOptions const& options) override {
    std::lock_guard const lock{mutex_};
    if (std::exchange(is_armed_, false)) fs::remove(link_);
    return target()->NewWritableFile(path, file, options);
  }
  void SleepForMicroseconds(int) override {
    std::lock_guard const lock{mutex_};
    if (!fs::is_symlink(link_)) fs::create_directory_symlink(volume_, link_);
  }

 private:
  fs::path link_;
  fs::path volume_;
  std::mutex mutex_;
  bool is_armed_ = false;
};

guarded_environment guard_of(std::string const& path) {
  return {*::rocksdb::Env::Default(), path,
          adapters::owned_descriptor{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)}};
}

}  // namespace

TEST_CASE("writes that fill a memtable leave a replacement of the directory unchanged",
          "[rocksdb_cleans_a_replaced_directory]") {
  ::rocksdb::EnvWrapper custom{::rocksdb::Env::Default()};
  bool const has_custom_env = GENERATE(false, true);
  CAPTURE(has_custom_env);
  scratch_directory const here;
  std::map<std::string, std::size_t> before;
  int written = 0;
  {
    rocksdb_log log = open_idle(here.log(), small_with(has_custom_env ? &custom : nullptr));
    REQUIRE(write_note(log, written++));
    before = replace_with_copy(here);
    while (written < 3 * notes_per_memtable && write_note(log, written)) ++written;
    CHECK(has(log.last_error(), here.log() + ": the data directory was replaced while in use"));
  }
  CHECK(file_hashes(here.log()) == before);
  CHECK(open_log(here / "moved").note(std::to_string(written - 1)));
}

TEST_CASE("a pending flush or compaction leaves a replacement of the directory unchanged",
          "[rocksdb_cleans_a_replaced_directory]") {
  auto const kind = GENERATE(manual_jobs::flush, manual_jobs::compaction);
  CAPTURE(kind == manual_jobs::flush);
  scratch_directory const here;
  manual_jobs jobs;
  std::map<std::string, std::size_t> before;
  int written = 0;
  {
    rocksdb_log log = open_idle(here.log(), small_with(&jobs));
    manual_jobs::holding const held{jobs};
    while (!jobs.holds(kind)) {
      REQUIRE(written < 10 * notes_per_memtable);
      jobs.run(manual_jobs::flush);
      REQUIRE(write_note(log, written++));
    }
    before = replace_with_copy(here);
    jobs.run(kind);
    CHECK_FALSE(write_note(log, written));
    CHECK(has(log.last_error(), "the data directory was replaced while in use"));
  }
  CHECK(file_hashes(here.log()) == before);
  CHECK(open_log(here / "moved").note(std::to_string(written - 1)));
}

TEST_CASE("freeing a snapshot's tables leaves a replacement of the directory unchanged",
          "[rocksdb_cleans_a_replaced_directory]") {
  scratch_directory const here;
  manual_jobs jobs;
  splitmix64 random(1);
  std::map<std::string, std::size_t> before;
  {
    rocksdb_options options = small_with(&jobs);
    options.snapshot_part_bytes = 256u << 10;
    rocksdb_log log = open_idle(here.log(), options);
    manual_jobs::holding const held{jobs};
    REQUIRE(log.bootstrap(three()));
    life const boot_count = log.recover()->life;
    log_batch batch;
    batch.entries = entry_run{{{2}, {1}}, {2}, entry_kind::no_op};
    log.write(batch, {}, {boot_count, 1});

    auto const large = framed_snapshot(random, 6u << 20);
    log.keep_snapshot({{{1}, {0}}, three(), large.size()}, large);
    REQUIRE(comes_true([&] {
      jobs.run(manual_jobs::flush);
      settle(log);
      return log.snapshot().has_value();
    }));
    jobs.run(manual_jobs::flush);
    REQUIRE(write_note(log, 0));  // switches the memtable now, if it is full
    jobs.run(manual_jobs::flush);
    REQUIRE(jobs.holds(manual_jobs::compaction));
    jobs.run(manual_jobs::compaction);

    before = replace_with_copy(here);
    auto const tiny = framed_snapshot(random, 100);
    log.keep_snapshot({{{2}, {1}}, three(), tiny.size()}, tiny);
    (void)log.sync();
    CHECK(file_hashes(here.log()) == before);
  }
  CHECK(file_hashes(here.log()) == before);
}

TEST_CASE("no operation of RocksDB's Env or FileSystem changes a replacement of the directory",
          "[rocksdb_cleans_a_replaced_directory]") {
  scratch_directory const here;
  REQUIRE(open_log(here.log()).bootstrap(three()));
  guarded_environment env = guard_of(here.log());
  ::rocksdb::FileSystem& files = *env.GetFileSystem();
  auto const before = replace_with_copy(here);
  std::string const old = here.log() + "/CURRENT";
  std::string const fresh = here.log() + "/MANIFEST-000099";
  auto const rejected = [](::rocksdb::Status const& status) {
    return status.IsIOError() && has(status.ToString(), "was replaced while in use");
  };
  ::rocksdb::FileLock* lock = nullptr;

  std::unique_ptr<::rocksdb::WritableFile> output;
  std::unique_ptr<::rocksdb::RandomRWFile> both_ways;
  CHECK(rejected(env.NewWritableFile(fresh, &output, {})));
  CHECK(rejected(env.ReopenWritableFile(old, &output, {})));
  CHECK(rejected(env.ReuseWritableFile(fresh, old, &output, {})));
  CHECK(rejected(env.NewRandomRWFile(old, &both_ways, {})));
  CHECK(rejected(env.Truncate(old, 0)));
  CHECK(rejected(env.RenameFile(old, fresh)));
  CHECK(rejected(env.LinkFile(old, fresh)));
  CHECK(rejected(env.DeleteFile(old)));
  CHECK(rejected(env.CreateDir(fresh)));
  CHECK(rejected(env.CreateDirIfMissing(fresh)));
  CHECK(rejected(env.DeleteDir(here.log())));
  CHECK(rejected(env.LockFile(fresh, &lock)));

  std::unique_ptr<::rocksdb::FSWritableFile> fs_output;
  std::unique_ptr<::rocksdb::FSRandomRWFile> fs_both_ways;
  CHECK(rejected(files.NewWritableFile(fresh, {}, &fs_output, nullptr)));
  CHECK(rejected(files.ReopenWritableFile(old, {}, &fs_output, nullptr)));
  CHECK(rejected(files.ReuseWritableFile(fresh, old, {}, &fs_output, nullptr)));
  CHECK(rejected(files.NewRandomRWFile(old, {}, &fs_both_ways, nullptr)));
  CHECK(rejected(files.Truncate(old, 0, {}, nullptr)));
  CHECK(rejected(files.RenameFile(old, fresh, {}, nullptr)));
  CHECK(rejected(files.LinkFile(old, fresh, {}, nullptr)));
  CHECK(rejected(files.DeleteFile(old, {}, nullptr)));
  CHECK(rejected(files.CreateDir(fresh, {}, nullptr)));
  CHECK(rejected(files.CreateDirIfMissing(fresh, {}, nullptr)));
  CHECK(rejected(files.DeleteDir(here.log(), {}, nullptr)));
  CHECK(rejected(files.LockFile(fresh, {}, &lock, nullptr)));
  CHECK(file_hashes(here.log()) == before);

  fs::remove_all(here.log());
  fs::rename(here / "moved", here.log());
  CHECK(env.LinkFile(old, fresh).ok());
}

TEST_CASE("a symbolic link that is recreated while RocksDB creates a file does not fail the log") {
  scratch_directory const here;
  fs::create_directory(here / "volume");
  fs::create_directory_symlink(here / "volume", here.log());
  flickering_link link{here.log()};
  rocksdb_log log = open_idle(here.log(), small_with(&link));
  link.arm();
  for (int n = 0; n < 3 * notes_per_memtable; ++n) REQUIRE(write_note(log, n));
  CHECK(link.has_flickered());
}

TEST_CASE("after chroot, RocksDB's operations are rejected only if the path leads elsewhere") {
  enum outcome { as_expected, no_chroot, false_alarm, admitted };
  scratch_directory const here;
  fs::create_directory(here.log());
  fs::create_directory(here / "root");
  guarded_environment env = guard_of(here.log());
  auto const in_new_root = [&] {
    if (::chroot((here / "root").c_str()) != 0) return no_chroot;
    if (!env.FileExists("/").ok()) return false_alarm;
    fs::create_directories(here.log());
    return env.CreateDir(here.log() + "/archive").ok() ? admitted : as_expected;
  };
  pid_t const child = ::fork();
  if (child == 0) std::_Exit(in_new_root());
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  REQUIRE(WIFEXITED(status));
  if (WEXITSTATUS(status) == no_chroot) {
    WARN("SKIPPED: chroot is not permitted here");
    return;
  }
  CHECK(WEXITSTATUS(status) == as_expected);
}
