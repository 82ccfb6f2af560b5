// SPDX-License-Identifier: BSL-1.0
// Load must not look like failure (docs/capacity.md), in plain and in sharded services.
#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "tests/runtime/shard/load_rig.hpp"
#include "tests/support/catch.hpp"

namespace {

using namespace load_test;

constexpr std::uint64_t four_megabits = 500'000;

service_kind each_kind() {
  return GENERATE(service_kind::in_memory, service_kind::batching, service_kind::sharded);
}
request padded(std::size_t bytes, duration timeout = seconds(10)) {
  return request_of(work{{}, std::string(bytes, 'x')}, timeout);
}
duration median(std::vector<duration> all) {
  std::ranges::sort(all);
  return all.empty() ? duration{UINT64_MAX} : all[all.size() / 2];
}

TEST_CASE("a burst of slow commands after fast ones completes, and delays no renewal",
          "[heavy][commands_never_yield][bursts_start_large][renewals_wait_for_calls]") {
  rig one{each_kind()};
  caller const from = GENERATE(false, true) ? one.client() : one.nodes->local(one.follower());
  call_outcomes& fast = one.offer(from, request_of(work{}), 400);
  one.world.pass(seconds(2));
  CHECK(fast.done() == 400);
  CHECK(fast.slowest() < milliseconds(20));

  call_outcomes& slow = one.offer(from, request_of(work{milliseconds(10)}), 900);
  call_outcomes& renewals = one.hold_lease(from, seconds(9));
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(slow.done() == 900);
  CHECK(renewals.slowest() < milliseconds(250));
  CHECK(one.nodes->longest_turn < milliseconds(16));
}

TEST_CASE("slow commands amid many fast ones of another kind delay no renewal",
          "[log_takes_all_commands]") {
  rig one{each_kind()};
  one.offer(one.client(), request_of(work{}), 300, milliseconds(50), seconds(5));
  one.world.pass(seconds(1));
  call_outcomes& slow = one.offer(one.client(), request_of(chore{milliseconds(10)}), 400);
  call_outcomes& renewals = one.hold_lease(one.client(), seconds(5));
  one.world.pass(seconds(6));
  CHECK(one.violation() == "");
  CHECK(slow.done() == 400);
  CHECK(renewals.slowest() < milliseconds(250));
}

TEST_CASE("a burst that fits its deadline completes across slow round trips", "[heavy]") {
  rig one{each_kind()};
  one.shape_peers(100'000'000, milliseconds(50));
  call_outcomes& burst = one.offer(one.client(), request_of(work{microseconds(400)}), 15'000);
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(burst.done() == 15'000);
}

TEST_CASE("at ten times its capacity a service keeps its goodput, and rejects the rest early",
          "[late_calls_are_sent][queued_proposals_never_expire][callers_never_back_off]"
          "[heavy][queries_never_yield][deferred_queries_never_expire]") {
  rig one{each_kind()};
  bool const reads = GENERATE(false, true);
  CAPTURE(reads);
  constexpr duration cost = milliseconds(2);
  request const call =
      reads ? request_of(look{cost}, seconds(2)) : request_of(work{cost}, seconds(2));
  caller const greedy = one.client();
  call_outcomes& light = one.offer(one.client(), call, 1, milliseconds(100), seconds(6));
  one.hold_lease(greedy, seconds(6));
  call_outcomes& flood = one.offer(greedy, call, 50, milliseconds(10), seconds(6));
  one.world.pass(seconds(6));
  std::size_t const goodput = flood.done() + light.done();
  one.world.pass(seconds(3));

  CHECK(one.violation() == "");
  CHECK(goodput >= 3000 * 9 / 10);
  CHECK(flood.ended[call_status::overloaded] >= 25'000);
  CHECK(flood.done() + flood.ended[call_status::overloaded] >= flood.sent - 30);
  CHECK(median(flood.rejected_after) < milliseconds(200));
  CHECK(light.done() == light.sent);
  CHECK(light.slowest() < milliseconds(50));
  CHECK(one.nodes->net().between(greedy.host, one.nodes->leader()).carried < 1'000'000);
  CHECK(one.nodes->metric(one.nodes->leader(), "synod_returned_requests_total") > 0);
}

TEST_CASE("responses that exceed a link tenfold keep it full", "[heavy][large_responses_pile_up]") {
  rig one{each_kind()};
  caller const from = GENERATE(false, true) ? one.client() : one.nodes->local(one.follower());
  for (std::size_t node = 1; node <= 3; ++node) one.shape(from.host, node, 5'000'000);
  call_outcomes& flood = one.offer(from, request_of(look{microseconds(50), 50'000}, seconds(2)), 10,
                                   milliseconds(10), seconds(6));
  one.hold_lease(from, seconds(6));
  one.world.pass(seconds(6));
  CHECK(one.violation() == "");
  CHECK(flood.done() >= 600 * 9 / 10);
}

TEST_CASE("commands fill links with long round trips",
          "[heavy][batches_never_overlap][time_entries_shrink_the_window]") {
  rig one{each_kind()};
  one.shape_peers(5'000'000, milliseconds(50));
  caller const from =
      one.nodes->local(GENERATE(false, true) ? one.nodes->leader() : one.follower());
  call_outcomes& flood = one.offer(from, padded(16'000), 10, milliseconds(20), seconds(7));
  one.world.pass(seconds(3));  // the windows open
  std::size_t const before = flood.done();
  one.world.pass(seconds(4));
  CHECK(one.violation() == "");
  CHECK((flood.done() - before) * 16'000 >= 4 * 5'000'000 * 7 / 10);
}

TEST_CASE("a renewal overtakes the commands of hundreds of clients",
          "[renewals_wait_for_the_log]") {
  rig one{each_kind()};
  std::vector<caller> clients(200);
  for (caller& each : clients) each = one.client();
  one.offer(clients[0], request_of(work{milliseconds(20)}), 8);
  one.world.pass(seconds(1));
  std::vector<call_outcomes*> all;
  all.reserve(clients.size());
  for (caller const& each : clients)
    all.push_back(&one.offer(each, request_of(work{milliseconds(20)}), 2));
  call_outcomes& renewals = one.hold_lease(one.client(), seconds(8));
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(renewals.slowest() < milliseconds(400));
  CHECK(std::ranges::all_of(all, [](call_outcomes* each) { return each->done() == 2; }));
}

TEST_CASE("a flood of commands and a flood of queries both get served",
          "[commands_starve_queries][reads_chase_the_backlog]") {
  rig one{each_kind()};
  constexpr duration cost = milliseconds(6);
  call_outcomes& writes = one.offer(one.client(), request_of(work{cost}), 1000);
  call_outcomes& reads =
      one.offer(one.client(), request_of(look{cost}), 5, milliseconds(5), seconds(3));
  one.world.pass(seconds(3));
  CHECK(one.violation() == "");
  CHECK(writes.done() > 180);
  CHECK(reads.done() > 200);
}

TEST_CASE("other work on the leader's loop leaves the machine a share, and ends no lease",
          "[other_work_starves_the_machine]") {
  rig one{each_kind()};
  one.keep_busy(one.nodes->leader(), milliseconds(25));
  request const call = request_of(work{microseconds(500)});
  call_outcomes& flood = one.offer(one.client(), call, 200, milliseconds(100), seconds(6));
  one.hold_lease(one.client(), seconds(6));
  one.world.pass(seconds(6));
  CHECK(flood.done() > 3000);  // a quarter of the loop's time
  one.world.pass(seconds(3));
  CHECK(one.violation() == "");
}

TEST_CASE("busy shards share a node", "[first_groups_take_the_budget][each_group_fills_a_window]") {
  rig one{service_kind::sharded, {.shards = 12}};
  caller const from = one.client();
  std::vector<call_outcomes*> all;
  all.reserve(12);
  for (std::uint32_t shard = 0; shard < 12; ++shard)
    all.push_back(&one.offer(from, request_of(work{milliseconds(2)}, seconds(20), shard), 500));
  one.hold_lease(from, seconds(6));
  caller const other = one.client();
  one.offer(other, request_of(work{}, seconds(20), 1), 1);  // opens its session
  one.world.pass(seconds(2));
  call_outcomes& light =
      one.offer(other, request_of(work{}, seconds(20), 1), 1, milliseconds(200), seconds(3));
  one.world.pass(seconds(4));
  CHECK(light.slowest() < milliseconds(100));
  for (call_outcomes* const each : all) CHECK(each->done() > 150);
  one.world.pass(seconds(8));
  CHECK(one.violation() == "");
}

TEST_CASE("a renewal overtakes the slow commands of other shards",
          "[renewals_wait_for_other_groups]") {
  rig one{service_kind::sharded, {.shards = 48}};
  caller const from = one.client();
  for (std::uint32_t shard = 0; shard < 48; ++shard)
    one.offer(from, request_of(work{milliseconds(10)}, seconds(20), shard), 20);
  call_outcomes& renewals = one.hold_lease(from, seconds(8));
  one.world.pass(seconds(12));
  CHECK(one.violation() == "");
  CHECK(renewals.slowest() < milliseconds(300));
}

TEST_CASE("fifty writers on slow links delay no renewal for long", "[log_takes_all_bytes]") {
  rig one{each_kind()};
  one.shape_peers(four_megabits);
  std::vector<caller> clients(50);
  for (caller& each : clients) each = one.client();
  one.hold_lease(one.client(), seconds(7));
  std::vector<call_outcomes*> all;
  all.reserve(clients.size());
  for (caller const& each : clients) all.push_back(&one.offer(each, padded(20'000), 3));
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(std::ranges::all_of(all, [](call_outcomes* each) { return each->done() == 3; }));
  CHECK(one.nodes->net().between(one.nodes->leader(), one.follower()).carried <
        3'000'000 * 11 / 10);
}

TEST_CASE("heartbeats overtake an entry that takes longer than the election timeout",
          "[links_have_no_window][heartbeats_wait_for_entries]") {
  rig one{each_kind()};
  one.shape_peers(four_megabits / 2);
  call_outcomes& large = one.offer(one.nodes->local(one.nodes->leader()), padded(900'000), 1);
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(large.done() == 1);
}

TEST_CASE("a renewal overtakes its own client's backlog on a slow link",
          "[renewals_wait_for_the_link][shard_renewals_wait_for_the_link]") {
  rig one{each_kind()};
  caller const from = GENERATE(false, true) ? one.client() : one.nodes->local(one.follower());
  one.offer(from, request_of(work{}), 1000);
  one.world.pass(seconds(2));
  one.shape(from.host, one.nodes->leader(), four_megabits);
  call_outcomes& writes = one.offer(from, padded(20'000), 150);
  one.hold_lease(from, seconds(7));
  one.world.pass(seconds(11));
  CHECK(one.violation() == "");
  CHECK(writes.done() == 150);
}

TEST_CASE("a link that is full in both directions delays no renewal for long",
          "[heavy][queues_of_both_directions_add_up]") {
  rig one{each_kind()};
  one.shape_peers(four_megabits);
  caller const from = one.nodes->local(one.follower());
  call_outcomes& writes = one.offer(from, padded(4096), 2, milliseconds(10), seconds(40));
  call_outcomes& renewals = one.hold_lease(from, seconds(40));
  one.world.pass(seconds(43));
  CHECK(one.violation() == "");
  CHECK(renewals.slowest() < seconds(1));
  CHECK(writes.done() > 40 * four_megabits / 4096 * 3 / 4);
}

struct transfer {
  duration took;
  std::uint64_t carried = 0;
};

/// A follower that has missed `bytes` of writes gets a snapshot over this link.
transfer send_snapshot(rig& one, std::size_t bytes, std::uint64_t rate, duration one_way = {}) {
  std::size_t const leader = one.nodes->leader();
  std::size_t const behind = one.follower();
  for (std::size_t const other : {leader, 6 - leader - behind}) {
    one.nodes->net().between(other, behind).cut_until = {UINT64_MAX};
    one.nodes->net().between(behind, other).cut_until = {UINT64_MAX};
  }
  one.world.pass(seconds(4));
  caller const from = one.nodes->local(leader);
  one.offer(from, request_of(work{{}, std::string(500'000, 'x'), 1}), bytes / 500'000);
  one.world.pass(seconds(1));
  // Until a snapshot covers nearly all of the log.
  for (auto const first = one.nodes->applied(leader);
       !one.nodes->snapshot(leader) || one.nodes->snapshot(leader)->at.index <= first;) {
    REQUIRE(one.nodes->applied(leader).value < first.value + 1000);
    one.offer(from, padded(bytes / 100), 1);
    one.world.pass(milliseconds(100));
  }
  one.world.pass(seconds(20));
  log_index const goal = one.nodes->applied(leader);
  one.shape(leader, behind, rate, one_way);
  one.shape(6 - leader - behind, behind, rate, one_way);
  auto const carried = [&] { return one.nodes->net().between(leader, behind).carried; };
  auto const wait_for = [&](auto const& holds) {
    for (int i = 0; i < 6000 && !holds(); ++i) one.world.pass(milliseconds(10));
    REQUIRE(holds());
    return one.world.now();
  };
  instant const began = wait_for([&] { return carried() > 10'000; });
  return {wait_for([&] { return one.nodes->applied(behind) >= goal; }) - began, carried()};
}

TEST_CASE("a snapshot crosses a slow link once", "[chunks_in_flight_are_repeated]") {
  rig one{each_kind(), {.snapshot_entries = 2}};
  transfer const sent = send_snapshot(one, 3'000'000, four_megabits / 2);
  CHECK(one.violation() == "");
  CHECK(sent.carried > 3'000'000);
  CHECK(sent.carried < 3'000'000 * 11 / 10);
}

TEST_CASE("a snapshot fills a link with a long round trip", "[heavy][chunks_wait_for_replies]") {
  rig one{each_kind(), {.snapshot_entries = 2}};
  transfer const sent = send_snapshot(one, 20'000'000, 4'000'000, milliseconds(50));
  CHECK(one.violation() == "");
  CHECK(sent.took < milliseconds(5000 * 10 / 8));
}

TEST_CASE("a snapshot keeps to its rate limit", "[snapshot_rate_is_ignored]") {
  rig one{each_kind(), {.snapshot_entries = 2, .snapshot_bytes_per_second = 1'000'000}};
  transfer const sent = send_snapshot(one, 3'000'000, 100'000'000);
  CHECK(one.violation() == "");
  CHECK(sent.took > milliseconds(2900));
  CHECK(sent.took < milliseconds(3300));
}

TEST_CASE("a leader that is stuck in one command is replaced, and names the command") {
  rig one{each_kind()};
  std::size_t const stuck = one.nodes->only_slow_host = one.nodes->leader();
  caller const from = one.nodes->local(one.follower());
  std::uint64_t const before = one.nodes->terms();
  one.offer(from, request_of(work{seconds(5)}), 1);
  one.world.pass(seconds(3));
  call_outcomes& later = one.offer(from, request_of(work{}, seconds(1)), 1);
  one.world.pass(seconds(4));
  CHECK(later.done() == 1);
  CHECK(one.nodes->terms() > before);
  CHECK(one.nodes->events.find("applying load_test::work at index ") != std::string::npos);
  CHECK(one.nodes->metric(stuck, "synod_longest_turn_seconds") == 5);
  CHECK(one.nodes->metric(stuck, "synod_apply_duration_seconds_count") ==
        one.nodes->metric(stuck, "synod_apply_duration_seconds_bucket{le=\"2.62144\"}") + 1);
}

}  // namespace
