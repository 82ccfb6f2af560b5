// SPDX-License-Identifier: BSL-1.0
// The orders of nginx, Envoy and gRPC, to the pick, and what changes make of them.
#include <cstdint>
#include <queue>
#include <string>
#include <tuple>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/toolkit/balance/picking.hpp"

using namespace synod::test;
using synod::backend_health;
using synod::call_outcome;
using synod::earliest_deadline;
using synod::round_robin;
using synod::smooth_weighted;
using synod::static_stride;

namespace {

// Weights that are no multiples of each other, so that rounding cannot make ties.
backend_list odd_weights(std::uint32_t count) {
  backend_list made(count);
  for (std::uint32_t i = 0; i < count; ++i) made[i].weight = 0.37 + 1.731 * i;
  return made;
}

// nginx's loop over its peers, in whole numbers.
struct nginx_peers {
  struct peer {
    int weight, current, effective;
    bool down;
  };
  std::vector<peer> peers;

  std::uint32_t pick() {
    int total = 0;
    int best = -1;
    for (int i = 0; i < static_cast<int>(peers.size()); ++i) {
      peer& one = peers[static_cast<std::size_t>(i)];
      if (one.down) continue;
      one.current += one.effective;
      total += one.effective;
      if (one.effective < one.weight) ++one.effective;
      if (best < 0 || one.current > peers[static_cast<std::size_t>(best)].current) best = i;
    }
    if (best < 0) return synod::no_backend;
    peers[static_cast<std::size_t>(best)].current -= total;
    return static_cast<std::uint32_t>(best);
  }
};

}  // namespace

TEST_CASE("round robin takes each in turn", "[balance]") {
  auto pool = balancer_of<round_robin>(equal_backends(3));
  CHECK(picks(pool, 7) == "abcabca");
}

TEST_CASE("clients with different starts begin elsewhere", "[balance][lb_all_begin_alike]") {
  std::string firsts;
  for (std::uint64_t start = 0; start < 6; ++start) {
    auto pool = balancer_of<round_robin>(equal_backends(3), {.start = start});
    firsts += picks(pool, 1);
  }
  CHECK(firsts == "abcabc");
  auto last = balancer_of<round_robin>(equal_backends(3), {.start = ~std::uint64_t{0}});
  CHECK(picks(last, 4) == "abca");  // 2^64 - 1 is a multiple of 3, and nothing overflows
}

TEST_CASE("round robin goes on where it was when the list changes",
          "[balance][lb_change_begins_anew]") {
  auto pool = balancer_of<round_robin>(equal_backends(4));
  CHECK(picks(pool, 2) == "ab");
  REQUIRE(pool.set_health(0, backend_health::unhealthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 2) == "cd");
  REQUIRE(pool.set_health(0, backend_health::healthy, {}).code == synod::errc::ok);
  CHECK(picks(pool, 2) == "ab");
  CHECK(pool.remove(2).code == synod::errc::ok);
  CHECK(picks(pool, 3) == "dab");
  CHECK(pool.add({}, {}).value() == 2);
  CHECK(picks(pool, 5) == "cdabc");
}

TEST_CASE("smooth weighted round robin has nginx's order", "[balance][lb_last_of_equals]") {
  auto heavy = balancer_of<smooth_weighted>({{5}, {1}, {1}});
  CHECK(picks(heavy, 14) == "aabacaaaabacaa");
  auto steps = balancer_of<smooth_weighted>({{3}, {2}, {1}});
  CHECK(picks(steps, 12) == "abacbaabacba");
  auto equal = balancer_of<smooth_weighted>(equal_backends(3));
  CHECK(picks(equal, 6) == "abcabc");
}

TEST_CASE("smooth weighted round robin is nginx's with failures and peers that are down",
          "[balance]") {
  nginx_peers model{{{5, 0, 5, false}, {1, 0, 1, false}, {3, 0, 3, false}, {7, 0, 7, false}}};
  auto pool = balancer_of<smooth_weighted>(
      {{5}, {1}, {3}, {7}}, {.max_fails = 2},
      {.zones = {.panic_percent = 0}, .outliers = {.consecutive_failures = 0, .minimum_hosts = 0}});
  synod::splitmix64 random{3};
  synod::splitmix64 fate{5};
  for (int i = 0; i < 5000; ++i) {
    std::uint32_t const expected = model.pick();
    auto call = pool.pick({}, random);
    REQUIRE((call ? call.backend() : synod::no_backend) == expected);
    if (expected != synod::no_backend && fate.below(8) == 0) {
      call.finish(call_outcome::failure, {});
      auto& peer = model.peers[expected];
      peer.effective = std::max(0, peer.effective - peer.weight / 2);
    }
    if (fate.below(20) == 0) {
      auto const flips = static_cast<std::uint32_t>(fate.below(4));
      bool const down = model.peers[flips].down = !model.peers[flips].down;
      REQUIRE(pool.set_health(flips, down ? backend_health::unhealthy : backend_health::healthy, {})
                  .code == synod::errc::ok);
    }
  }
}

TEST_CASE("smooth weighted round robin stays fair when backends leave in debt", "[balance]") {
  auto pool = balancer_of<smooth_weighted>({{1}, {1}, {1}, {1}});
  for (int i = 0; i < 1000; ++i) {  // the one that was just picked leaves, a new one comes
    auto const gone = static_cast<std::uint32_t>(picks(pool, 1)[0] - 'a');
    REQUIRE(pool.remove(gone).code == synod::errc::ok);
    REQUIRE(pool.add({}, {}).value() == gone);
  }
  CHECK(counts(pool, 4, 400) == std::vector<int>{100, 100, 100, 100});
}

TEST_CASE("smooth weighted round robin can begin elsewhere, and is as fair", "[balance]") {
  std::vector<int> firsts(3);
  for (std::uint64_t start = 1; start <= 300; ++start) {
    auto pool = balancer_of<smooth_weighted>({{2}, {1}, {1}}, {.start = start});
    ++firsts[static_cast<std::size_t>(picks(pool, 1)[0] - 'a')];
    auto const all = counts(pool, 3, 400);
    REQUIRE(std::abs(all[0] - 200) <= 2);
    REQUIRE(std::abs(all[1] - 100) <= 2);
  }
  CHECK(firsts[0] < 250);
  CHECK(firsts[1] > 20);
  CHECK(firsts[2] > 20);
}

TEST_CASE("earliest deadline first has Envoy's order", "[balance][lb_ties_last_first]") {
  auto heavy = balancer_of<earliest_deadline>({{5}, {1}, {1}});
  CHECK(picks(heavy, 7) == "aaaabca");  // a's fifth deadline, 1.0, was set after those of b and c
  auto two = balancer_of<earliest_deadline>({{1}, {2}});
  CHECK(picks(two, 9) == "babbabbab");
  auto equal = balancer_of<earliest_deadline>(equal_backends(4));
  CHECK(picks(equal, 12) == "abcdabcdabcd");
}

TEST_CASE("earliest deadline first is Envoy's scheduler over any weights", "[balance]") {
  synod::splitmix64 draw{11};
  for (std::uint32_t const count : {1u, 2u, 3u, 7u, 64u, 129u}) {
    backend_list given(count);
    using due = std::tuple<double, std::uint64_t, std::uint32_t>;
    std::priority_queue<due, std::vector<due>, std::greater<>> queue;
    std::uint64_t order = 0;
    for (std::uint32_t i = 0; i < count; ++i) {
      given[i].weight = static_cast<double>(1 + draw.below(count == 64 ? 1'000'000 : 5));
      queue.emplace(1.0 / given[i].weight, order++, i);
    }
    auto pool = balancer_of<earliest_deadline>(given);
    synod::splitmix64 random{1};
    for (int i = 0; i < 3000; ++i) {
      auto const [deadline, _, number] = queue.top();
      queue.pop();
      queue.emplace(deadline + 1.0 / given[number].weight, order++, number);
      REQUIRE(picked(pool, synod::instant{}, random) == number);
    }
  }
}

TEST_CASE("earliest deadline first begins as if so many picks were over", "[balance]") {
  auto const given = odd_weights(20);
  for (std::uint64_t const start : {1u, 5u, 140u, 501u, 12'345u}) {
    auto from_the_start = balancer_of<earliest_deadline>(given);
    picks(from_the_start, static_cast<int>(start));
    auto later = balancer_of<earliest_deadline>(given, {.start = start});
    CHECK(picks(later, 200) == picks(from_the_start, 200));
  }
  // The greatest start there is takes no longer than another.
  auto far = balancer_of<earliest_deadline>(given, {.start = ~std::uint64_t{0}});
  CHECK(picks(far, 1) != "-");
}

TEST_CASE("deadlines outlast changes of the others", "[balance]") {
  // One picked every hundredth time would never be, if each change began anew.
  auto pool = balancer_of<earliest_deadline>({{1}, {99}, {1}});
  int light = 0;
  for (int i = 0; i < 2000; ++i) {
    REQUIRE(pool.set_health(2, i % 2 == 0 ? backend_health::drained : backend_health::healthy, {})
                .code == synod::errc::ok);
    light += picks(pool, 1) == "a" ? 1 : 0;
  }
  CHECK(light >= 18);
  CHECK(light <= 21);
}

TEST_CASE("a new weight counts from the next pick on", "[balance]") {
  auto pool = balancer_of<earliest_deadline>({{1}, {2}});
  CHECK(picks(pool, 3) == "bab");
  REQUIRE(pool.set_weight(0, 2).code == synod::errc::ok);
  REQUIRE(pool.set_weight(1, 1).code == synod::errc::ok);
  CHECK(picks(pool, 7) == "abaabaa");  // both had a whole step to wait
}

TEST_CASE("weights may change by any factor", "[balance]") {
  auto pool = balancer_of<earliest_deadline>({{1}, {1e-9}});
  CHECK(picks(pool, 3) == "aaa");
  REQUIRE(pool.set_weight(1, 1).code == synod::errc::ok);
  CHECK(std::abs(counts(pool, 2, 1000)[0] - 500) <= 2);
  REQUIRE(pool.set_weight(1, 1e-9).code == synod::errc::ok);
  CHECK(counts(pool, 2, 1000)[0] >= 999);
  // Time has gone far beyond what a step of 1e-9 can move; it begins anew then.
  REQUIRE(pool.remove(0).code == synod::errc::ok);
  CHECK(picks(pool, 2) == "bb");
  REQUIRE(pool.set_weight(1, 1e9).code == synod::errc::ok);
  CHECK(pool.add({5e8}, {}).value() == 0);
  auto const all = counts(pool, 2, 3000);
  CHECK(std::abs(all[0] - 1000) <= 2);
}

TEST_CASE("the static stride scheduler has gRPC's order", "[balance][lb_unknown_get_least]") {
  auto pool = balancer_of<static_stride>({{1}, {2}, {3}});
  CHECK(picks(pool, 12) == "bccabcbccabc");
  auto unknown = balancer_of<static_stride>({{3}, {0}, {1}});  // b counts as 2
  CHECK(counts(unknown, 3, 600) == std::vector<int>{300, 200, 100});
}

TEST_CASE("gRPC's order is round robin while weights are not known, and has limits", "[balance]") {
  auto unknown = balancer_of<static_stride>({{0}, {0}, {0}});
  CHECK(picks(unknown, 7) == "abcabca");
  auto alone = balancer_of<static_stride>({{7}});
  CHECK(picks(alone, 3) == "aaa");
  auto later = balancer_of<static_stride>({{0}, {0}, {0}}, {.start = 2});
  CHECK(picks(later, 4) == "cabc");
  // At most ten times the mean, which is 5 here, at least a hundredth of it.
  backend_list spread(20);
  spread[0].weight = 81;
  auto greatest = balancer_of<static_stride>(spread);
  CHECK(counts(greatest, 20, 690)[0] == 500);
  auto least = balancer_of<static_stride>({{100}, {1e-9}});
  CHECK(counts(least, 2, 201) == std::vector<int>{200, 1});
}

TEST_CASE("gRPC's sequence begins anew where its counter overflows", "[balance]") {
  auto pool = balancer_of<static_stride>({{1}, {1}, {1}}, {.start = 0xffff'fffe});
  CHECK(picks(pool, 5) == "caabc");
}
