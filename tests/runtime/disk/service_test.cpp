// SPDX-License-Identifier: BSL-1.0
// Services whose state is a database: restarts, new nodes, backups, upgrades and bad input.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "examples/disk/sqlite_store.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/runtime/disk/site.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"

using namespace synod;

namespace {

namespace fs = std::filesystem;
using example::append;
using example::get;
using example::put;
using test::eventually;
using test::file_store;
using test::mentions;
using test::site;

/// More than a log keeps behind its snapshot.
template <class Store>
void outgrow_the_log(service<Store>& running) {
  std::string const megabyte(1'000'000, 'v');
  for (int i = 0; running.metrics().compacted == log_index{}; ++i)
    REQUIRE(running.call(put{"large" + std::to_string(i % 6), megabyte}));
}

struct version_in_force {};
struct next_store : file_store {
  static constexpr std::uint32_t version = 1;
  using calls = synod::calls<put, append, example::erase, get, version_in_force>;
  using file_store::apply;
  using file_store::file_store;
  std::uint32_t apply(context const& in, version_in_force const&) { return in.version; }
  void era_began(context const&, era const& begun) { load("era", std::to_string(begun.floor)); }
};

}  // namespace

TEST_CASE("a database is copied to a new node, compared, backed up and restored") {
  using store = example::sqlite_store;
  site const at;
  auto first = at.start<store>(1);
  REQUIRE(first->call(append{"a", "x"}).value() == 1);
  outgrow_the_log(*first);
  auto second = at.start<store>(2, 2, true);
  REQUIRE(second->call(append{"a", "y"}).value() == 2);
  CHECK(second->call(get{"large5"}).value().value_or("").size() == 1'000'000);
  CHECK(eventually([&] { return second->metrics().counters.snapshots_installed == 1; }));
  CHECK(eventually([&] { return second->metrics().state_verified != log_index{}; }));
  CHECK(second->metrics().limits.state_bytes > 6'000'000);

  second->backup(at.here / "backup");
  second.reset();
  first.reset();
  service_options fresh = at.options(3);
  fresh.peers = at.addresses[2];
  restore_backup(at.here / "backup", fresh);
  for (std::uint64_t const length : {3U, 4U}) {
    service<store> restored{fresh, store{at.database(3)}};
    CHECK(restored.call(append{"a", "z"}).value() == length);
    CHECK(restored.call(get{"large0"}).value().has_value());
  }
}

TEST_CASE("a database that does not fit the log stops the start, and nothing is lost") {
  site at;
  at.keep_entries = 0;
  REQUIRE(at.start(1)->call(append{"a", "x"}).value() == 1);
  auto const copy = [&](std::string const& from, std::string const& to) {
    fs::remove_all(at.here / to);
    fs::copy(at.here / from, at.here / to, fs::copy_options::recursive);
  };
  copy("database1", "old database");
  copy("log1", "old log");
  {
    auto const node = at.start(1);
    REQUIRE(node->call(append{"a", "x"}).value() == 2);
    log_index const written = node->metrics().applied;
    while (node->metrics().compacted <= written) REQUIRE(node->call(put{"b", ""}));
  }
  copy("database1", "database");
  copy("log1", "log");

  copy("old database", "database1");
  CHECK(mentions(at.error_at_start(), "behind the log"));
  fs::remove_all(at.database(1));
  CHECK(mentions(at.error_at_start(), "behind the log"));
  file_store{at.database(1)}.commit("damaged");
  CHECK(mentions(at.error_at_start(), "checkpoint is damaged"));
  {
    file_store filled{at.database(1)};
    filled.load("key", "value");
    filled.commit("");
  }
  CHECK(mentions(at.error_at_start(), "records but no checkpoint"));
  copy("database", "database1");
  copy("old log", "log1");
  CHECK(mentions(at.error_at_start(), "which the log lacks"));
  fs::remove_all(at.here / "log1");
  CHECK(mentions(at.error_at_start(), "another node"));

  copy("log", "log1");
  CHECK(at.start(1)->call(append{"a", "x"}).value() == 3);
  for (std::string const& data : {std::string{}, std::string{in_memory}}) {
    CHECK_THROWS_WITH((service<file_store>{{.id = 1, .peers = at.addresses[0], .data = data},
                                           file_store{at.database(2)}}),
                      "data: a state machine on disk needs a data directory for its log");
  }
}

TEST_CASE("an old copy of a database catches up from a log that has all its entries") {
  site const at;
  REQUIRE(at.start(1)->call(append{"a", "x"}).value() == 1);
  fs::copy(at.database(1), at.here / "old");
  REQUIRE(at.start(1)->call(append{"a", "y"}).value() == 2);
  fs::remove_all(at.database(1));
  fs::copy(at.here / "old", at.database(1));
  CHECK(at.start(1)->call(get{"a"}).value() == "xy");
}

TEST_CASE("a failed database write stops the node, which repeats it after a restart") {
  site const at;
  std::atomic<bool> fails{false};
  {
    service<file_store> running{at.options(1),
                                file_store{at.database(1), test::flaw::none, &fails}};
    REQUIRE(running.call(get{"a"}).done());
    fails = true;
    auto const appended = running.call(append{"a", "x"});
    REQUIRE(eventually([&] { return !running.failure().empty(); }));
    CHECK(mentions(running.failure(), "the database failed in commit: input/output error"));
    if (!appended.done()) return;
  }
  auto const again = at.start(1);
  CHECK(again->call(append{"a", "x"}).value() == 2);
  CHECK(again->call(append{"a", "throw"}).unknown());
  CHECK(eventually([&] { return mentions(again->failure(), "no space left"); }));
}

TEST_CASE("a machine on disk is upgraded node by node, serves clients, and hears of eras") {
  site const at;
  auto first = at.start(1, 2);
  REQUIRE(at.start(2, 2)->call(append{"a", "x"}).value() == 1);
  service_options with_clients = at.options(2, 2);
  with_clients.clients = "127.0.0.1:" + std::to_string(test::free_port());
  service<next_store> second{with_clients, next_store{at.database(2)}};
  client<next_store> remote{
      {.servers = with_clients.clients, .call_timeout = test::hang_guard(), .events = {}}};
  REQUIRE(first->call(append{"a", "x"}).value() == 2);
  CHECK(remote.call(version_in_force{}).status() == call_status::not_understood);
  first.reset();
  auto upgraded = at.start<next_store>(1, 2);
  CHECK(eventually([&] { return remote.call(version_in_force{}).done(); }));
  CHECK(remote.call(version_in_force{}).value() == 1);
  upgraded->backup(at.here / "backup");
  upgraded.reset();
  service_options fresh = at.options(3);
  fresh.peers = at.addresses[2];
  restore_backup(at.here / "backup", fresh);
  service<next_store> restored{fresh, next_store{at.database(3)}};
  CHECK(restored.call(get{"era"}).value().has_value());
}

TEST_CASE("a node with a database of format 1 starts") {
  test::stored_fixture const stored{"disk-machine-1"};
  service<file_store> running{
      {.id = 1, .peers = "1=127.0.0.1:0", .data = stored / "log", .events = {}},
      file_store{stored / "database"}};
  CHECK(running.call(append{"a", "z"}).value() == 3);
  service_options const fresh{
      .id = 1, .peers = "1=127.0.0.1:0", .data = stored / "new log", .events = {}};
  restore_backup(stored / "backup", fresh);
  service<file_store> restored{fresh, file_store{stored / "new database"}};
  CHECK(restored.call(get{"a"}).value() == "xy");
}

TEST_CASE("commands do not outrun a full snapshot", "[commands_outrun_the_snapshot]") {
  struct slow_view final : disk_view {
    slow_view(std::unique_ptr<disk_view> real, std::atomic<int>& shared)
        : inner(std::move(real)), phase(shared) {}
    void scan(visitor const& visit) override {
      int armed = 1;
      if (phase.compare_exchange_strong(armed, 2)) phase.wait(2);
      inner->scan(visit);
    }
    std::unique_ptr<disk_view> inner;
    std::atomic<int>& phase;  // 1: the next scan stalls; 2: it does
  };
  struct slow_store : file_store {
    slow_store(std::string const& directory, std::atomic<int>& shared)
        : file_store(directory), phase(&shared) {}
    std::unique_ptr<disk_view> freeze() override {
      return std::make_unique<slow_view>(file_store::freeze(), *phase);
    }
    std::atomic<int>* phase;
  };
  site const at;
  std::atomic<int> phase{0};
  service_options options = at.options(1);
  options.state_check_percent = 0;
  service_tuning tuning;
  tuning.catch_up_bytes = 4'000'000;
  service<slow_store> running{options, slow_store{at.database(1), phase}, tuning};
  put const large{"a", std::string(100'000, 'v')};
  REQUIRE(running.call(large));
  phase = 1;
  auto backup = std::async(std::launch::async, [&] { running.backup(at.here / "backup"); });
  bool const has_stalled = eventually([&] { return phase == 2; });
  int done = 0;
  while (done < 40 && running.within(milliseconds(500)).call(large)) ++done;
  phase = 3;
  phase.notify_all();
  CHECK(done <= 7);
  CHECK(has_stalled);
  backup.get();
  CHECK(running.call(large));
}

TEST_CASE("a node that is elected while it loads a snapshot hands over to a voter that is ready",
          "[loading_node_leads]") {
  struct stalling_store : file_store {
    stalling_store(std::string const& directory, std::atomic<int>& shared)
        : file_store(directory), phase(&shared) {}
    void clear() override {
      int armed = 1;
      if (phase->compare_exchange_strong(armed, 2)) phase->wait(2);
      file_store::clear();
    }
    std::atomic<int>* phase;  // 1: the next load stalls; 2: it does
  };
  site const at;
  std::atomic<int> phase{0};
  auto const start = [&](std::size_t id) {
    service_tuning tuning;
    tuning.keep_entries = 5;
    tuning.catch_up_bytes = 1;
    return std::make_unique<service<stalling_store>>(
        at.options(id, 3), stalling_store{at.database(id), phase}, tuning);
  };
  auto first = start(1);
  auto second = start(2);
  REQUIRE(start(3)->call(put{"a", ""}));
  outgrow_the_log(*first);
  outgrow_the_log(*second);
  // The first compaction may end within the log of node 3, which then needs no snapshot.
  REQUIRE(first->call(put{"b", ""}));
  log_index const missed = std::max(first->metrics().committed, second->metrics().committed);
  while (std::min(first->metrics().compacted, second->metrics().compacted) <= missed)
    REQUIRE(first->call(put{"b", ""}));

  phase = 1;
  auto const loader = start(3);
  auto const end_load = [](std::atomic<int>* stalled) {
    *stalled = 3;
    stalled->notify_all();
  };
  std::unique_ptr<std::atomic<int>, decltype(end_load)> load{&phase};
  REQUIRE(eventually([&] { return phase == 2; }));

  // The follower misses an entry, so only the loader can succeed the leader.
  std::size_t const follower = first->metrics().who_leads.leads ? 2 : 1;
  if (follower == 1) std::swap(first, second);
  second.reset();
  REQUIRE(first->call(append{"a", "x"}).value() == 1);
  first.reset();
  second = start(follower);
  REQUIRE(eventually([&] { return second->metrics().who_leads.leads; }));
  CHECK(second->call(append{"a", "y"}).value() == 2);
  CHECK(phase == 2);
  load.reset();
  CHECK(loader->call(append{"a", "z"}).value() == 3);
}
