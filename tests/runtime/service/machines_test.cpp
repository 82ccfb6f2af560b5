// SPDX-License-Identifier: BSL-1.0
// The machines of examples/machines/, in virtual time.
#include <string>

#include "examples/machines/configuration.hpp"
#include "examples/machines/election.hpp"
#include "examples/machines/guarded_settings.hpp"
#include "examples/machines/job_queue.hpp"
#include "examples/machines/lock.hpp"
#include "examples/machines/rate_limiter.hpp"
#include "synod/local_cluster.hpp"
#include "synod/service/event_watch.hpp"
#include "tests/support/catch.hpp"

using synod::call_status;
using synod::local_cluster;
using synod::seconds;

TEST_CASE("the lock goes to who waited longest, also when its holder has died") {
  local_cluster<lock> three;
  three.call_timeout = seconds(5);
  auto const first = three.call(acquire{seconds(10)}).value();
  auto const second = three.call(acquire{seconds(10)}).value();
  auto const third = three.call(acquire{seconds(10)}).value();
  CHECK(first < second);
  CHECK(three.call(my_turn{first}).value());
  CHECK(three.call(my_turn{second}).status() == call_status::timed_out);
  CHECK(three.call(release{second}).value());  // gives up
  CHECK_FALSE(three.call(my_turn{second}).value());
  three.kill(three.leader());
  three.call_timeout = seconds(15);
  CHECK(three.call(my_turn{third}).value());  // nobody released it: the time of the first was up
  CHECK_FALSE(three.call(release{first}).value());
  CHECK(three.call(release{third}).value());
}

TEST_CASE("a lifetime of zero ends, and those behind it, while nobody calls",
          "[past_deadlines_stop_the_time]") {
  local_cluster<lock> three;
  for (unsigned const lifetime : {1u, 0u, 1u}) three.call(acquire{seconds(lifetime)}).value();
  three.pass(seconds(3));
  CHECK(three.state(three.leader()).line.empty());
}

TEST_CASE("one leads, and the next one when it resigns or falls silent") {
  local_cluster<election> three;
  three.call_timeout = seconds(5);
  auto const ann = three.call(campaign{"ann", seconds(10)}).value();
  auto const bob = three.call(campaign{"bob", seconds(10)}).value();
  auto const eve = three.call(campaign{"eve", seconds(60)}).value();
  CHECK(three.call(leader_but{0}).value().name == "ann");
  CHECK(three.call(leader_but{ann}).status() == call_status::timed_out);
  CHECK(three.call(stay{bob}).value());
  three.call(resign{ann}).value();
  CHECK_FALSE(three.call(stay{ann}).value());
  CHECK(three.call(leader_but{ann}).value().term == bob);
  three.kill(three.leader());
  three.call_timeout = seconds(15);
  CHECK(three.call(leader_but{bob}).value().term == eve);  // nothing was heard of bob
}

TEST_CASE("a job is done by one worker, and by another where that one dies") {
  local_cluster<job_queue> three;
  three.call_timeout = seconds(5);
  CHECK(three.call(work{}).status() == call_status::timed_out);
  three.call(put{"a"}).value();
  three.call(put{"b"}).value();
  CHECK(three.call(work{}).value() == 2);
  job const a = *three.call(take{seconds(30)}).value();
  job const b = *three.call(take{seconds(10)}).value();
  CHECK(a.text == "a");
  CHECK_FALSE(three.call(take{seconds(10)}).value().has_value());
  CHECK(three.call(finish{a.mine}).value());
  CHECK_FALSE(three.call(finish{a.mine}).value());
  three.call_timeout = seconds(15);
  CHECK(three.call(work{}).value() == 1);  // b once more, after its ten seconds
  CHECK_FALSE(three.call(finish{b.mine}).value());
  CHECK(three.call(take{seconds(10)}).value()->text == "b");
}

TEST_CASE("a setting changes only for who has seen the last one") {
  local_cluster<configuration> three;
  CHECK(three.call(set{"color", "red", 0}).value());
  CHECK_FALSE(three.call(set{"color", "blue", 0}).value());
  setting const red = three.call(changed{"color", 0}).value();
  CHECK(red.value == "red");
  CHECK(three.call(changed{"color", red.version}).status() == call_status::timed_out);
  CHECK(three.call(set{"color", "blue", red.version}).value());
  CHECK(three.call(changed{"color", red.version}).value().value == "blue");
}

TEST_CASE("a watch sees every change in order, under any leader, and resumes by index") {
  local_cluster<configuration> three;
  synod::event_watch<change> changes;
  std::uint64_t seen = 0;
  for (std::uint64_t made = 0; made < 300;) {
    CHECK(changes.next(three).status() == call_status::timed_out);
    for (int i = 0; i < 100; ++i) three.call(set{std::to_string(++made), "x", 0}).value();
    std::size_t const leader = three.leader();
    three.kill(leader);
    while (seen < made) {
      auto const next = changes.next(three).value();
      REQUIRE(next.index == ++seen);
      CHECK(next.missed == 0);
      CHECK(next.event.name == std::to_string(seen));
      if (seen == 110) changes = synod::event_watch<change>{changes.index()};
    }
    three.start(leader);
  }
}

TEST_CASE("a watch that fell behind is told what it missed, and long events come in parts") {
  local_cluster<configuration> one{1, {.all = {}, .changes = {.capacity = 3}}};
  for (char const* name : {"a", "b", "c", "d", "e", "f"}) {
    one.call(set{name, std::string(400'000, 'x'), 0}).value();
  }
  synod::event_watch<change> changes{1};
  auto const first = changes.next(one).value();
  CHECK(first.index == 4);
  CHECK(first.missed == 2);
  CHECK(first.event.name == "d");
  CHECK(changes.next(one)->missed == 0);
  CHECK(changes.next(one)->event.name == "f");
}

TEST_CASE("ten calls at once, then one each 100 ms") {
  local_cluster<rate_limiter> three;
  for (int i = 0; i < 10; ++i) CHECK(three.call(may{"ann"}).value() == synod::duration{});
  auto const pause = three.call(may{"ann"}).value();
  CHECK(pause > synod::duration{});
  CHECK(pause <= synod::milliseconds(100));
  CHECK(three.call(may{"bob"}).value() == synod::duration{});
  three.pass(synod::milliseconds(150));
  CHECK(three.call(may{"ann"}).value() == synod::duration{});
  three.pass(seconds(30));
  CHECK(three.state(three.leader()).used_up_to.empty());  // nobody is remembered for ever
}

TEST_CASE("only who holds the lock changes the settings beside it") {
  local_cluster<guarded_settings> three;
  auto const first = three.call(acquire{seconds(10)}).value();
  auto const second = three.call(acquire{seconds(10)}).value();
  CHECK(three.call(set_as_holder{first, {"color", "red", 0}}).value());
  CHECK_FALSE(three.call(set_as_holder{second, {"color", "blue", 0}}).value());
  three.kill(three.leader());
  three.pass(seconds(15));  // the time of the first is up
  CHECK(three.call(my_turn{second}).value());
  auto const seen = three.call(get{"color"}).value();
  CHECK_FALSE(three.call(set_as_holder{first, {"color", "green", seen.version}}).value());
  CHECK(three.call(set_as_holder{second, {"color", "blue", seen.version}}).value());
  CHECK(three.call(changed{"color", seen.version}).value().value == "blue");
  CHECK(synod::event_watch<change>{1}.next(three)->event.value == "blue");
}
