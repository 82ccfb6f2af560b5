// SPDX-License-Identifier: BSL-1.0
// The laws of a durable log, and what of them only RocksDB can tell.
#include "tests/support/durable_log_crashes.hpp"
#include "tests/support/durable_log_laws.hpp"
#include "tests/toolkit/adapters_rocksdb/script.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("a staging that was interrupted leaves nothing") {
  scratch_directory here;
  splitmix64 draw(1);
  auto const bytes = framed_snapshot(draw, 300'000);
  {
    rocksdb_log log = open_log(here.log());
    REQUIRE(log.bootstrap(three()));
    auto const held = log.recover();
    log_batch batch;
    batch.hard = {{4}};
    batch.chunk = snapshot_chunk{{{30}, {4}}, 0, 250'000, bytes.size()};
    log.write(batch, payload{std::span{bytes}.first(250'000), 0}, {held->life, 1});
    settle_on_disk(log);
  }
  std::string const first_key{static_cast<char>(adapters::detail::table::parts)};
  auto const parts = [&] {
    std::unique_ptr<::rocksdb::DB> db;
    REQUIRE(adapters::detail::open_database_read_only({}, here.log(), db).ok());
    std::unique_ptr<::rocksdb::Iterator> const at{db->NewIterator({})};
    int n = 0;
    for (at->Seek(first_key); at->Valid() && at->key()[0] == first_key[0]; at->Next()) ++n;
    return n;
  };
  CHECK(parts() == 1);
  CHECK(open_log(here.log()).recover());
  CHECK(parts() == 0);
}
