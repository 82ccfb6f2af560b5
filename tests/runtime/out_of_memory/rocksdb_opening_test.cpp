// SPDX-License-Identifier: BSL-1.0
// A failed allocation in the writes that create or migrate a RocksDB log leaves one that opens,
// and a thread that cannot start leaves no half-opened one in the process.
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <cstdlib>
#include <exception>
#include <functional>
#include <memory>
#include <new>
#include <string>
#include <system_error>
#include <utility>

#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#include "tests/runtime/out_of_memory/sweep.hpp"
#include "tests/support/stored_fixture.hpp"

namespace synod::test::out_of_memory {
namespace {

// RocksDB stores its options at the end of its own opening, just before the log's writes.
class arms_after_options final : public ::rocksdb::FileSystemWrapper {
 public:
  explicit arms_after_options(std::function<void()> arm)
      : FileSystemWrapper(::rocksdb::FileSystem::Default()), arm_(std::move(arm)) {}

  char const* Name() const override { return "synod.test.arms_after_options"; }

  ::rocksdb::IOStatus RenameFile(std::string const& from, std::string const& to,
                                 ::rocksdb::IOOptions const& options,
                                 ::rocksdb::IODebugContext* context) override {
    ::rocksdb::IOStatus status = target()->RenameFile(from, to, options, context);
    if (to.find("/OPTIONS-") != std::string::npos) arm_();
    return status;
  }

 private:
  std::function<void()> arm_;
};

constexpr int retry_failed = -1;

// Opens a copy of `original`, or a new directory if that is empty. The log must then end at `last`.
workload opening_of(fs::path const& original, log_index last) {
  return {[=](scratch_directory const& here, std::function<void()> const& arm) {
            if (!original.empty()) fs::copy(original, here.log());
            auto const env = ::rocksdb::NewCompositeEnv(std::make_shared<arms_after_options>(arm));
            adapters::rocksdb_options options;
            options.env = env.get();
            std::string why;
            try {
              auto const log = adapters::rocksdb_log::open(here.log(), me(), options, why);
              allocations_left = 0;
            } catch (std::bad_alloc const&) {
              if (!adapters::rocksdb_log::open(here.log(), me(), {}, why))
                current->acknowledged = retry_failed;
            }
          },
          [=](scratch_directory const& here, int acknowledged) -> std::string {
            if (acknowledged == retry_failed) return "a caller that goes on cannot open it";
            std::string why;
            auto const log = adapters::rocksdb_log::open(here.log(), me(), {}, why);
            if (!log) return "it does not open: " + why;
            return log->last() == last ? "" : "it ends at " + std::to_string(log->last().value);
          },
          true};
}

[[noreturn]] void fail_to_start_a_thread() {
  throw std::system_error{std::make_error_code(std::errc::resource_unavailable_try_again)};
}

// As in RocksDB, a pool that has failed before tries to start its thread only for a job.
class without_pools final : public ::rocksdb::EnvWrapper {
 public:
  explicit without_pools(bool has_failed)
      : EnvWrapper(::rocksdb::Env::Default()), has_failed_(has_failed) {}

  void IncBackgroundThreadsIfNeeded(int, Priority) override {
    if (!has_failed_) fail_to_start_a_thread();
  }

  void Schedule(void (*)(void*), void*, Priority, void*, void (*)(void*)) override {
    fail_to_start_a_thread();
  }

 private:
  bool has_failed_;
};

enum class outcome : std::uint8_t { opened, ended, opened_again, stays_closed };

// Of a process that opens a new log in `env`, and after an exception tries the default one.
outcome outcome_in(scratch_directory const& here, std::function<::rocksdb::Env*()> const& env) {
  int const status = status_of_child(60, [&] {
    std::set_terminate([] { std::_Exit(static_cast<int>(outcome::ended)); });
    adapters::rocksdb_options options;
    options.env = env();
    std::string why;
    try {
      if (adapters::rocksdb_log::open(here.log(), me(), options, why)) return;
    } catch (std::system_error const&) {
      if (adapters::rocksdb_log::open(here.log(), me(), {}, why))
        std::_Exit(static_cast<int>(outcome::opened_again));
    }
    std::_Exit(static_cast<int>(outcome::stays_closed));
  });
  REQUIRE(WIFEXITED(status));
  return static_cast<outcome>(WEXITSTATUS(status));
}

}  // namespace

TEST_CASE("a caller can try again if RocksDB's thread pools cannot start") {
  scratch_directory const here;
  bool const has_failed = GENERATE(false, true);
  CHECK(outcome_in(here, [=] { return new without_pools{has_failed}; }) == outcome::opened_again);
}

// RocksDB starts its timer's thread when it has stored its options.
TEST_CASE("a thread that cannot start late in RocksDB's opening ends the program") {
  scratch_directory const here;
  CHECK(outcome_in(here, [] {
          auto const files = std::make_shared<arms_after_options>(fail_to_start_a_thread);
          return ::rocksdb::NewCompositeEnv(files).release();
        }) == outcome::ended);
  CHECK(outcome_in(here, ::rocksdb::Env::Default) == outcome::opened);
}

TEST_CASE("a failure in the first write leaves a RocksDB log that opens") {
  CHECK(sweep(opening_of({}, {})) > 100);
}

TEST_CASE("a failure in a migration leaves a RocksDB log that opens", "[.long]") {
  stored_fixture const stored("rocksdb-log-1");
  CHECK(sweep(opening_of(stored / "compacted", {15})) > 100);
}

}  // namespace synod::test::out_of_memory
