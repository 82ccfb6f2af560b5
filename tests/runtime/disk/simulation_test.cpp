// SPDX-License-Identifier: BSL-1.0
// Whole nodes under faults: machines on disk, lease reads and stale reads.
#include <array>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "examples/disk/rocksdb_store.hpp"
#include "synod/sim/simulate_disk.hpp"
#include "tests/runtime/disk/file_store.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"

using synod::test::draw_call;
using synod::test::file_store;
using synod::test::flaw;

namespace {

auto const always = [](auto const&) { return true; };

/// The variable asks for a longer search.
std::uint64_t seeds(std::uint64_t usual) {
  char const* const given = std::getenv("SYNOD_DISK_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  return given != nullptr ? std::stoull(given) : usual;
}

synod::disk_report simulate_file_store(std::uint64_t count, flaw chosen, auto invariants) {
  return synod::simulate<file_store>(
      count, [chosen](std::string const& at) { return file_store{at, chosen}; }, draw_call,
      invariants);
}

struct tick {};
struct ticks {};
struct ticker {
  using calls = synod::calls<tick, ticks>;
  std::uint64_t count = 0;
  std::uint64_t apply(tick const&) { return ++count; }
  std::uint64_t query(ticks const&) const { return count; }
};

struct entry {
  std::string key;
  std::string text;
};
struct append_all {
  std::vector<entry> entries;
};
struct lengths {
  std::uint64_t first = 0;
  std::uint64_t second = 0;
};
struct measure {};
struct struct_store : file_store {
  using file_store::file_store;
  using calls = synod::calls<append_all, measure>;
  std::vector<lengths> apply(append_all const& call) {
    for (entry const& each : call.entries) file_store::apply(example::append{each.key, each.text});
    return {query({})};
  }
  lengths query(measure const&) const {
    return {file_store::query({"a"}).value_or("").size(),
            file_store::query({"b"}).value_or("").size()};
  }
};

}  // namespace

TEST_CASE("the simulation accepts structs in calls and responses") {
  auto const draw = [](synod::splitmix64& random) -> std::variant<append_all, measure> {
    if (random.below(2) == 0) return measure{};
    return append_all{{{random.below(2) == 0 ? "a" : "b", "x"}}};
  };
  synod::disk_report const report = synod::simulate<struct_store>(
      6, [](std::string const& at) { return struct_store{at}; }, draw, always);
  INFO(report.text());
  CHECK(report);
}

TEST_CASE("a machine on disk holds under kills, power failures, partitions and pauses",
          "[database_overtakes_the_log][stub_precedes_the_sync][stale_"
          "reads_ignore_the_index]") {
  synod::disk_report const report =
      simulate_file_store(seeds(synod::test::repetitions(150)), flaw::none, always);
  INFO(report.text());
  REQUIRE(report);
  for (char const* what : {"snapshots installed", "power failures", "kills", "queries"})
    CHECK(report.text().find(what) != std::string::npos);
}

TEST_CASE("a node starts after a crash between loading a snapshot and the log's own sync",
          "[load_precedes_the_snapshot]") {
  namespace sim = synod::detail::node_sim;
  synod::detail::scratch_directory directory;
  sim::world world{1, {}};
  sim::network net{world};
  std::deque<sim::service_computer> computers;
  std::array<std::shared_ptr<sim::node_disk>, 3> logs;
  std::array<std::unique_ptr<sim::plain_process>, 3> nodes;
  auto const start = [&](std::size_t at) {
    synod::service_options options{
        .id = at + 1, .peers = "1=h:1,2=h:2,3=h:3", .snapshot_entries = 5};
    options.bootstrap = synod::bootstrap_policy::majority;
    options.open_log = [log = logs[at]](auto const&, auto&) { return synod::any_log{log}; };
    nodes[at] = std::make_unique<sim::plain_process>(
        computers[at], options, synod::service_tuning{.keep_entries = 0},
        synod::detail::erase_type<file_store>(
            file_store{directory.subdirectory(std::to_string(at))}));
  };
  for (std::size_t at = 0; at < 3; ++at) {
    computers.emplace_back(world, net, at + 1);
    logs[at] = std::make_shared<sim::node_disk>(at + 1, synod::milliseconds(1));
  }
  start(0);
  start(1);
  for (int i = 0; i < 20; ++i) {
    nodes[0]->node().own_calls().add_first(synod::machine::session_open{synod::seconds(600)});
    nodes[0]->node().turn();
    world.run_for(synod::seconds(1));
  }
  logs[2]->on_entries = [&](synod::payload) {
    logs[2]->hung_until = computers[2].now() + synod::hours(1);
  };
  start(2);
  world.run_for(synod::seconds(10));
  REQUIRE(nodes[2]->node().current_metrics().counters.snapshots_installed != 0);
  computers[2].endpoint->kill(true);
  nodes[2].reset();
  logs[2]->power_off(0);
  CHECK_NOTHROW(start(2));
}

TEST_CASE("reads are linearizable with leases of any length, under drift and pauses",
          "[successor_ignores_lease]") {
  auto const subject = synod::detail::machine_subject::of<ticker>(
      [](std::string const&) { return ticker{}; },
      [](synod::splitmix64& random) -> std::variant<tick, ticks> {
        if (random.below(2) == 0) return tick{};
        return ticks{};
      });
  std::uint64_t leased = 0;
  for (std::uint64_t seed = 0; seed < seeds(100); ++seed) {
    auto outcome = synod::detail::node_sim::service_cluster{
        seed, subject, [](auto const&) {
          return "";
        }}.run();
    INFO(seed << ": " << outcome.violation);
    REQUIRE(outcome.violation.empty());
    leased += outcome.counts["lease reads"];
  }
  CHECK(leased >= 30);
}

TEST_CASE("a successor with a fast clock outwaits a holder with a slow one",
          "[lease_ignores_drift]") {
  constexpr std::uint64_t rate = synod::sim_clock::true_rate;
  synod::sim_clock const slow{{}, {}, rate - rate / 20};
  synod::sim_clock const fast{{}, {}, rate + rate / 20};
  synod::duration const span = synod::seconds(1);
  synod::detail::read_lease holder;
  synod::detail::read_lease successor;
  holder.end_round(holder.begin_round(span, {}, {}), true);
  for (synod::instant now; now < synod::instant{} + synod::seconds(2);
       now = now + synod::milliseconds(1)) {
    bool const commits =
        successor.may_commit({2}, fast.at(now), [&] { return std::optional{span}; });
    REQUIRE_FALSE((commits && holder.is_held(slow.at(now))));
    REQUIRE((commits || now < synod::instant{} + synod::milliseconds(1100)));
  }
}

TEST_CASE("the simulation finds wrong machines on disk and broken invariants") {
  CHECK_FALSE(simulate_file_store(10, flaw::writes_through, always));
  CHECK_FALSE(simulate_file_store(1, flaw::depends_on_directory, always));
  auto const lacks_a = [](file_store const& store) { return store.query({"a"}) ? "a is set" : ""; };
  CHECK(simulate_file_store(1, flaw::none, lacks_a).text().ends_with("a is set"));
}

TEST_CASE("the simulation finds a record that outlives the load of a snapshot") {
  // Keys are never used again, so that no later command repairs the damage.
  std::uint64_t drawn = 0;
  auto const slide = [&drawn](synod::splitmix64&) -> std::variant<example::put, example::erase> {
    if (++drawn % 2 == 0) return example::put{std::to_string(drawn + 9), "x"};
    return example::erase{std::to_string(drawn)};
  };
  auto const open = [](std::string const& at) { return file_store{at, flaw::clear_keeps_records}; };
  synod::disk_report const report = synod::simulate<file_store>(10, open, slide, always);
  INFO(report.text());
  CHECK(report.text().starts_with("failed in seed"));
}

TEST_CASE("the RocksDB example holds in the simulation") {
  auto const open = [](std::string const& directory) { return example::rocksdb_store{directory}; };
  // begin simulate
  auto const invariants = [](example::rocksdb_store const& store) { return !store.query({"e"}); };
  synod::disk_report const report =
      synod::simulate<example::rocksdb_store>(2, open, draw_call, invariants);
  // end simulate
  INFO(report.text());
  CHECK(report);
}
