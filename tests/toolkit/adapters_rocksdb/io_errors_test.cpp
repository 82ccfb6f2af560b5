// SPDX-License-Identifier: BSL-1.0
// Fails the disk at each modifying file operation of a restart and of the writes after it.
#include <chrono>
#include <cstdint>
#include <string>

#include "tests/support/catch.hpp"
#include "tests/toolkit/adapters_rocksdb/losing_power.hpp"
#include "tests/toolkit/adapters_rocksdb/script.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("an I/O error during or after RocksDB's recovery loses nothing acknowledged") {
  scratch_directory const here;
  REQUIRE(open_log(here / "original").bootstrap(three()));
  for (std::uint64_t n = 0;; ++n) {
    fs::remove_all(here.log());
    fs::copy(here / "original", here.log());
    losing_power disk{std::chrono::microseconds{0}};
    disk.fail_after(n);
    rocksdb_options options = small();
    options.env = &disk;
    std::string why;
    bool acknowledged = false;
    if (auto log = rocksdb_log::open(here.log(), me(), options, why)) {
      if (log->recover()) log->put_note("written", "yes");
      acknowledged = log->sync().code == errc::ok;
      why = log->last_error();
    }
    CAPTURE(n, why);
    CHECK((acknowledged || has(why, "no power")));
    CHECK_FALSE(has(why, "damaged"));
    if (!disk.has_failed()) break;
    disk.restore();
    rocksdb_log const log = open_log(here.log());
    CHECK(log.last() == log_index{1});
    if (acknowledged) CHECK(log.note("written"));
  }
}

TEST_CASE("closing a RocksDB log leaves a directory that replaced its own intact",
          "[rocksdb_cleans_a_replaced_directory]") {
  scratch_directory const here;
  REQUIRE(open_log(here / "other").bootstrap(three()));
  REQUIRE(open_log(here.log()).recover());
  {
    rocksdb_log const running = open_log(here.log());
    fs::rename(here.log(), here / "moved");
    fs::rename(here / "other", here.log());
  }
  CHECK(open_log(here.log()).last() == log_index{1});
}
