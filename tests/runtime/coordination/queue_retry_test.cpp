// SPDX-License-Identifier: BSL-1.0
// Version 2 of queue_machine: backoff, the failures of dead letters, and the age of delayed
// messages.
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/coordination/admin.hpp"
#include "synod/coordination/queue.hpp"
#include "synod/local_cluster.hpp"
#include "tests/runtime/coordination/queue_rig.hpp"

namespace queue_rules_test {
using namespace ::queue_rules_test;  // the linter nests this file in another namespace
using synod::coordination::failure_cause;

TEST_CASE("queue: retries back off, however a delivery fails", "[queue_retries_at_once]") {
  failure_cause const cause =
      GENERATE(failure_cause::nacked, failure_cause::timed_out, failure_cause::consumer_lost);
  rig q;
  q.produce({""});
  auto const fail = [&] {
    auto const taken = q.take();
    REQUIRE(taken.size() == 1);
    if (cause == failure_cause::nacked) q.run(calls::nack{{taken[0].receipt}}).value();
    if (cause == failure_cause::timed_out) q.pass(30s);
    if (cause == failure_cause::consumer_lost) q.machine.lease_ended(q.in, {1});
  };
  fail();
  for (auto wait = 1000ms; wait <= 128s; wait *= 2) {
    fail();
    q.pass(wait - 1ms);
    CHECK(q.take().empty());
    q.pass(1ms);
  }
  fail();
  auto const dead = q.machine.query(calls::describe_dead_letters{"t", "g"}).value().items;
  REQUIRE(dead.size() == 1);
  CHECK(dead[0].message.deliveries == 10);
  CHECK(dead[0].failure.cause == cause);
  CHECK(dead[0].failure.at == q.in.now);
}

TEST_CASE("queue: a topic has its own backoff, and a nack can override it") {
  rig q;
  CHECK(q.rejects(call_status::invalid_argument, calls::set_backoff{"t", {2s, 1s}}));
  CHECK(q.rejects(call_status::invalid_argument, calls::set_backoff{"t", {-1s}}));
  REQUIRE(q.run(calls::set_backoff{"t", {3s, 5s}}));
  REQUIRE(q.run(calls::configure_topic{"t", {.max_deliveries = 0}}));
  CHECK(q.machine.query(calls::get_backoff{"t"})->max == 5s);
  q.produce({""});
  auto const wait_after = [&](synod::duration delay) {
    q.run(calls::nack{{q.take().at(0).receipt}, delay}).value();
    std::uint64_t seconds = 0;
    for (; q.group().ready == 0; ++seconds) q.pass(1s);
    return seconds;
  };
  for (std::uint64_t const expected : offsets{0, 3, 5}) CHECK(wait_after({}) == expected);
  CHECK(wait_after(synod::seconds(1)) == 1);
  for (int i = 0; i < 70; ++i) REQUIRE(wait_after(calls::nack::no_delay) == 0);
  CHECK(wait_after({}) == 5);
}

TEST_CASE("queue: the rules of version 1 last until the upgrade") {
  rig q;
  q.in.version = 1;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_age = 10s}}));
  q.produce({""});
  for (int i = 0; i < 3; ++i) q.run(calls::nack{{q.take().at(0).receipt}}).value();
  q.run(calls::nack{{q.take().at(0).receipt}, {}, true}).value();
  REQUIRE(q.run(calls::settle{{}, {{"t"}}, synod::seconds(60)}));
  CHECK(q.machine.details.empty());
  q.in.version = 2;
  CHECK(q.machine.query(calls::describe_dead_letters{"t", "g"}).value().items.at(0).failure.cause ==
        failure_cause::unknown);
  q.pass(60s);
  CHECK(offsets_of(q.take()) == offsets{2});
}

TEST_CASE("queue: a delayed message ages from when it is due", "[queue_drops_before_due]") {
  rig q;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_age = 10s}}));
  REQUIRE(q.run(calls::create_group{"t", "g"}));
  REQUIRE(q.run(calls::settle{{}, {{"t"}, {"t"}}, synod::seconds(60)}));
  q.produce({""});
  q.pass(10s);
  CHECK(q.group().dropped == 1);
  q.pass(59s);
  CHECK(q.run(calls::measure_lag{"t"})->at("g") == synod::seconds(9));
  auto const held = q.take(1);
  REQUIRE(offsets_of(held) == offsets{1});
  q.pass(1s);
  CHECK(q.group().dropped == 2);
  REQUIRE(q.run(calls::nack{{held[0].receipt}}));
  CHECK(q.topic().messages == 0);
}

TEST_CASE("queue: a message that has just become due does not hide the lag") {
  rig q;
  REQUIRE(q.run(calls::create_group{"t", "g"}));
  REQUIRE(q.run(calls::settle{{}, {{"t"}}, synod::seconds(60)}));
  q.produce({""});
  q.pass(61s);
  CHECK(q.run(calls::measure_lag{"t"})->at("g") == synod::seconds(61));
}

TEST_CASE("queue: a full topic drops only what is due", "[queue_drops_before_due]") {
  rig q;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_messages = 2, .drop_oldest = true}}));
  calls::settle const later{{}, {{"t"}}, synod::seconds(60)};
  REQUIRE(q.run(later));
  q.produce({"", ""});
  REQUIRE(q.run(later));
  CHECK(q.topic().dropped == 2);
  CHECK(q.rejects(call_status::queue_full, later));
  CHECK(q.rejects(call_status::queue_full, calls::settle{{}, {{"t"}}}));
  q.pass(60s);
  q.produce({""});
  CHECK(offsets_of(q.take()) == offsets{4, 5});
}

TEST_CASE("queue: a dead letter is dated by its consumer's clock, and stored so") {
  rig q;
  q.produce({""});
  auto const got = **q.run(calls::receive{{1}, 1, "t", "g", 1, {}, false, true, 5000});
  q.pass(2s);
  REQUIRE(q.run(calls::nack{{got[0].receipt}, {}, true, std::string(255, 'x') + "\xc3\xa9"}));
  auto const failure =
      q.machine.query(calls::describe_dead_letters{"t", "g"}).value().items.at(0).failure;
  CHECK(failure.unix_ms == 7000);
  CHECK(failure.reason == std::string(255, 'x'));
  REQUIRE(q.run(calls::settle{{}, {{"t"}}, synod::seconds(60)}));
  // Of the encoding of version 2, which must not change.
  CHECK(synod::encoded_size(q.machine.details) == 391);
  CHECK(synod::fingerprint(q.machine.details) == 0x25b597fed4606e94);
}

TEST_CASE("queue: an outage buries nothing, and an exception is the reason of a dead letter") {
  namespace co = synod::coordination;
  synod::local_cluster<synod::with_leases<co::queue_machine>> cluster{1};
  co::queue const jobs{cluster};
  auto const worker = jobs.consumer("t", "g");
  REQUIRE(jobs.produce_batch({{"t"}, {"t"}}));
  auto const began = cluster.now();
  for (int done = 0; done < 2;)
    REQUIRE(
        worker.process([&](message const&) { return cluster.now() > began + 4min && ++done != 0; },
                       {.timeout = 5min}));
  CHECK(jobs.statistics("t").value().groups.at("g").acknowledged == 2);
  REQUIRE(jobs.delete_topic("t"));

  REQUIRE(jobs.configure("t", {.max_deliveries = 3}));
  REQUIRE(jobs.produce_batch({{"t", "k"}, {"t", "k"}}));
  for (int i = 0; i < 2; ++i) REQUIRE(worker.nack(worker.try_receive()->at(0), 0s));
  CHECK_THROWS(worker.process([](message const&) { throw std::runtime_error{"no route"}; }));
  REQUIRE(worker.dead_letter(*worker.receive(), "malformed"));
  std::vector<std::string> reasons;
  for (auto const& each : co::admin{cluster}.dead_letters("t", "g"))
    reasons.push_back(std::string{name_of(each.failure.cause)} + ": " + each.failure.reason);
  CHECK(reasons == std::vector<std::string>{"nacked: no route", "given_up: malformed"});
  CHECK(*co::admin{cluster}.discard_all("t", "g") == 2);
}

}  // namespace queue_rules_test
