// SPDX-License-Identifier: BSL-1.0
// Retention, delays, poison messages, fairness and administration in queue_machine.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/runtime/node/status_text.hpp"
#include "tests/runtime/coordination/queue_rig.hpp"

namespace queue_rules_test {
using namespace ::queue_rules_test;  // the linter nests this file in another namespace

TEST_CASE("queue: retention spares messages in flight, and the order of their keys",
          "[queue_drops_in_flight]") {
  rig q;
  REQUIRE(
      q.run(calls::configure_topic{"t", {.max_messages = 3, .drop_oldest = true, .max_age = 10s}}));
  q.produce({"a", "a", "b"});
  auto const held = q.take(1);
  q.produce({"a", "a"});
  CHECK(q.group().dropped == 2);
  CHECK(q.take().empty());  // 4 and 5 wait for 1
  SECTION("which is then acknowledged, however old") {
    q.pass(20s);
    CHECK(q.topic().messages == 1);
    q.finish(held);
    CHECK(q.topic().messages == 0);
  }
  SECTION("which is the next to go once its delivery fails") {
    REQUIRE(q.run(calls::nack{{held[0].receipt}}));
    q.produce({"b"});
    CHECK(offsets_of(q.take()) == offsets{4, 6});
  }
  SECTION("which is not delivered again past its age") {
    q.pass(20s);
    REQUIRE(!*q.run(calls::receive{{2}, 1, "t", "g"}));
    REQUIRE(q.run(calls::nack{{held[0].receipt}}));
    CHECK(q.group().waiters == 1);
    CHECK(q.topic().messages == 0);
  }
}

TEST_CASE("queue: a topic that is all in flight drops the new message") {
  rig q;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_messages = 2, .drop_oldest = true}}));
  q.produce({"", ""});
  auto const held = q.take();
  q.produce({""});
  CHECK(q.group().dropped == 1);
  q.finish(held);
}

TEST_CASE("queue: one poison message is the only dead letter", "[queue_retries_whole_batches]") {
  for (std::uint64_t const limit : offsets{2, 3, 10}) {
    for (std::uint64_t const poison : offsets{1, 20, 50}) {
      CAPTURE(limit, poison);
      rig q;
      q.machine.defaults.max_deliveries = limit;
      q.run(calls::set_backoff{"t", {0ms}}).value();
      q.produce(std::vector<std::string>(50));
      for (auto batch = q.take(50); !batch.empty(); batch = q.take(50)) {
        bool const crashes = batch.front().offset <= poison && poison <= batch.back().offset;
        crashes ? q.machine.lease_ended(q.in, {1}) : q.finish(batch);
      }
      CHECK(offsets_of(*q.machine.query(calls::list_dead_letters{"t", "g"})) == offsets{poison});
      CHECK(q.group().acknowledged == 49);
    }
  }
}

TEST_CASE("queue: a delayed message holds up nothing, and then takes its turn",
          "[queue_ignores_delay]") {
  rig q;
  REQUIRE(q.run(calls::settle{{}, {{"t", "a"}}, synod::seconds(5)}));
  q.produce({"a"});
  auto const second = q.take();
  REQUIRE(offsets_of(second) == offsets{2});
  CHECK(q.group().delayed == 1);
  q.pass(5s);
  CHECK(q.group().blocked == 1);
  q.finish(second);
  CHECK(offsets_of(q.take()) == offsets{1});
}

TEST_CASE("queue: a released message has used no attempt") {
  rig q;
  q.machine.defaults.max_deliveries = 1;
  q.produce({"a", "a"});
  for (std::uint64_t const delay : offsets{0, 1, 0}) {
    auto const held = q.take();
    REQUIRE(offsets_of(held) == offsets{1});
    CHECK(held[0].deliveries == 1);
    REQUIRE(q.run(calls::release{{held[0].receipt}, synod::seconds(delay)}));
    CHECK(q.group().delayed == delay);
    q.pass(1s);
  }
}

TEST_CASE("queue: the indexes of further groups count against max_bytes",
          "[queue_groups_are_free]") {
  rig q;
  constexpr std::uint64_t stored = 80 + 1 + 4;
  constexpr std::uint64_t indexed = 32 + 64 + 1;
  REQUIRE(q.run(calls::configure_topic{"t", {.max_bytes = 3 * stored + indexed}}));
  REQUIRE(q.run(calls::create_group{"t", "g"}));
  q.produce({"a", "b"});
  CHECK(q.topic().bytes == 2 * stored);
  for (char const* const name : {"2", "3", "4", "5", "6", "7"})
    REQUIRE(q.run(calls::create_group{"t", name}));
  CHECK(q.topic().bytes == 2 * (stored + 6 * indexed));
  CHECK(q.rejects(call_status::queue_full, calls::create_group{"t", "8"}));
  CHECK(q.rejects(call_status::queue_full, calls::settle{{}, {{"t"}}}));
  CHECK(q.take().size() == 2);
}

TEST_CASE("queue: a topic of version 0 is counted when it is first changed") {
  rig q;
  q.in.version = 0;
  q.produce({"a", ""});
  auto const held = q.take(1, "h");
  REQUIRE(q.run(calls::create_group{"t", "g"}));
  REQUIRE(q.machine.extras.empty());
  q.in.version = 1;
  q.finish(held);
  CHECK(q.topic().bytes == (85 + 97) + (84 + 32));
  CHECK(q.run(calls::purge{"t"})->dropped == 2);
  CHECK(q.topic().bytes == 0);
}

TEST_CASE("queue: a greedy consumer blocks only itself", "[greedy_client_blocks_others]") {
  rig q;
  q.machine.max_waiters = 200;
  q.produce(std::vector<std::string>(300));
  REQUIRE(q.take(200).size() == 200);
  CHECK(q.rejects(call_status::too_many_waiters, calls::receive{{1}, 9, "t", "g"}));
  CHECK(q.run(calls::receive{{1}, 9, "other", "g"}).done());
  for (std::uint64_t lease = 2; q.machine.receives.open.size() + q.machine.receives.held < 400;
       ++lease)
    REQUIRE(q.run(calls::receive{{lease}, 1, "t", "g"}).done());
  CHECK(q.rejects(call_status::too_many_waiters, calls::receive{{999}, 1, "t", "g"}));
}

TEST_CASE("queue: at the quota, a settle may add what it acknowledges") {
  rig q;
  q.produce({""});
  std::vector<calls::receipt> const held{q.take().at(0).receipt};
  CHECK(q.machine.allowed_when_full(calls::settle{held, {{"u", "", "same"}}}));
  CHECK(!q.machine.allowed_when_full(calls::settle{held, {{"u", "", "longer"}}}));
  CHECK(!q.machine.allowed_when_full(calls::settle{held, {}}, 1000));
  CHECK(!q.machine.allowed_when_full(calls::settle{{}, {{"u"}}}));
}

TEST_CASE("queue: peek, lag and purge") {
  rig q;
  q.produce(std::vector<std::string>(5000));
  REQUIRE(q.run(calls::create_group{"t", "h"}));
  q.finish(q.take(1));
  auto const held = q.take(1);
  q.pass(7s);
  CHECK(q.run(calls::measure_lag{"t"})->at("g") == synod::seconds(7));
  auto const seen = *q.machine.query(calls::peek{"t", "g"});
  CHECK(seen.items.at(0).offset == 2);
  CHECK(seen.items.at(0).deliveries == 1);
  CHECK(seen.next == 1002);
  CHECK(q.machine.query(calls::peek{"t"}).value().items.at(0).offset == 1);
  CHECK(q.rejects(call_status::not_found, calls::purge{"t", "nobody"}));

  std::string const group = GENERATE("", "g");
  auto const first = *q.run(calls::purge{"t", group});
  q.produce({""});
  auto const second = *q.run(first.rest.value());
  CHECK(!second.rest);
  CHECK(first.dropped + second.dropped == (group.empty() ? 4999U : 4998U));
  CHECK(offsets_of(q.take()) == offsets{5001});
  CHECK(q.group("h").ready == (group.empty() ? 2U : 5001U));
  q.finish(held);
}

TEST_CASE("queue: the lag counts from the oldest unfinished message, and shards do not add up") {
  rig q;
  auto const has_lag = [&](char const* group, int seconds) {
    synod::detail::status_report report;
    report.now = q.in.now;
    for (int shard = 0; shard < 2; ++shard) q.machine.synod_report(report);
    std::string const line = std::string{"lag_seconds{topic=\"t\",group=\""} + group + "\"} " +
                             std::to_string(seconds) + "\n";
    return synod::runtime::metrics_of(report).find(line) != std::string::npos;
  };
  REQUIRE(q.run(calls::settle{{}, {{"t", "late"}}, synod::seconds(100)}));
  q.pass(1s);
  CHECK(has_lag("", 0));
  q.produce({""});
  q.pass(2s);
  CHECK(has_lag("", 2));
  auto const held = q.take();
  q.produce({""});
  q.pass(3s);
  CHECK(has_lag("g", 5));
  q.finish(held);
  CHECK(has_lag("g", 3));
  q.finish(q.take());
  CHECK(has_lag("g", 0));
}

TEST_CASE("queue: metrics have bounded labels, and names remain text") {
  rig q;
  std::string const odd = "<b>\"\\\n\xff\xc3\xa9";
  for (int i = 0; i < 1000; ++i) REQUIRE(q.run(calls::settle{{}, {{std::to_string(i)}}}));
  REQUIRE(q.run(calls::settle{{}, {{odd}, {odd}}}));
  synod::detail::status_report report;
  q.machine.synod_report(report);
  std::string const metrics = synod::runtime::metrics_of(report);
  CHECK(std::count(metrics.begin(), metrics.end(), '{') == 6 * 200);
  CHECK(metrics.find("\nsynod_queue_backlog 1002\n") != std::string::npos);
  CHECK(metrics.find(R"({topic="<b>\"\\\\x0a\\xff)"
                     "\xc3\xa9\",group=\"\"} 2\n") != std::string::npos);
  std::string const page = synod::runtime::page_of(report, "<c>", 1, "");
  CHECK(page.find("<td>&lt;b&gt;") != std::string::npos);
  CHECK(page.find("<c>") == std::string::npos);
  CHECK(page.find("801 more") != std::string::npos);
}

}  // namespace queue_rules_test
// NOLINTEND(bugprone-chained-comparison)
