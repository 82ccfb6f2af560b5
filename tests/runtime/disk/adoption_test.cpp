// SPDX-License-Identifier: BSL-1.0
// Existing databases, states from memory, and changes of the schema, on real nodes.
#include <filesystem>
#include <memory>
#include <string>

#include "synod/adapters/files/restore.hpp"
#include "synod/sim/check_disk_machine.hpp"
#include "synod/sim/simulate_disk.hpp"
#include "tests/runtime/disk/changing_stores.hpp"
#include "tests/runtime/disk/site.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace synod::test::adoption {

using example::append;
using example::get;

/// Whether the node's own database has it.
bool has_value(auto& node, std::string const& key, std::string const& value) {
  return eventually([&] {
    return node.metrics().state_verified != log_index{} &&
           node.stale().call(get{key}).value() == value;
  });
}

TEST_CASE("an adopted database is copied to a new node, and restored from a backup") {
  site const at;
  fill_database(at.database(1), "old");
  for (std::uint64_t const length : {4U, 5U}) {
    service<file_store> node{at.options(1), adopt_database<file_store>(at.database(1))};
    CHECK(node.call(append{"a", "+"}).value() == length);
  }
  auto const first = at.start(1);
  auto const second = at.start(2, 2, true);
  CHECK(has_value(*second, "a", "old++"));
  second->backup(at.here / "backup");

  site const other;
  restore_backup(at.here / "backup", other.options(1));
  CHECK_THROWS_WITH(service<memory_store>{other.options(1)},
                    Catch::Matchers::Predicate<std::string>([](std::string const& what) {
                      return mentions(what, "a state machine on disk, not");
                    }));
  CHECK(other.start(1)->call(get{"a"}).value() == "old++");
}

TEST_CASE("a founder with other records stops, keeps them, and starts on the right copy") {
  site const at;
  auto const found = [&](std::size_t id, std::string const& value) {
    fill_database(at.database(id), value);
    return std::make_unique<service<file_store>>(at.options(id, 3),
                                                 adopt_database<file_store>(at.database(id)));
  };
  auto const first = found(1, "same");
  auto const second = found(2, "same");
  REQUIRE(first->call(append{"a", "+"}).value() == 5);
  auto third = found(3, "other");
  REQUIRE(eventually([&] { return !third->failure().empty(); }));
  CHECK(mentions(third->failure(), "the databases differ"));
  third.reset();
  CHECK(file_store{at.database(3)}.query({"a"}) == "other");
  CHECK(has_value(*found(3, "same"), "a", "same+"));
}

TEST_CASE("a service in memory moves to disk through a final backup") {
  std::size_t const calls = GENERATE(1U, 50U);  // without a snapshot, and with one
  site const old;
  service<memory_store> running{old.options(1)};
  for (std::size_t i = 0; i < calls; ++i) REQUIRE(running.call(append{"a", "x"}).done());
  running.final_backup(old.here / "backup");
  CHECK(running.call(append{"a", "late"}).status() == call_status::sealed);
  running.stop();
  CHECK(mentions(old.error_at_start<importing_store>(), "restore a final backup"));

  site const at;
  restore_backup(old.here / "backup", at.options(1));
  CHECK(mentions(at.error_at_start(), "`import_state`"));
  CHECK(at.start<importing_store>(1)->call(append{"a", "x"}).value() == calls + 1);
  auto const first = at.start(1);
  CHECK(has_value(*at.start(2, 2, true), "a", std::string(calls + 1, 'x')));
}

TEST_CASE("an ordinary backup moves only by way of a cluster in memory", "[imports_any_backup]") {
  site const old;
  {
    service<memory_store> running{old.options(1)};
    running.final_backup(old.here / "abandoned");
    REQUIRE(running.unseal());
    REQUIRE(running.call(append{"a", "x"}).done());
    running.backup(old.here / "ordinary");
  }
  site const between;
  restore_backup(old.here / "ordinary", between.options(1));
  CHECK(mentions(between.error_at_start<importing_store>(), "a backup that is not final"));
  service<memory_store>{between.options(1)}.final_backup(old.here / "final");

  site const at;
  restore_backup(old.here / "final", at.options(1));
  CHECK(at.start<importing_store>(1)->call(get{"a"}).value() == "x");
}

TEST_CASE("stored formats: a seal in the log and in a snapshot") {
  stored_fixture const stored{"sealed-1"};
  service<memory_store> sealed{
      {.id = 1, .peers = "1=127.0.0.1:0", .data = stored / "log", .events = {}}};
  CHECK(sealed.call(append{"a", "y"}).status() == call_status::sealed);
  for (char const* const name : {"in-log.backup", "in-snapshot.backup"}) {
    site const at;
    restore_backup(stored / name, at.options(1));
    CHECK(at.start<importing_store>(1)->call(get{"a"}).value() == "x");
  }
}

TEST_CASE("a migration waits for all nodes, and continues after a failure") {
  site const at;
  auto first = at.start(1, 2);
  REQUIRE(at.start(2, 2)->call(append{"a", "x"}).done());
  auto const second = at.start<migrating_store>(2, 2);
  CHECK(second->call(append{"a", "y"}).value() == 2);
  first.reset();
  {
    service<migrating_store> broken{at.options(1, 2), migrating_store{at.database(1), 'c'}};
    REQUIRE(eventually([&] { return !broken.failure().empty(); }));
    CHECK(mentions(broken.failure(), "the migration to version 1: bad record"));
  }
  CHECK_THROWS_AS(at.start(1, 2), service_error);
  auto const fixed = at.start<migrating_store>(1, 2);
  CHECK(has_value(*fixed, "a", "xy12"));
  CHECK(has_value(*fixed, "c", "12"));
  CHECK(has_value(*second, "c", "12"));
  CHECK(second->metrics().state_diverged == log_index{});
}

struct tidied_store : file_store {
  using file_store::file_store;
  static constexpr std::uint32_t version = migrating_store::version;
};

TEST_CASE("a program without the finished migrations gets their result when it joins") {
  site const at;
  auto const first = at.start<migrating_store>(1);
  CHECK(has_value(*at.start<tidied_store>(2, 2, true), "a", "12"));
}

TEST_CASE("an adopted database of format 2 continues its migration") {
  stored_fixture const stored{
      GENERATE(as<char const*>{}, "disk-machine-2", "32f306fa-disk-migration")};
  service<migrating_store> node{
      {.id = 1, .peers = "1=127.0.0.1:0", .data = stored / "log", .events = {}},
      migrating_store{stored / "database"}};
  CHECK(node.call(get{"a"}).value() == "old+12");
  CHECK(node.call(get{"c"}).value() == "12");

  site const at;
  restore_backup(stored / "backup", at.options(1));
  CHECK(at.start(1)->call(get{"a"}).value() == "old+");
}

TEST_CASE("the check and the simulation run migrations") {
  for (char const bad_key : {'\0', 'b'}) {
    auto const open = [=](std::string const& at) {
      return open_database<migrating_store>(at, bad_key);
    };
    for (disk_report const& report :
         {check_disk_machine(open, draw_call, 1),
          simulate<migrating_store>(3, open, draw_call, [](auto const&) { return true; })})
      CHECK(mentions(report.text(), bad_key == 0 ? "passed" : "bad record"));
  }
}

}  // namespace synod::test::adoption

// NOLINTEND(bugprone-chained-comparison)
