// SPDX-License-Identifier: BSL-1.0
// The records of a plain service grow and are migrated, while a client of the first version writes.
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "synod/admin.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/inventory.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace evolution_test {
namespace {

using namespace synod;
using namespace inventory;

struct evolving_service {
  template <class Machine>
  void run(std::size_t id, bool holds_upgrades = false) {
    service_options options = net.options(id);
    options.snapshot_entries = 40;
    options.holds_upgrades = holds_upgrades;
    options.events = [this](std::string_view line) {
      std::scoped_lock const guard{mutex};
      events.append(line).push_back('\n');
    };
    nodes.at(id - 1).reset();
    nodes.at(id - 1) = std::make_shared<service<Machine>>(options);
  }
  /// Waits for the node, and for further writes.
  template <class Machine>
  void replace(std::size_t id, bool holds_upgrades = false) {
    run<Machine>(id, holds_upgrades);
    auto const node = std::static_pointer_cast<service<Machine>>(nodes.at(id - 1));
    REQUIRE(node->call(restock<typename Machine::item>{"own", {1}}).value().item.count ==
            ++own_writes);
    REQUIRE(node->call(find_item{"own"}).value().value().count == own_writes);
    std::int64_t const before = writes;
    REQUIRE(test::eventually([&] { return writes > before + 50; }));
  }
  bool reaches(upgrade_phase phase, std::uint32_t version) {
    return test::eventually([&] {
      upgrade_status const now = operators.status().value().upgrade;
      return now.phase == phase && now.version == version && now.nodes.size() == 3;
    });
  }
  bool has_reported(std::string_view part) {
    std::scoped_lock const guard{mutex};
    return events.find(part) != std::string::npos;
  }
  client_options client_of() const {
    return {.servers = net.clients, .call_timeout = test::hang_guard(), .events = {}};
  }

  test::three_nodes net;
  std::mutex mutex;
  std::string events;
  std::array<std::shared_ptr<void>, 3> nodes;
  std::atomic<std::int64_t> writes = 0;
  std::atomic<bool> has_failed = false;
  std::int64_t own_writes = 0;
  admin operators{client_of()};
};

TEST_CASE_METHOD(evolving_service, "records go through three versions under load, with rollbacks",
                 "[service]") {
  for (std::size_t const id : {1U, 2U, 3U}) run<first>(id);
  client<first> oldest{client_of()};
  std::jthread load{[&](std::stop_token const& stop) {
    while (!stop.stop_requested() && !has_failed) {
      auto const written = oldest.call(restock<first_item>{"bolt", {1}});
      auto const all = oldest.call(list_items{});
      std::int64_t const expected = ++writes;
      has_failed =
          !written || !all || written->item.count != expected || all->at("bolt").count != expected;
    }
  }};
  client<second> newer{client_of()};
  // The first program to reach the log decides the version of a new service.
  REQUIRE(test::eventually([&] { return writes > 0; }));

  replace<second>(1);
  replace<second>(2);
  CHECK(reaches(upgrade_phase::rolling, 0));
  CHECK(operators.finalize_upgrade().status() == call_status::not_understood);
  CHECK(newer.call(restock<second_item>{"nut", {1, 9}}).status() == call_status::not_understood);
  CHECK(newer.call(restock<second_item>{"nut", {1}}).value().item.price == 5);
  replace<first>(1);
  for (std::size_t const id : {1U, 3U}) replace<second>(id);
  REQUIRE(reaches(upgrade_phase::none, 0));
  CHECK(newer.call(restock<second_item>{"nut", {1, 9}}).value().item.price == 9);

  replace<third>(1, true);
  REQUIRE(operators.transfer_leadership(1).done());  // the only node with a calendar
  REQUIRE(newer.call(restock<second_item>{"nut", {0}}).done());
  for (std::size_t const id : {2U, 3U}) replace<third>(id, true);
  REQUIRE(reaches(upgrade_phase::held, 0));
  CHECK(test::eventually([&] { return has_reported("held until `synodctl upgrade finalize`"); }));
  replace<second>(2);
  CHECK(reaches(upgrade_phase::rolling, 0));
  replace<third>(2);
  REQUIRE(reaches(upgrade_phase::held, 0));
  CHECK(operators.finalize_upgrade().done());
  REQUIRE(reaches(upgrade_phase::none, 1));

  for (std::size_t const id : {1U, 2U, 3U}) replace<third>(id);
  load = {};
  CHECK(!has_failed);
  client<third> newest{client_of()};
  auto const all = newest.call(list_items{}).value();
  CHECK(all.at("bolt").count == writes);
  CHECK(all.at("bolt").label == "none");
  CHECK(all.at("nut").count == 2);
  CHECK(all.at("nut").cents == 900);
  CHECK(all.at("sample").cents == 500);
  CHECK(!has_reported("diverged"));
}

TEST_CASE_METHOD(evolving_service, "programs with different versions do not bootstrap together",
                 "[service][versions_bootstrap_together]") {
  bool const has_same_number = GENERATE(false, true);  // then only a member differs
  run<first>(1);
  has_same_number ? run<second>(2) : run<third>(2);
  REQUIRE(test::eventually([&] { return has_reported("bootstrap with one program"); }));

  for (std::size_t const id : {1U, 2U}) run<third>(id);
  client<third> newest{client_of()};
  CHECK(newest.call(list_items{}).value().at("sample").cents == 500);
}

}  // namespace
}  // namespace evolution_test
// NOLINTEND(bugprone-chained-comparison)
