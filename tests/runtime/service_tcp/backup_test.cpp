// SPDX-License-Identifier: BSL-1.0
// Backups of running services, and restores.
#include <algorithm>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "synod/adapters/files/restore.hpp"
#include "synod/runtime/plain/backup_source.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;

namespace {

namespace fs = std::filesystem;
using test::has;
using test::upgrade::add;
using test::upgrade::sum;
using counter = test::upgrade::first_program;

std::string error_of(auto const& action) {
  try {
    action();
  } catch (service_error const& failure) {
    return failure.what();
  }
  return "";
}

service_options single_node(fs::path const& data) {
  return {.id = 9,
          .peers = "9=127.0.0.1:" + std::to_string(peers::free_port()),
          .data = data,
          .election_timeout = milliseconds(100),
          .events = {}};
}

}  // namespace

TEST_CASE("a backup at any node has all acknowledged writes, and restores as a new cluster") {
  test::scratch_directory const here;
  test::three_nodes const addresses;
  std::vector<std::unique_ptr<service<counter>>> nodes;
  for (std::size_t id = 1; id <= 3; ++id) {
    service_options chosen = addresses.options(id);
    if (id == 2) chosen.snapshot_entries = 5;
    nodes.push_back(std::make_unique<service<counter>>(chosen));
  }
  for (std::size_t i = 0; i < 3; ++i) {
    service<counter>& running = *nodes[i];
    for (int n = 0; n < 10; ++n) REQUIRE(nodes[(i + 1) % 3]->call(add{1}));
    std::string const file = here / ("backup-" + std::to_string(i));
    service_options const options = single_node(here / std::to_string(i));
    // begin backup
    synod::backup_info const taken = running.backup(file);

    synod::restore_backup(file, options);  // `options.peers` names one node
    synod::service<counter> restored{options};
    // end backup
    CHECK(*restored.call(sum{}) == *running.call(sum{}));
    CHECK(restored.call(add{1}));
    CHECK(restored.metrics().cluster_id != taken.cluster_id);
    CHECK(taken.bytes == fs::file_size(file));
    CHECK(has(error_of([&] { running.backup(file); }), "exists"));
    CHECK(has(error_of([&] { restore_backup(file, options); }), "in use"));
    restored.stop();
    CHECK(has(error_of([&] { restore_backup(file, options); }), "not empty"));
  }
}

TEST_CASE("a backup without a quorum fails and leaves no file, also if the service stops") {
  test::scratch_directory const here;
  service<counter> lonely{test::three_nodes{}.options(1)};
  auto const attempt = [&](std::string const& name, duration timeout) {
    return error_of([&] { lonely.backup(here / name, timeout); });
  };
  CHECK(has(attempt("a", milliseconds(20)), "no leader"));
  CHECK(has(attempt("missing/a", seconds(1)), "No such file"));
  auto waiting = std::async(std::launch::async, [&] { return attempt("a", minutes(5)); });
  CHECK(test::eventually([&] { return !fs::is_empty(here / ""); }));
  CHECK(has(attempt("b", seconds(1)), "in progress"));
  lonely.stop();
  CHECK(has(waiting.get(), "stopped"));
  CHECK(has(attempt("a", seconds(1)), "stopped"));
  CHECK(fs::is_empty(here / ""));
}

TEST_CASE("a backup with any byte changed, missing or added is rejected") {
  test::stored_fixture const here(GENERATE(as<char const*>{}, "backup-1", "backup-2", "backup-3"));
  std::string const intact = test::file_contents(here / "server.backup");
  auto const accepts = [](std::string const& bytes) {
    auto read = [&](std::uint64_t offset, std::span<std::byte> to) {
      bytes.copy(reinterpret_cast<char*>(to.data()), to.size(), static_cast<std::size_t>(offset));
    };
    return static_cast<bool>(
        synod::detail::backup_decoder{read, bytes.size()}.run([](auto const&...) {}));
  };
  REQUIRE(accepts(intact));
  for (std::size_t i = 0; i < intact.size(); ++i) {
    std::string changed = intact;
    changed[i] ^= 1;
    CHECK_FALSE(accepts(changed));
    CHECK_FALSE(accepts(intact.substr(0, i)));
  }
  std::ofstream(here / "longer") << intact << 'x';
  CHECK(
      has(error_of([&] { restore_backup(here / "longer", single_node(here.log())); }), "damaged"));
  CHECK_FALSE(fs::exists(here.log()));
}

TEST_CASE("a backup starts over when a newer snapshot replaces what it reads") {
  any_log log{std::make_shared<memory_disk>(1)};
  REQUIRE(log.bootstrap(test::three()));
  REQUIRE(log.recover());
  log_batch batch;
  batch.entries = entry_run{{{2}, {1}}, {9}, entry_kind::no_op};
  log.write(batch, {}, {log.current_life(), 1});
  service_metrics now;
  now.applied = {9};
  splitmix64 draw(1);
  auto const bytes = test::framed_snapshot(draw, 100);
  for (std::uint64_t const index : {4u, 6u}) {  // first entries are lost, then a snapshot
    runtime::backup_source source{log, now, {}, "service"};
    log.keep_snapshot({{{index}, {1}}, test::three(), bytes.size()}, bytes);
    test::settle_on_disk(log);
    log.compact({index});
    CHECK(source.next_frame().empty());
    CHECK_FALSE(source.is_done());
  }
}

TEST_CASE("a service does not start on an interrupted restore") {
  test::scratch_directory const here;
  std::string why;
  adapters::open_data(here.log(), {"synod", {9}, 1, {}}, why).put_note(wal::restoring_note, "1");
  CHECK(has(error_of([&] { service<counter> const node{single_node(here.log())}; }),
            "interrupted restore"));
}
