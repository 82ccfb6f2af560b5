// SPDX-License-Identifier: BSL-1.0
// The log on RocksDB loses nothing when an allocation fails, in our code or in RocksDB's.
#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#include "tests/out_of_memory/log_workload.hpp"

namespace synod::test::out_of_memory {

using rocksdb_store = single_log<adapters::rocksdb_log, adapters::rocksdb_options>;

TEST_CASE("RocksDB opens with all that was acknowledged", "[interrupted_edit_is_written]") {
  CHECK(sweep(log_workload<rocksdb_store>(1, false)) > 100);
}

TEST_CASE("RocksDB opens after a failure at its creation", "[.long]") {
  CHECK(sweep(log_workload<rocksdb_store>(2, true), 7) > 100);
}

}  // namespace synod::test::out_of_memory
