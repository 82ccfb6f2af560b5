// SPDX-License-Identifier: BSL-1.0
// A RocksDB log with more members than the default.
#include <cstdint>
#include <string>

#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"

using namespace synod;

TEST_CASE("a RocksDB log of 31 members opens only with that capacity") {
  test::scratch_directory const here;
  basic_membership<31> all;
  for (std::uint64_t id = 1; id <= 31; ++id) all.add_voter({id});
  std::string why;
  auto const open = [&] {
    return adapters::sized_rocksdb_log<31>::open(here / "log", {"c", {1}}, {}, why).value();
  };
  REQUIRE(open().bootstrap(all));
  CHECK(adapters::rocksdb_log::open(here / "log", {"c", {1}}, {}, why).error().code ==
        errc::too_large);
  auto reopened = open();
  CHECK(reopened.recover().value().configurations.back().who == all);
}
