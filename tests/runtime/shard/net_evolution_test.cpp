// SPDX-License-Identifier: BSL-1.0
// The records of a sharded service grow and are migrated; its calendar, and its time in sleep.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/machine/calendar.hpp"
#include "tests/runtime/shard/net_rig.hpp"
#include "tests/support/log_script.hpp"
#include "tests/toolkit/machine/inventory.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace net_test {
using namespace ::net_test;  // a unity build nests this file in another namespace
namespace {

namespace stock = ::inventory;

struct evolution_rig : net_rig {
  template <class Machine>
  struct caller final : sharded<Machine> {
    explicit caller(net_rig& in)
        : sharded<Machine>(
              runner_of(in.client({.servers = "h:21,h:22,h:23"}, program_of<Machine>())).calls()) {}
  };

  template <class Machine>
  void install(std::size_t id, bool holds_upgrades = false) {
    hosts[id].machine = program_of<Machine>();
    hosts[id].make_state = shard_factory<Machine>();
    hosts[id].options.holds_upgrades = holds_upgrades;
    hosts[id].options.snapshot_entries = 20;
  }
  template <class Machine>
  void roll(std::initializer_list<std::size_t> ids, bool holds_upgrades = false) {
    for (std::size_t const id : ids) {
      install<Machine>(id, holds_upgrades);
      start({id});
      REQUIRE(hosts[id].failure == "");
    }
  }
  template <class Machine>
  void bootstrap() {
    for (std::size_t const id : {1U, 2U, 3U}) wipe(id), install<Machine>(id);
    reset_clients();
    start({1, 2, 3});
  }
  upgrade_status upgrade() { return network(1).machines().upgrade(); }
  static std::string key(std::uint32_t shard) {
    std::string name = "k";
    while (shard_of(name, shards) != shard) name += '+';
    return name;
  }
  void check_replicas() {
    world.pass(seconds(2));
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      std::set<byte_string> states;
      for (std::size_t const id : {1U, 2U, 3U}) {
        REQUIRE(hosts[id].failure == "");
        byte_string saved;
        hosts[id].process->node->groups().state(shard).save(saved);
        states.insert(saved);
      }
      CHECK(states.size() == 1);
    }
  }

  std::string const ann = key(0);
  std::string const bob = key(1);
};

TEST_CASE_METHOD(evolution_rig, "evolution: records go through three versions under load",
                 "[upgrade_ignores_the_hold]") {
  bootstrap<stock::first>();
  caller<stock::first> const oldest{*this};
  caller<stock::second> const newer{*this};
  caller<stock::third> const newest{*this};
  using first_call = stock::restock<stock::first_item>;
  using receipt = stock::receipt<stock::first_item>;
  using second_call = stock::restock<stock::second_item>;

  std::int64_t transfers = 0;
  bool is_loaded = true;
  bool is_idle = false;
  std::function<void()> transfer = [&] {
    oldest.transact(on(ann, first_call{ann, {1}}), on(bob, first_call{bob, {-1}}), call_options{},
                    [&](reply<std::tuple<receipt, receipt>> const& outcome) {
                      if (outcome) CHECK(std::get<0>(*outcome).item.count == transfers++);
                      CHECK((outcome.done() || outcome.status() == call_status::conflict));
                      is_idle = !is_loaded;
                      if (is_loaded) world.after(milliseconds(20), transfer);
                    });
  };
  transfer();

  roll<stock::second>({1, 2});
  CHECK(upgrade().phase == upgrade_phase::rolling);
  CHECK(newer.call(ann, second_call{"nut", {1, 9}}).status() == call_status::not_understood);
  CHECK(newer.call(ann, second_call{"nut", {1}}).value().item.price == 5);
  roll<stock::first>({1});
  roll<stock::second>({1, 3});
  CHECK(upgrade().phase == upgrade_phase::none);
  CHECK(newer.call(ann, second_call{"nut", {1, 9}}).value().item.price == 9);

  roll<stock::third>({1}, true);  // the only node with a calendar
  world.pass(seconds(20));
  std::string const own = key_led_by(1);
  CHECK(newer.call(own, second_call{"nut", {0}}).done());
  roll<stock::third>({2, 3}, true);
  CHECK(upgrade().phase == upgrade_phase::held);
  CHECK(hosts[1].process->node->prometheus_text().find("\nsynod_machine_upgrade 2") !=
        std::string::npos);
  CHECK(has_reported("held until `synodctl upgrade finalize`"));
  CHECK(newest.call(ann, stock::find_item{"nut"}).value().value().cents == 0);
  roll<stock::second>({2});
  CHECK(upgrade().phase == upgrade_phase::rolling);
  roll<stock::third>({2});
  CHECK(upgrade().version == 0);
  network(3).finalize_upgrade();
  world.pass(seconds(1));
  CHECK(upgrade().version == 1);
  roll<stock::third>({1, 2, 3});

  is_loaded = false;
  while (!is_idle) world.pass(seconds(1));
  CHECK(transfers > 500);
  CHECK(oldest.call(bob, stock::find_item{bob}).value().value().count == -transfers);
  auto const all = newest.call(ann, stock::list_items{}).value();
  CHECK(all.at(ann).count == transfers);
  CHECK(all.at("nut").cents == 900);
  CHECK(all.at("sample").cents == 500);
  check_replicas();
}

TEST_CASE_METHOD(evolution_rig, "evolution: a backup is converted when it is restored",
                 "[restore_skips_conversion]") {
  test::scratch_directory const folder;
  std::string const path = folder / "backup";
  bootstrap<stock::second>();
  caller<stock::second> older{*this};
  caller<stock::third> newer{*this};
  REQUIRE(older.call(ann, stock::restock<stock::second_item>{"nut", {1, 9}}).done());
  if (GENERATE(false, true)) roll<stock::third>({1, 2, 3}, true);
  backup(newer, path);

  if (GENERATE(false, true)) {
    bootstrap<stock::first>();
    roll<stock::third>({1, 2, 3});
  } else {
    bootstrap<stock::third>();
  }
  restore(newer, path);
  roll<stock::third>({1});
  CHECK(newer.call(ann, stock::find_item{"nut"}).value().value().cents == 900);
  check_replicas();
}

struct open_offer {
  std::chrono::seconds valid_for;
};
struct is_open {};
struct read_date {};
struct read_age {};
struct offers {
  using calls = synod::calls<open_offer, is_open, read_date, read_age>;
  static constexpr synod::calendar calendar{};

  std::optional<calendar_time> ends;
  instant opened;

  void apply(context const& in, open_offer const& call) {
    ends = calendar.now() + call.valid_for;
    opened = in.now;
  }
  duration apply(context const& in, read_age const& /*call*/) const { return in.now - opened; }
  bool query(is_open const& /*call*/) const { return ends.has_value(); }
  static calendar_time query(read_date const& /*call*/) { return calendar.now(); }
  std::optional<instant> next_deadline() const {
    return ends ? std::optional{calendar.deadline(*ends)} : std::nullopt;
  }
  void expire(instant /*now*/) {
    if (ends && *ends <= calendar.now()) ends.reset();
  }
};

struct calendar_rig : evolution_rig {
  calendar_rig() { bootstrap<offers>(); }
  std::size_t leader() {
    std::size_t id = 1;
    while (!hosts[id].process->node->groups().leads(0)) ++id;
    return id;
  }
  std::int64_t error_ms() {
    auto const date = client.call(ann, read_date{}).value().time_since_epoch().count();
    return date - static_cast<std::int64_t>(detail::simulated_unix_ms + world.now().ns / 1'000'000);
  }
  caller<offers> client{*this};
};

TEST_CASE_METHOD(calendar_rig, "calendar: a leader's wrong clock expires nothing",
                 "[calendar_takes_the_latest_clock]") {
  REQUIRE(client.call(ann, open_offer{std::chrono::hours{1}}).done());
  std::size_t const wrong = leader();
  hosts[wrong].process->wall_clock_error_ms = GENERATE(-1, 1) * std::int64_t{365} * 86'400'000;
  world.pass(seconds(5));
  CHECK(has_reported("this node's wall clock is"));
  CHECK(std::abs(error_ms()) < 200);
  kill(wrong % 3 + 1);
  world.pass(seconds(90));
  CHECK(error_ms() < 200);
  CHECK(client.call(ann, is_open{}).value());
}

TEST_CASE_METHOD(calendar_rig, "calendar: a date arrives during an outage") {
  REQUIRE(client.call(ann, open_offer{std::chrono::minutes{5}}).done());
  for (std::size_t const id : {1U, 2U, 3U}) kill(id);
  world.pass(minutes(6));
  start({1, 2, 3}, {});
  CHECK(!client.call(ann, is_open{}).value());
  CHECK(client.call(ann, read_age{}).value() < seconds(10));
}

TEST_CASE_METHOD(calendar_rig, "a shard sleeps, and its next leader inherits that time",
                 "[sleep_takes_no_time]") {
  REQUIRE(client.call(ann, open_offer{}).done());
  world.pass(minutes(10));
  for (std::size_t const id : {1U, 2U, 3U}) CHECK(hosts[id].process->node->groups().is_asleep(0));
  kill(leader());
  duration const age = client.call(ann, read_age{}).value();
  CHECK(age > seconds(598));
  CHECK(age < seconds(605));
}

}  // namespace
}  // namespace net_test
// NOLINTEND(bugprone-chained-comparison)
