// SPDX-License-Identifier: BSL-1.0
// The rules and limits of queue_machine, without a cluster.
#include <cstdint>
#include <string>
#include <vector>

#include "tests/runtime/coordination/queue_rig.hpp"

namespace queue_rules_test {
using namespace ::queue_rules_test;  // the linter nests this file in another namespace

TEST_CASE("queue: a key has one message in flight, and holds up no other", "[queue_ignores_keys]") {
  rig q;
  q.produce({"a", "a", "b", "", "", "a"});
  auto const first = q.take();
  REQUIRE(offsets_of(first) == offsets{1, 3, 4, 5});
  REQUIRE(q.run(calls::nack{{first[0].receipt}, synod::seconds(5)}));
  q.pass(4999ms);
  CHECK(q.take().empty());
  CHECK(q.group().delayed == 1);
  CHECK(q.group().blocked == 2);
  CHECK(q.group().in_flight == 3);
  q.pass(1ms);
  for (std::uint64_t const expected : offsets{1, 2, 6}) {
    auto const next = q.take();
    REQUIRE(offsets_of(next) == offsets{expected});
    q.finish(next);
  }
}

TEST_CASE("queue: a zombie's receipt changes nothing",
          "[queue_ignores_the_holder][queue_ignores_tickets][queue_settles_in_part]") {
  rig q;
  q.produce({"", ""});
  auto const old = q.take();
  SECTION("timeout, while the rest of the batch is extended") {
    REQUIRE(q.run(calls::extend{{old[1].receipt}, synod::seconds(31)}));
    q.pass(30s);
    CHECK(q.group().in_flight == 1);
  }
  SECTION("end of the lease, whose ID and request number are then reused") {
    q.machine.lease_ended(q.in, {1});
    q.requests = 0;
  }
  auto const fresh = q.take(1);
  CHECK(fresh.at(0).deliveries == 2);
  auto const zombie = old[0].receipt;
  auto const valid = fresh[0].receipt;
  REQUIRE(q.rejects(call_status::stale_receipt, calls::settle{{zombie}, {{"u"}}}));
  CHECK(q.rejects(call_status::stale_receipt, calls::acknowledge{{valid, zombie}}));
  CHECK(q.rejects(call_status::stale_receipt, calls::nack{{zombie}}));
  CHECK(q.rejects(call_status::stale_receipt, calls::extend{{zombie}, synod::seconds(1)}));
  CHECK(q.rejects(call_status::invalid_argument, calls::acknowledge{{valid, valid}}));
  CHECK(q.rejects(call_status::invalid_argument, calls::settle{{valid}, {{""}}}));
  q.finish(fresh);
  CHECK(q.rejects(call_status::stale_receipt, calls::acknowledge{{valid}}));
}

TEST_CASE("queue: a message wakes one waiter", "[queue_wakes_nobody][queue_counts_withdrawals]") {
  rig q;
  offsets keys;
  for (std::uint64_t worker = 1; worker <= 50; ++worker) {
    REQUIRE(!*q.run(calls::receive{{worker}, 1, "t", "g"}));
    REQUIRE(!q.machine.query(calls::assigned{{worker}, 1}).answer());
    keys.push_back(q.awaited);
  }
  q.produce({""});
  q.run(calls::withdraw{{1}, 1});
  REQUIRE(q.woken == offsets{keys[0], keys[1]});
  CHECK(q.machine.query(calls::assigned{{2}, 1}).answer()->at(0).deliveries == 1);
  q.machine.lease_ended(q.in, {2});
  CHECK(q.woken == offsets{keys[0], keys[1], keys[49]});
  REQUIRE(q.run(calls::delete_topic{"t"}));
  CHECK(q.woken.size() == 50);
  CHECK(q.machine.receives.open.empty());
  CHECK(!q.machine.next_deadline());
}

TEST_CASE("queue: dead letters unblock their key and wait their turn when redriven",
          "[queue_delivers_once_too_often]") {
  rig q;
  q.machine.defaults.max_deliveries = 2;
  q.produce({"a", "a"});
  for (int i = 0; i < 2; ++i) {
    REQUIRE(offsets_of(q.take()) == offsets{1});
    q.pass(30s);
  }
  auto const second = q.take();
  REQUIRE(offsets_of(second) == offsets{2});
  CHECK(q.machine.query(calls::list_dead_letters{"t", "g"})->at(0).deliveries == 2);
  CHECK(q.machine.query(calls::list_dead_letters{"t", "g", 1})->empty());
  CHECK(q.rejects(call_status::not_found, calls::resolve_dead_letters{"t", "g", {1, 2}}));
  REQUIRE(q.run(calls::resolve_dead_letters{"t", "g", {1, 1}}));
  CHECK(q.take().empty());
  REQUIRE(q.run(calls::nack{{second[0].receipt}, {}, true}));
  CHECK(q.take().at(0).deliveries == 1);
  REQUIRE(q.run(calls::resolve_dead_letters{"t", "g", {2}, true}));
  CHECK(q.topic().messages == 1);
}

TEST_CASE("queue: a message is kept for every group",
          "[queue_forgets_slower_groups][queue_hides_the_gap]") {
  rig q;
  q.produce({"a", "b"});
  SECTION("until the slowest acknowledges it or is deleted") {
    REQUIRE(q.run(calls::create_group{"t", "slow"}));
    q.finish(q.take());
    REQUIRE(q.topic().messages == 2);
    q.finish(q.take(1, "slow"));
    CHECK(q.topic().messages == 1);
    REQUIRE(q.run(calls::delete_group{"t", "slow"}));
  }
  SECTION("and for later ones until min_age") {
    REQUIRE(q.run(calls::configure_topic{"t", {.min_age = 10s}}));
    q.finish(q.take());
    q.pass(9s);
    q.finish(q.take(10, "later"));
    CHECK(q.group("later").acknowledged == 2);
    q.pass(1s);
  }
  CHECK(q.topic().bytes == 0);
  CHECK(q.rejects(call_status::late_group, calls::receive{{1}, 99, "t", "last"}));
  REQUIRE(q.run(calls::create_group{"t", "last"}));
  CHECK(q.take(10, "last").empty());
  CHECK(q.group("last").missed == 2);
}

TEST_CASE("queue: a full topic rejects, or reports what it drops", "[queue_drops_silently]") {
  rig q;
  q.in.version = 0;  // whose logs must be replayed as they were: it drops messages in flight
  q.machine.defaults.max_messages = 2;
  q.produce({"a", "a"});
  CHECK(q.rejects(call_status::queue_full, calls::settle{{}, {{"u"}, {"t"}}}));
  REQUIRE(q.run(calls::settle{{q.take().at(0).receipt}, {{"t", "a"}}}));
  CHECK(q.rejects(call_status::queue_full,
                  calls::configure_topic{"t", {.max_bytes = 1, .drop_oldest = true}}));
  REQUIRE(
      q.run(calls::configure_topic{"t", {.max_messages = 2, .drop_oldest = true, .max_age = 5s}}));
  CHECK(q.rejects(call_status::queue_full, calls::settle{{}, {{"t"}, {"t"}, {"t"}}}));
  auto const held = q.take();
  q.produce({"a"});
  CHECK(q.rejects(call_status::stale_receipt, calls::acknowledge{{held.at(0).receipt}}));
  CHECK(q.take().at(0).dropped == 1);
  q.pass(5s);
  CHECK(q.group().dropped == 3);
  CHECK(q.topic().dropped == 3);
}

TEST_CASE("queue: a mass expiry is spread over entries") {
  rig q;
  q.machine.defaults.max_age = 1s;
  q.produce(std::vector<std::string>(4100));
  q.pass(1s);
  CHECK(q.topic().messages == 4);
  q.pass(0s);
  CHECK(q.topic().messages == 0);
}

TEST_CASE("queue: producers are idempotent and fenced",
          "[queue_accepts_old_epochs][queue_accepts_gaps][queue_appends_old_retries]"
          "[queue_numbers_batches][queue_reuses_epochs]") {
  rig q;
  q.machine.max_operations = 3;
  auto const batch = [](std::uint64_t epoch, offsets const& numbers) {
    calls::produce_in_sequence call{"p", epoch, numbers.front()};
    for (auto const n : numbers) call.messages.push_back({"t", "", std::to_string(n)});
    return call;
  };
  std::uint64_t const first = q.run(calls::open_producer{"p"})->epoch;
  CHECK(*q.run(batch(first, {0, 1})) == offsets{1, 2});
  CHECK(*q.run(batch(first, {0, 1})) == offsets{1, 2});
  CHECK(q.rejects(call_status::sequence_gap, batch(first, {3})));
  CHECK(q.rejects(call_status::sequence_gap, batch(first, {0, 7})));
  auto const second = *q.run(calls::open_producer{"p"});
  CHECK(second.next_sequence == 2);
  CHECK(q.rejects(call_status::stale_producer, batch(first, {2})));
  CHECK(*q.run(batch(second.epoch, {1, 2, 3})) == offsets{2, 3, 4});
  CHECK(q.rejects(call_status::stale_producer, batch(second.epoch, {0})));
  REQUIRE(q.run(calls::delete_producer{"p"}));
  CHECK(q.rejects(call_status::stale_producer, batch(second.epoch, {4})));
  REQUIRE(q.run(calls::open_producer{"p"}));
  CHECK(q.rejects(call_status::stale_producer, batch(first, {0})));
}

TEST_CASE("queue: an idle producer keeps its sequence number", "[queue_forgets_idle_producers]") {
  rig q;
  std::uint64_t const epoch = q.run(calls::open_producer{"p"})->epoch;
  auto const row = [&](std::uint64_t n) {
    return calls::produce_in_sequence{"p", epoch, n, {{"t", "", "row"}}};
  };
  REQUIRE(q.run(row(0)));
  SECTION("also if its time began under the rules of version 2") {
    q.in.version = 2;
    REQUIRE(q.run(row(0)));
    q.in.version = 3;
  }
  SECTION("from the start") {}
  q.pass(168h);
  CHECK_FALSE(q.machine.next_deadline());
  CHECK(q.rejects(call_status::stale_producer, row(0)));
  CHECK(q.run(row(1)));
  q.pass(168h);
  CHECK(q.run(calls::open_producer{"p"})->next_sequence == 2);
  CHECK(q.topic().messages == 2);
}

TEST_CASE("queue: logs of version 2 replay with late groups and expired producers") {
  rig q;
  q.in.version = 2;
  REQUIRE(q.run(calls::open_producer{"p"}));
  q.produce({"a"});
  q.finish(q.take());
  CHECK(q.take(1, "late").empty());
  q.pass(168h);
  CHECK(q.rejects(call_status::not_found, calls::delete_producer{"p"}));
}

TEST_CASE("queue: a first group is not late for messages that a policy has dropped") {
  rig q;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_messages = 1, .drop_oldest = true}}));
  q.produce({"a", "b"});
  CHECK(q.take().at(0).dropped == 1);
}

TEST_CASE("queue: limits and bad input") {
  rig q;
  q.machine = {.max_names = 2,
               .max_groups = 1,
               .max_name_bytes = 2,
               .max_value_bytes = 4,
               .max_operations = 3,
               .max_result_bytes = 200,
               .max_waiters = 3,
               .max_producers = 1};
  q.produce({"", "", ""});
  CHECK(q.rejects(call_status::invalid_argument, calls::receive{{1}, 9, "u", ""}));
  CHECK(q.rejects(call_status::invalid_argument, calls::receive{{1}, 9, "t", "g", 0}));
  CHECK(q.take(UINT64_MAX).size() == 2);
  CHECK(q.rejects(call_status::already_exists, calls::receive{{1}, 1, "t", "g"}));
  CHECK(q.rejects(call_status::too_many_waiters, calls::receive{{1}, 9, "t", "g"}));
  CHECK(q.rejects(call_status::too_many_names, calls::settle{{}, {{"u"}, {"v"}}}));
  CHECK(q.rejects(call_status::too_many_names, calls::create_group{"t", "h"}));
  CHECK(q.rejects(call_status::name_too_long, calls::settle{{}, {{"long"}}}));
  CHECK(q.rejects(call_status::value_too_large, calls::settle{{}, {{"t", "k", "body"}}}));
  CHECK(q.rejects(call_status::too_many_operations, calls::settle{{}, std::vector<outgoing>(4)}));
  CHECK(q.rejects(call_status::too_many_operations, calls::nack{std::vector<calls::receipt>(4)}));
  CHECK(q.rejects(call_status::invalid_argument, calls::configure_topic{"u", {.max_age = -1s}}));
  CHECK(q.rejects(call_status::invalid_argument, calls::extend{}));
  CHECK(q.rejects(call_status::not_found, calls::delete_group{"t", "h"}));
  CHECK(q.rejects(call_status::not_found, calls::delete_topic{"u"}));
  REQUIRE(q.run(calls::open_producer{"p"}));
  CHECK(q.rejects(call_status::too_many_producers, calls::open_producer{"q"}));
  REQUIRE(q.run(calls::delete_producer{"p"}));
  CHECK(q.run(calls::open_producer{"q"}));
}

}  // namespace queue_rules_test
