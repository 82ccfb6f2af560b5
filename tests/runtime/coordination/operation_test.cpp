// SPDX-License-Identifier: BSL-1.0
// Handles in operation: forced releases, outages, idleness and long handlers.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"

namespace operation_test {

using namespace std::chrono_literals;
namespace co = synod::coordination;
using synod::call_status;
using synod::reply;

struct rig {
  std::optional<reply<co::lock_guard>> next;
  synod::local_cluster<co::machine> cluster{3};
  co::admin<co::machine> const admin{cluster};
  co::queue const jobs{cluster};

  co::machine const& state() {
    cluster.pass(200ms);
    return cluster.state(cluster.leader());
  }
  void wait_for(co::mutex const& lock) {
    lock.lock({}, [this](reply<co::lock_guard> got) { next.emplace(std::move(got)); });
    cluster.pass(500ms);
  }
  void outage(std::chrono::seconds length) {
    for (std::size_t id = 1; id <= 3; ++id) cluster.kill(id);
    cluster.pass(length);
    for (std::size_t id = 1; id <= 3; ++id) cluster.start(id);
  }
};

TEST_CASE_METHOD(rig,
                 "a forced release fences the holder, who learns of it before the next one starts",
                 "[forced_holder_keeps_its_lease]") {
  auto const guard = co::mutex{cluster, "m"}.lock().value();
  wait_for(co::mutex{cluster, "m"});
  std::vector<co::claim_state> states;
  for (co::claim_info const& one : admin.claims("m")) states.push_back(one.state);
  CHECK(states == std::vector{co::claim_state::holding, co::claim_state::waiting});
  CHECK(admin.claims("n").begin() == admin.claims("n").end());

  CHECK(admin.force_release(guard.token()).value() > synod::seconds(6));
  CHECK(cluster.call(co::atomic{.holding = {guard.token()}}).status() == call_status::stale_token);
  cluster.pass(4s);
  REQUIRE(!guard.is_held());
  CHECK(!next);
  SECTION("when its lease has ended") { cluster.pass(7s); }
  SECTION("or on request") {
    CHECK(admin.force_release(guard.token(), true).value() == synod::duration{});
    cluster.pass(200ms);
  }
  CHECK(next.value()->token().value > guard.token().value);
  CHECK(admin.force_release(guard.token()).status() == call_status::stale_token);
}

TEST_CASE("a claim shows its owner, and since when it has held the lock") {
  co::lock_machine locks;
  co::lock_calls::acquire call{{1}, 1, "m"};
  auto const first = **locks.apply({}, call);
  call.request = 2;
  call.owner = {std::string(1000, 'h'), "job[7]", 1'800'000'000'000};
  REQUIRE(!*locks.apply({}, call));
  REQUIRE(
      locks.apply({{}, {synod::seconds(90).ns}, {}}, co::lock_calls::release{{1}, {"m", first}}));
  co::lock_owner const owner = locks.query(co::lock_calls::list_claims{}).items.at(0).owner;
  CHECK(owner.host.size() == 256);
  CHECK(synod::detail::status_report::time_text(owner.since_unix_ms) == "2027-01-15T08:01:30Z");
  locks.lease_ended({}, {1});
  CHECK(locks.notes.empty());
}

TEST_CASE("the status page tells semaphores from exclusive and shared locks") {
  co::lock_machine locks;
  std::uint64_t request = 0;
  auto const claim = [&](char const* name, std::uint32_t permits, std::uint32_t capacity) {
    co::lock_calls::acquire call{{1}, ++request, name};
    call.permits = permits;
    call.capacity = capacity;
    REQUIRE(locks.apply({}, call).done());
  };
  claim("a", co::lock_calls::all_permits, co::lock_calls::all_permits);
  claim("b", 1, co::lock_calls::all_permits);
  claim("c", 1, 3);
  claim("c", 2, 3);
  synod::detail::status_report report;
  locks.synod_report(report);
  std::vector<std::string> permits;
  for (auto const& row : report.tables.front().cells) permits.push_back(row.at(2));
  CHECK(permits == std::vector<std::string>{"exclusive", "shared", "1 of 3", "2 of 3"});
}

TEST_CASE("one lease cannot take all claims or registrations", "[greedy_client_blocks_others]") {
  synod::context const in{{}, {}, {}, 1};
  co::lock_machine locks{.max_waiters = 100};
  co::registry_machine services{.max_names = 100};
  auto const claim = [&](std::uint64_t lease, std::uint64_t request) {
    return locks.apply(in, co::lock_calls::acquire{{lease}, request, "m"}).status();
  };
  auto const add = [&](std::uint64_t lease, std::uint64_t request) {
    return services.apply(in, co::registry_calls::add{{lease}, request, "s", {"a"}}).status();
  };
  for (std::uint64_t n = 1; n <= 100; ++n)
    REQUIRE((claim(1, n) == call_status::done && add(1, n) == call_status::done));
  CHECK(claim(1, 101) == call_status::too_many_waiters);
  CHECK(add(1, 101) == call_status::too_many_names);
  CHECK(claim(2, 1) == call_status::done);
  CHECK(add(2, 1) == call_status::done);
}

TEST_CASE_METHOD(rig, "calls without a timeout wait through an outage", "[outage_ends_the_wait]") {
  co::mutex const lock{cluster, "m"};
  std::optional<co::lock_guard> holder;
  std::optional<call_status> received;
  auto const start = [&] {
    wait_for(lock);
    jobs.consumer("t", "g").receive(
        {}, [&](reply<co::message> const& got) { received = got.status(); });
  };
  SECTION("that begins while they wait") {
    holder = co::mutex{cluster, "m"}.lock().value();
    start();
  }
  SECTION("that has begun before") {
    cluster.kill(1);
    cluster.kill(2);
    start();
  }
  for (std::size_t id = 1; id <= 3; ++id) {
    if (cluster.runs(id)) cluster.kill(id);
  }
  cluster.pass(60s);
  CHECK(!next);
  for (std::size_t id = 1; id <= 3; ++id) cluster.start(id);
  cluster.pass(15s);
  REQUIRE(jobs.produce({"t"}));
  cluster.pass(15s);
  CHECK(next.value().status() == call_status::done);
  CHECK(received == call_status::done);
}

TEST_CASE_METHOD(rig, "an outage unlists no instance, even briefly", "[outage_unlists_instances]") {
  co::registry const caches{cluster, "cache"};
  std::optional listed = caches.add({.address = "a"}).value();
  std::size_t fewest = 1;
  auto const observing = caches.observe([&](reply<co::instance_list> const& now) {
    if (now) fewest = std::min(fewest, now->instances.size());
  });
  outage(std::chrono::seconds{GENERATE(5, 12, 40)});
  cluster.pass(5s);
  CHECK(state().services->entries.size() == 1);
  cluster.pass(30s);
  CHECK(listed->is_registered());
  CHECK(fewest == 1);
  CHECK(*admin.services().begin() == "cache");
}

TEST_CASE_METHOD(rig, "idle handles give up their leases, but not while they hold something",
                 "[idle_handle_keeps_renewing]") {
  co::mutex const lock{cluster, "m"};
  co::registry const caches{cluster, "cache"};
  auto const worker = jobs.consumer("t", "g", {.visibility_timeout = 1h});
  REQUIRE(jobs.produce({"t"}));
  {
    auto const guard = lock.lock().value();
    auto const listed = caches.add({.address = "a"}).value();
    auto const job = worker.receive().value();
    cluster.pass(60s);
    CHECK(guard.is_held());
    CHECK(state().leases->live.size() == 3);
    CHECK(cluster.call(co::atomic{.acknowledge = {job.receipt}}));
  }
  auto const unlocked = co::mutex{cluster, "n"}.lock().value();
  REQUIRE(unlocked.unlock());
  cluster.pass(12s);
  CHECK(state().leases->live.empty());
  CHECK(lock.lock());
  CHECK(worker.try_receive());
}

TEST_CASE_METHOD(rig, "process keeps a message while its handler runs") {
  REQUIRE(jobs.configure("t", {.visibility_timeout = 1s}));
  REQUIRE(cluster.call(co::atomic{.produce = {{"t", "", "job"}}, .delay = 5s}));
  auto const worker = jobs.consumer("t", "g", {.max_processing_time = 60s});
  auto const group = [&] { return jobs.statistics("t").value().groups.at("g"); };
  CHECK(worker.process([](co::message const&) {}, {.timeout = 2s}).status() ==
        call_status::timed_out);
  CHECK_THROWS_AS(worker.process([](co::message const&) { throw std::runtime_error{"no"}; }),
                  std::runtime_error);
  CHECK(worker.process([](co::message const& job) { return job.deliveries != 2; }));
  CHECK(worker.process([&](co::message const&) { cluster.pass(61s); }).status() ==
        call_status::stale_receipt);
  REQUIRE(jobs.configure("full", {.max_bytes = 1}));
  CHECK(worker.process([](co::message const&) { return std::vector<co::outgoing>{{"full"}}; })
            .status() == call_status::queue_full);
  CHECK(worker.process([&](co::message const& job) {
    cluster.pass(50s);
    CHECK(group().in_flight == 1);
    return std::vector<co::outgoing>{{"results", "", std::to_string(job.deliveries)}};
  }));
  CHECK(group().acknowledged == 1);
  CHECK(admin.peek("results").begin()->body == "4");
}

TEST_CASE_METHOD(rig, "purge and redrive_all cover more than one command's share") {
  auto const worker = jobs.consumer("t", "g");
  for (int i = 0; i < 5; ++i) REQUIRE(jobs.produce_batch(std::vector<co::outgoing>(1000, {"t"})));
  for (int i = 0; i < 2; ++i) REQUIRE(worker.dead_letter(worker.receive_batch(1000).value()));
  CHECK(admin.redrive_all("t", "g").value() == 2000);
  CHECK(admin.purge("t").value() == 5000);
  CHECK(admin.purge("missing").status() == call_status::not_found);
}

co::machine state_of_version_1() {
  co::machine made;
  made.queues.version = 1;
  synod::context const in{{5}, {synod::seconds(1).ns}, {}, 1};
  auto const run = [&](auto const& call) {
    REQUIRE(synod::detail::run_command(made, in, call).done());
  };
  run(synod::grant_lease{synod::seconds(10), {7}});
  run(co::lock_calls::acquire{
      .lease = {7}, .request = 1, .name = "m", .owner = {"h", "p[1]", 1000}});
  run(co::queue_calls::configure_topic{"t", {.max_messages = 3, .drop_oldest = true}});
  run(co::queue_calls::settle{{},
                              {{"t", "k", "spared"}, {"t", "k", "dropped"}, {"t", "k", "kept"}}});
  run(co::queue_calls::receive{{7}, 2, "t", "g"});
  run(co::queue_calls::settle{{}, {{"t", "", "delayed"}}, synod::seconds(60)});
  run(co::queue_calls::release{{{{7}, 2, 1, 1}}});
  made.queues.version = co::queue_machine::version;  // of the program, and not stored
  return made;
}

TEST_CASE("a snapshot of version 1 of the coordination machines opens") {
  synod::test::stored_fixture const stored{"coordination-version-1"};
  std::string const bytes = synod::test::file_contents(stored / "snapshot");
  auto const opened = synod::typed_machine<co::machine>{}.restored(std::as_bytes(std::span{bytes}));
  REQUIRE(opened);
  CHECK(synod::equal(opened->value(), state_of_version_1()));
  CHECK(opened->value().queues->extras_of("t")->returned.size() == 1);
}

}  // namespace operation_test
// NOLINTEND(bugprone-chained-comparison)
