// SPDX-License-Identifier: BSL-1.0
// The log, the databases and the backup of compatibility/fixtures/write_disk.cpp.
#include <string>

#include "synod/adapters/files/restore.hpp"
#include "synod/service.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using synod::test::file_store;

synod::service_options options_in(std::string const& data) {
  return {.id = 1,
          .peers = "1=127.0.0.1:0",
          .data = data,
          .call_timeout = synod::test::hang_guard(),
          .events = {}};
}

void check_records(synod::service<file_store>& node, std::string const& place) {
  CHECK(node.call(example::get{place}).value() == std::string{"\0\xff", 2});
  CHECK_FALSE(node.call(example::get{place + "/erased"}).value().has_value());
}

}  // namespace

TEST_CASE("a released machine on disk continues, and applies what its database lacks") {
  synod::test::stored_fixture const stored{
      GENERATE(as<char const*>{}, "1a226ec5-disk-machine", "32f306fa-disk-machine")};
  std::string const database = stored / GENERATE(as<char const*>{}, "database", "older-database");
  std::string history = "snapshot;log;";
  for (int start = 0; start < 2; ++start) {
    synod::service<file_store> node{options_in(stored / "log"), file_store{database}};
    check_records(node, "snapshot");
    check_records(node, "log");
    CHECK(node.call(example::get{"history"}).value() == history);
    history += "more;";
    CHECK(node.call(example::append{"history", "more;"}).value() == history.size());
  }
}

TEST_CASE("the backup of a released machine on disk is restored") {
  synod::test::stored_fixture const stored{
      GENERATE(as<char const*>{}, "1a226ec5-disk-machine", "32f306fa-disk-machine")};
  synod::service_options const options = options_in(stored / "new-log");
  synod::restore_backup(stored / "disk.backup", options);
  synod::service<file_store> node{options, file_store{stored / "new-database"}};
  check_records(node, "snapshot");
  CHECK(node.call(example::get{"history"}).value() == "snapshot;");
}
// NOLINTEND(bugprone-chained-comparison)
