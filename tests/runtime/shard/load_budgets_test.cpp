// SPDX-License-Identifier: BSL-1.0
// The bounds on the state, the log and what clients hold, in plain and in sharded services.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/runtime/shard/load_rig.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using namespace load_test;

constexpr std::uint64_t one_mib = std::uint64_t{1} << 20;

service_kind plain_or_sharded() { return GENERATE(service_kind::batching, service_kind::sharded); }

request storing(std::size_t bytes, std::uint8_t copies) {
  return request_of(work{{}, std::string(bytes, 'x'), copies}, seconds(30));
}

call_outcomes& await_all(rig& one, caller const& from, request const& what, std::size_t count) {
  call_outcomes& outcomes = one.offer(from, what, count);
  std::size_t ended = 0;
  for (int i = 0; i < 1000 && ended < count; ++i) {
    one.world.pass(milliseconds(50));
    ended = 0;
    for (auto const& each : outcomes.ended) ended += each.second;
  }
  REQUIRE(ended == count);
  return outcomes;
}
call_status await_one(rig& one, caller const& from, request const& what) {
  return await_all(one, from, what, 1).ended.begin()->first;
}

TEST_CASE("quota: a burst that adds four times its size overshoots by at most a tenth",
          "[growth_outruns_measurements]") {
  rig one{plain_or_sharded(), {.saves_in_background = true, .quota_bytes = one_mib}};
  for (std::size_t node = 1; node <= 3; ++node)
    one.nodes->background(node).longest_job = milliseconds(100);
  caller const from = GENERATE(false, true) ? one.client() : one.nodes->local(one.follower());
  call_outcomes& burst = await_all(one, from, storing(2000, 4), 300);

  CHECK(one.violation().empty());
  CHECK(burst.done() * 8000 <= one_mib * 11 / 10);
  CHECK(burst.done() * 8000 >= one_mib * 9 / 10);
  CHECK(burst.done() + burst.ended[call_status::over_quota] == burst.sent);
}

TEST_CASE("quota: overwrites just below it all succeed") {
  rig one{plain_or_sharded(), {.saves_in_background = true, .quota_bytes = 200'000}};
  caller const from = one.client();
  REQUIRE(await_one(one, from, storing(185'000, 1)) == call_status::done);
  CHECK(await_all(one, from, storing(2000, 0), 150).done() == 150);
  CHECK(one.violation().empty());
}

/// One node's snapshots are in trouble for a while. With `weight`, its cap is about 110 kB.
void check_log_cap(rig& one, std::uint64_t weight,
                   instant detail::node_sim::background_conditions::* trouble_until) {
  bool const is_on_leader = GENERATE(true, false);
  CAPTURE(is_on_leader);
  std::size_t const leader = one.nodes->leader();
  auto& background = one.nodes->background(is_on_leader ? leader : one.follower());
  background.log_weight = weight;
  background.*trouble_until = {UINT64_MAX};

  caller const from = one.client();
  request const write = storing(4000, 0);
  std::size_t logged = 0;
  while (await_one(one, from, write) != call_status::log_full) {
    logged += write.bytes.size();
    REQUIRE(logged < 160'000);
  }
  CHECK(logged > 80'000);
  CHECK(await_all(one, from, write, 20).ended[call_status::log_full] == 20);
  CHECK(await_one(one, from, request_of(look{})) == call_status::done);
  CHECK(one.nodes->metric(leader, "synod_log_full") == 1);
  CHECK(one.nodes->metric(leader, "synod_log_rejections_total") > 0);

  background.*trouble_until = {};
  one.world.pass(seconds(12));  // more than the longest pause between attempts
  CHECK(one.nodes->events.find("snapshots fail or are too slow") != std::string::npos);
  CHECK(one.nodes->metric(leader, "synod_log_full") == 0);
  for (int i = 0; i < 40; ++i) REQUIRE(await_one(one, from, write) == call_status::done);
  CHECK(one.violation().empty());
}

// A shard whose snapshot fails saves in its node's thread instead.
TEST_CASE("log cap: writes end as log_full while one node's snapshots fail, and then resume",
          "[logs_have_no_cap]") {
  bool const has_limit = GENERATE(false, true);
  CAPTURE(has_limit);
  rig one{service_kind::batching,
          {.saves_in_background = true, .memory_bytes = has_limit ? 128 * one_mib : 0}};
  check_log_cap(one, has_limit ? 250 : 600, &detail::node_sim::background_conditions::fails_until);
}

TEST_CASE("log cap: writes end as log_full while one node's snapshot stalls, and then resume") {
  rig one{plain_or_sharded(), {.saves_in_background = true, .memory_bytes = 128 * one_mib}};
  check_log_cap(one, 250, &detail::node_sim::background_conditions::stalls_until);
}

TEST_CASE("client buffers: stay near their limit when readers stop, and are freed afterwards",
          "[client_buffers_have_no_limit]") {
  rig one{plain_or_sharded(), {.max_client_bytes = 8 * one_mib}};
  auto const buffered = [&] {
    return one.nodes->metric(one.nodes->leader(), "synod_client_bytes");
  };
  std::vector<caller> readers(16);
  for (caller& each : readers) {
    each = one.client();
    REQUIRE(await_one(one, each, request_of(work{})) == call_status::done);
  }
  std::uint64_t peak = 0;
  for (caller const& each : readers) {
    for (std::size_t node = 1; node <= 3; ++node)
      one.nodes->net().between(node, each.host).cut_until = {UINT64_MAX};
    one.offer(each, request_of(look{{}, 900'000}, seconds(1)), 1);
    one.world.pass(milliseconds(5));
    peak = std::max(peak, buffered());
  }
  CHECK(peak > 2 * one_mib);
  CHECK(peak <= 10 * one_mib);

  caller const healthy = one.client();
  CHECK(await_one(one, healthy, request_of(work{}, seconds(1))) == call_status::done);
  one.world.pass(seconds(6));
  CHECK(buffered() == 0);
  CHECK(await_one(one, healthy, request_of(look{{}, 100'000})) == call_status::done);
  CHECK(one.violation().empty());
}

TEST_CASE("a client that stops leaves its session to the next one") {
  rig one{plain_or_sharded(), {.max_sessions = 1}};
  caller const first = one.client();
  caller const second = one.client();
  request const write = request_of(work{}, seconds(2));
  REQUIRE(await_one(one, first, write) == call_status::done);
  REQUIRE(await_one(one, second, write) == call_status::too_many_sessions);
  first.stop();
  CHECK(await_one(one, second, write) == call_status::done);
  CHECK(one.violation().empty());
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
