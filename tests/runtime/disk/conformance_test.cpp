// SPDX-License-Identifier: BSL-1.0
// `check_disk_machine` accepts the examples, and names the flaw of each wrong machine.
#include <string>
#include <utility>

#include "examples/disk/rocksdb_store.hpp"
#include "examples/disk/sqlite_store.hpp"
#include "synod/sim/check_disk_machine.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"

using synod::test::draw_call;
using synod::test::file_store;
using synod::test::flaw;

TEST_CASE("wrong machines on disk are rejected by the rule that they break") {
  auto const check = [](flaw chosen) {
    return synod::check_disk_machine(
        [chosen](std::string const& at) { return file_store{at, chosen}; }, draw_call);
  };
  CHECK(check(flaw::none));
  for (auto const& [chosen, rule] :
       {std::pair{flaw::writes_through, "unless they were committed"},
        {flaw::commits_when_destroyed, "unless they were committed"},
        {flaw::hides_own_writes, "see the open transaction"},
        {flaw::live_view, "must not show later commits"},
        {flaw::view_has_checkpoint, "without the checkpoint"},
        {flaw::keeps_state_in_memory, "all state must be in the database"},
        {flaw::clear_keeps_records, "must remove all records"},
        {flaw::checkpoint_is_text, "byte for byte"},
        {flaw::depends_on_directory, "failed"}}) {
    synod::disk_report const report = check(chosen);
    CHECK_FALSE(report);
    INFO(report.text());
    CHECK(report.text().find(rule) != std::string::npos);
  }
}

TEST_CASE("the RocksDB example knows its size at once, and after a restart") {
  synod::test::scratch_directory const here;
  {
    example::rocksdb_store store{here / "database"};
    for (char const* key : {"a", "b", "a"}) store.apply(example::put{key, "1234"});
    store.apply(example::append{"a", "5"});
    store.apply(example::erase{"b"});
    store.commit("checkpoint");
    CHECK(store.size_bytes() == 6);
  }
  CHECK(example::rocksdb_store{here / "database"}.size_bytes() == 6);
}

TEST_CASE("the example machines follow the rules") {
  auto const open = [](std::string const& directory) { return example::rocksdb_store{directory}; };
  synod::disk_report const report = synod::check_disk_machine(open, draw_call);
  INFO(report.text());
  CHECK(report);
  auto const of_sqlite = synod::check_disk_machine(
      [](std::string const& at) { return example::sqlite_store{at}; }, draw_call, 1);
  INFO(of_sqlite.text());
  CHECK(of_sqlite);
}
