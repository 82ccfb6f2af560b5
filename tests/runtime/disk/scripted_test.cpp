// SPDX-License-Identifier: BSL-1.0
// Scripts for whole nodes in virtual time: imports, the order of outcomes, and the pace of scans.
#include <algorithm>
#include <array>
#include <filesystem>
#include <memory>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/service/go_on_alone.hpp"
#include "synod/sim/simulate_disk.hpp"
#include "tests/runtime/disk/changing_stores.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace synod::test::scripted {

namespace sim = synod::detail::node_sim;

struct lab {
  explicit lab(std::uint64_t seed) : world(seed, {}) {}

  synod::detail::scratch_directory directory;
  sim::world world;
  sim::network net{world};
};

struct node final : reply_handler {
  node(lab& in, std::size_t number)
      : world(in.world),
        id(number),
        computer(in.world, in.net, number),
        database(in.directory.subdirectory(std::to_string(number))) {}

  template <class Machine>
  void start(Machine machine, std::string const& peers = "1=h:1", service_tuning tuning = {}) {
    service_options options{
        .id = id, .peers = peers, .joins = id != 1, .snapshot_entries = 5 + world.below(50)};
    options.open_log = [this](auto const&, auto&) { return any_log{log}; };
    options.events = [this](std::string_view line) { events.emplace_back(line); };
    options.memory_bytes = memory_bytes;
    process = std::make_unique<sim::plain_process>(
        computer, options, tuning, synod::detail::erase_type<Machine>(std::move(machine)));
  }
  void crash() {
    computer.endpoint->kill(true);
    process.reset();
    log->power_off(world.below(log->outstanding() + 1));
  }
  template <class Machine = file_store>
  void call(auto const& what, duration then) {
    auto const encoded = synod::detail::encoded_call<Machine>(what);
    process->node().own_calls().add(
        {.how = encoded.is_question ? delivery::question : delivery::exactly_once,
         .until = computer.now() + seconds(60),
         .order = ++orders,
         .handler = this},
        encoded.bytes);
    process->node().turn();
    world.run_for(then);
  }
  void on_reply(outstanding_call const&, call_status status,
                std::span<std::byte const>) noexcept override {
    done += status == call_status::done ? 1 : 0;
  }

  sim::world& world;
  std::size_t id;
  sim::service_computer computer;
  std::string database;
  std::shared_ptr<sim::node_disk> log = std::make_shared<sim::node_disk>(id, milliseconds(1));
  std::size_t done = 0;
  std::uint64_t orders = 0;
  std::uint64_t memory_bytes = 0;
  std::vector<std::string> events;
  std::unique_ptr<sim::plain_process> process;
};

TEST_CASE("an imported state survives early crashes, and reaches a node that joins") {
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    lab in{seed};
    node first{in, 1};
    node second{in, 2};
    first.start(memory_store{});
    for (int i = 0; i < 10; ++i) first.call(example::append{"a", "x"}, seconds(1));
    first.process->node().own_calls().add(
        {.how = delivery::entry_at_most_once,
         .until = first.computer.now() + seconds(60),
         .handler = &first},
        std::array{synod::machine::detail::seal_verb, std::byte{1}});
    first.process->node().turn();
    in.world.run_for(seconds(1));
    first.crash();
    any_log log{first.log};
    REQUIRE(go_on_alone(log, {1}, "h:1", 1, {.floor = 1'000'000}).code == errc::ok);
    first.log->power_off(0);
    second.start(file_store{second.database}, "1=h:1,2=h:2");
    for (int i = 0; i < 3; ++i) {
      first.start(importing_store{first.database});
      in.world.run_for(in.world.up_to(milliseconds(300)));
      first.crash();
    }
    first.start(file_store{first.database});
    second.call(example::append{"a", "y"}, seconds(20));
    INFO(seed << ": " << in.world.outcome().violation);
    CHECK(file_store{second.database}.query({"a"}) == "xxxxxxxxxxy");
  }
}

TEST_CASE("a node that joins a leader that pauses gets an intact snapshot") {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    lab in{seed};
    node first{in, 1};
    node second{in, 2};
    first.start(file_store{first.database}, "1=h:1", {.keep_entries = 0});
    for (int i = 0; i < 60; ++i) first.call(example::append{"a", "x"}, milliseconds(50));
    second.start(file_store{second.database}, "1=h:1,2=h:2");
    // After a pause, one turn finds the snapshot durable and its first chunk due.
    for (int i = 0; i < 100; ++i) {
      in.world.run_for(in.world.up_to(milliseconds(1)));
      first.computer.pause(milliseconds(150));
      in.world.run_for(milliseconds(150));
    }
    second.call(example::append{"a", "y"}, seconds(5));
    INFO(seed << ": " << in.world.outcome().violation);
    CHECK(file_store{second.database}.query({"a"}) == std::string(60, 'x') + "y");
  }
}

struct waking_store : file_store {
  using file_store::file_store;
  using calls = synod::calls<example::put, example::get>;
  void apply(context const& in, example::put const& call) {
    load(call.key, call.value), in.wake(call.key);
  }
  blocking<bool> query(example::get const& call) const {
    return file_store::query(call) ? blocking<bool>{true} : wait_on(call.key);
  }
};

TEST_CASE("a query is woken by the command that the database runs next",
          "[entries_overtake_answers]") {
  lab in{1};
  node only{in, 1};
  only.start(waking_store{only.database});
  only.call<waking_store>(example::put{"first", ""}, seconds(3));
  // Several moments, since the query must not wait behind other work of the database.
  in.world.run_for(milliseconds(GENERATE(0U, 300U, 2500U)));
  only.call<waking_store>(example::put{"second", ""}, milliseconds(GENERATE(5U, 20U, 300U)));
  only.computer.background.database_stalls_until = in.world.now() + seconds(1);
  only.call<waking_store>(example::get{"a"}, milliseconds(20));
  only.call<waking_store>(example::put{"a", ""}, milliseconds(20));
  REQUIRE(only.done == 2);
  REQUIRE(only.process->node().state().inner().disk()->drain().code == errc::ok);  // both at once
  in.world.run_for(seconds(2));
  CHECK(only.done == 4);
}

TEST_CASE("a failed read is logged, but not once for each query") {
  struct damaged_store : file_store {
    using file_store::file_store;
    std::optional<std::string> query(example::get const&) const {
      throw std::runtime_error("checksum mismatch");
    }
  };
  lab in{1};
  node only{in, 1};
  only.start(damaged_store{only.database});
  only.call(example::put{"a", ""}, seconds(3));
  for (int i = 0; i < 20; ++i) only.call(example::get{"a"}, milliseconds(100));
  CHECK(std::ranges::count(only.events, "the database failed in example::get: checksum mismatch") ==
        1);
  CHECK_FALSE(only.process->node().failure());
}

TEST_CASE("a database that runs out of memory does not blame the command") {
  struct starved_store : file_store {
    using file_store::apply;
    using file_store::file_store;
    void apply(example::erase const&) { throw std::bad_alloc{}; }
  };
  lab in{1};
  node only{in, 1};
  only.start(starved_store{only.database});
  only.call(example::erase{"a"}, seconds(3));
  REQUIRE(only.process->node().failure());
  std::string const text = only.process->node().failure()->what();
  CHECK(text.starts_with("the database ran out of memory in example::erase"));
  CHECK(text.find("reject") == std::string::npos);
}

TEST_CASE("a follower whose database hangs holds a limited log, also behind a snapshot",
          "[waiting_load_has_no_limit]") {
  lab in{1};
  std::array<node, 3> nodes{node{in, 1}, node{in, 2}, node{in, 3}};
  std::uint64_t const memory_bytes = GENERATE(0U, 128U << 20);
  service_tuning const tuning{.keep_entries = 0, .catch_up_bytes = 20'000};
  for (node& one : nodes) {
    one.memory_bytes = memory_bytes;
    one.computer.background.log_weight = 1000;  // 16 MiB are 17 kB
    one.start(file_store{one.database},
              one.id == 1   ? "1=h:1"
              : one.id == 2 ? "1=h:1,2=h:2"
                            : "1=h:1,2=h:2,3=h:3",
              tuning);
    one.call(example::put{"a", ""}, seconds(10));
  }
  node& hung = nodes[2];
  REQUIRE(hung.done == 1);
  hung.crash();
  for (int i = 0; i < 100; ++i)
    nodes[0].call(example::put{"a", std::string(1000, 'x')}, milliseconds(100));
  hung.start(file_store{hung.database}, "1=h:1,2=h:2,3=h:3", tuning);
  hung.computer.background.database_stalls_until = in.world.now() + seconds(100);
  in.world.run_for(seconds(memory_bytes == 0 ? 20 : 5));
  std::uint64_t most = 0;
  for (int i = 0; i < 300; ++i) {
    nodes[0].call(example::put{"a", std::string(1000, 'x')}, milliseconds(100));
    log_index const base = hung.log->base().index;
    log_index const commit = hung.process->node().core().commit();
    if (base < commit) most = std::max(most, hung.log->bytes_of(next(base), commit));
  }
  CHECK(hung.log->base().index > hung.process->node().current_metrics().applied);
  CHECK(most < 40'000);
  in.world.run_for(seconds(100));
  hung.call(example::put{"a", "last"}, seconds(20));
  CHECK(hung.done == 2);
}

TEST_CASE("scans are paced by their bytes", "[scans_cost_only_cpu]") {
  struct large_view final : disk_view {
    void scan(visitor const& visit) override {
      std::string const megabyte(1'000'000, 'v');
      for (int i = 0; i < 25; ++i) visit("key", megabyte);
    }
  };
  struct large_store : file_store {
    large_store(std::string const& directory, int& count) : file_store(directory), views(&count) {}
    std::unique_ptr<disk_view> freeze() override {
      if (checkpoint().empty()) return file_store::freeze();
      return ++*views, std::make_unique<large_view>();
    }
    int* views;
  };
  lab in{1};
  int views = 0;
  node first{in, 1};
  node second{in, 2};
  first.start(large_store{first.database, views});
  second.start(large_store{second.database, views}, "1=h:1,2=h:2");
  for (int i = 0; i < 24; ++i) first.call(example::put{"a", ""}, milliseconds(500));
  CHECK(views >= 2);
  CHECK(views <= 6);  // one every five seconds on each node
}

}  // namespace synod::test::scripted

// NOLINTEND(bugprone-chained-comparison)
