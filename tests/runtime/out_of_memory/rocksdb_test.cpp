// SPDX-License-Identifier: BSL-1.0
// The log on RocksDB loses nothing when an allocation fails, in our code or in RocksDB's.
#include <cstdint>
#include <cstdlib>
#include <new>
#include <string>

#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#include "tests/runtime/out_of_memory/log_workload.hpp"

namespace synod::test::out_of_memory {

using rocksdb_store = single_log<adapters::rocksdb_log, adapters::rocksdb_options>;

TEST_CASE("RocksDB opens with all that was acknowledged") {
  CHECK(sweep(log_workload<rocksdb_store>(1, false)) > 100);
}

TEST_CASE("an interrupted edit fails the log on RocksDB", "[interrupted_edit_is_written]") {
  current = nullptr;
  auto const fails_the_log = [](std::int64_t failing) {
    scratch_directory const here;
    return in_child(10, [&] {
      rocksdb_store store;
      std::string const note = note_of(50);
      if (!store.open(here).empty() || !store.log().bootstrap(three()) || !store.sync())
        std::_Exit(1);
      allocations_left = failing;
      try {
        store.put_note(note);
      } catch (std::bad_alloc const&) {
        if (!store.sync()) return;
      }
      std::_Exit(1);
    });
  };
  std::int64_t failing = 1;  // the first allocations come before the edit
  while (failing < 20 && !fails_the_log(failing)) ++failing;
  CHECK(failing < 20);
}

TEST_CASE("RocksDB opens after a failure at its creation", "[.long]") {
  CHECK(sweep(log_workload<rocksdb_store>(2, true), 7) > 100);
}

}  // namespace synod::test::out_of_memory
