// SPDX-License-Identifier: BSL-1.0
// `check_disk_machine` accepts the examples, and names the flaw of each wrong machine.
#include <cmath>
#include <filesystem>
#include <string>
#include <utility>

#include "examples/disk/rocksdb_store.hpp"
#include "examples/disk/sqlite_store.hpp"
#include "synod/sim/check_disk_machine.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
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

TEST_CASE("the SQLite example deletes in little space, and counts no free pages beside a view") {
  synod::test::scratch_directory const here;
  example::sqlite_store store{here / "database"};
  for (int key = 0; key < 20; ++key) {
    store.apply(example::put{std::to_string(key), std::string(1'000'000, 'x')});
    store.commit("checkpoint");
  }
  for (int key = 0; key < 20; ++key) store.apply(example::erase{std::to_string(key)});
  store.commit("checkpoint");
  CHECK(std::filesystem::file_size(here / "database/store.db-wal") < 10'000'000);

  // Other processes change the free space of the volume meanwhile.
  auto const has_reusable = [&](double expected) {
    return synod::test::eventually([&] {
      auto const free = static_cast<double>(std::filesystem::space(here / "database").available);
      return std::abs(static_cast<double>(store.available_bytes()) - free - expected) < 2e6;
    });
  };
  auto view = store.freeze();
  CHECK(has_reusable(0));
  view.reset();
  CHECK(has_reusable(20e6));

  view = store.freeze();
  store.apply(example::put{"large", std::string(30'000'000, 'x')});
  store.commit("checkpoint");
  CHECK(has_reusable(-10e6));  // the file must grow by that much when the view closes
}

TEST_CASE("the SQLite example stores no checkpoint once SQLite has rolled back its writes") {
  static sqlite3* connection = nullptr;
  auto* const remember =
      +[](sqlite3* opened, char**, void const*) { return connection = opened, 0; };
  sqlite3_auto_extension(reinterpret_cast<void (*)()>(remember));
  synod::test::scratch_directory const here;
  example::sqlite_store store{here / "database"};
  sqlite3_reset_auto_extension();
  store.apply(example::put{"key", "value"});
  REQUIRE(sqlite3_exec(connection, "ROLLBACK", nullptr, nullptr, nullptr) ==
          SQLITE_OK);  // as after an I/O error
  CHECK_THROWS(store.query(example::get{"key"}));
  CHECK_THROWS(store.commit("after the put"));
  CHECK(store.checkpoint().empty());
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
