// SPDX-License-Identifier: BSL-1.0
// Whole replicas on RocksDB, on disks that keep only what was synced.
#include "tests/support/replicas_losing_power.hpp"
#include "tests/toolkit/adapters_rocksdb/losing_power.hpp"
#include "tests/toolkit/adapters_rocksdb/script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

class rocksdb_disk {
 public:
  using log = rocksdb_log;

  rocksdb_disk(std::string const& where, std::uint64_t seed)
      : where_(where), files_(std::chrono::microseconds{splitmix64{seed}.below(2000)}) {}

  log open(node_id id) {
    rocksdb_options o = small();
    o.env = &files_;
    o.snapshot_part_bytes = 256u << 10;
    std::string why;
    auto opened = log::open(where_, {"test", id}, o, why);
    INFO(why);
    REQUIRE(opened);
    return std::move(opened).value();
  }
  void pass(log&) { std::this_thread::sleep_for(std::chrono::microseconds(20)); }
  void fail(log&) { files_.fail(); }
  std::uint64_t restore() { return files_.restore(); }

 private:
  std::string where_;
  losing_power files_;
};

}  // namespace

TEST_CASE("replicas on disks that keep only what was synced lose nothing that was acknowledged",
          "[O-CDUR]") {
  check_replicas_losing_power<rocksdb_disk>({0, 0, 1 << 20});
}

TEST_CASE("the same with snapshots of 16 MiB", "[O-CDUR][heavy]") {
  check_replicas_losing_power<rocksdb_disk>({16 << 20});
}
