// SPDX-License-Identifier: BSL-1.0
// `simulate` finds bugs behind long TTLs, and reports what it did not exercise.
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"

namespace {
namespace timed {

enum class bug : std::uint8_t { none, in_expire, in_apply, in_command, in_query, blocks };
struct scenario {
  bug wrong = bug::none;
  synod::duration ttl = synod::seconds(3600);
  bool ticks = false;  // a periodic deadline hides the TTL
  bool reads = true;
  bool lags = false;  // each `expire` handles one tick, however many are due
};
scenario current;
constexpr synod::duration month = synod::seconds(std::uint64_t{30} * 24 * 3600);

struct grant {};
struct expiries {};  // blocks until the first

template <bool IsModel>
struct ttl_lease {
  using calls = synod::calls<grant, expiries>;
  std::optional<synod::instant> ends;
  std::optional<synod::instant> tick;
  std::uint64_t expired = 0;
  bool is_damaged = false;

  static bool has(bug one) { return !IsModel && current.wrong == one; }

  std::uint64_t apply(synod::context const& in, grant const&) {
    if (!ends) ends = in.now + current.ttl;
    if (current.ticks && !tick) tick = in.now + synod::seconds(1);
    is_damaged |= has(bug::in_apply) && *ends <= in.now;
    return in.now.ns + in.index.value + in.session.value + (has(bug::in_command) ? 0 : expired);
  }
  synod::blocking<std::uint64_t> query(expiries const&) const {
    if (expired == 0 || has(bug::blocks)) return synod::not_yet;
    return has(bug::in_query) ? 0 : expired;
  }
  std::optional<synod::instant> next_deadline() const {
    if (has(bug::in_apply)) return std::nullopt;
    return tick ? tick : ends;
  }
  void expire(synod::instant now) {
    if (tick) tick = (current.lags ? *tick : now) + synod::seconds(1);
    if (!ends || now < *ends) return;
    ends.reset();
    ++expired;
    is_damaged |= has(bug::in_expire);
  }
};

std::variant<grant, expiries> any_call(synod::splitmix64& random) {
  if (current.reads && random.below(8) == 0) return expiries{};
  return grant{};
}
bool is_intact(ttl_lease<false> const& one) { return !one.is_damaged; }

synod::simulated run(std::uint64_t seeds, scenario const& chosen,
                     synod::simulate_options const& options = {}) {
  current = chosen;
  return synod::simulate<ttl_lease<false>, ttl_lease<true>>(seeds, any_call, is_intact, options);
}
void expect_failure(synod::simulated const& result, char const* text) {
  INFO(result);
  CHECK_FALSE(result);
  CHECK(result.schedule().find(text) != std::string::npos);
}

TEST_CASE("a correct timed machine passes with full coverage") {
  CHECK(run(5, {}, {.coverage = synod::required_coverage::full}));
}

TEST_CASE("a machine that is still catching up after a jump is no liveness failure") {
  CHECK(run(1, {.ticks = true, .lags = true}, {.first_seed = 39}));
}

TEST_CASE("time jumps to the deadline of any TTL") {
  for (synod::duration const ttl : {synod::seconds(10), synod::seconds(3600), month}) {
    auto const result = run(2, {bug::in_expire, ttl}, {.max_random_jump = synod::duration{}});
    expect_failure(result, "the invariant does not hold");
    expect_failure(result, "replicated time jumps to");
  }
}

TEST_CASE("random jumps reach TTLs that next_deadline does not show") {
  expect_failure(run(20, {bug::in_expire, month, true}), "the invariant does not hold");
  CHECK_FALSE(run(20, {bug::in_apply, month}, {.coverage = synod::required_coverage::none}));
}

TEST_CASE("the responses of a timed machine are compared with its model") {
  expect_failure(run(2, {bug::in_command}), "O-RESP: a client received grant{} -> ");
  expect_failure(run(2, {bug::in_query}), "expiries{} -> 0\n  the model: expiries{} -> ");
  expect_failure(run(2, {bug::blocks}), "a client received expiries{} -> not yet");
}

TEST_CASE("a simulation that never calls expire fails") {
  scenario const forever{.ttl = {month.ns * 12 * 200}};
  auto const result = run(1, forever);
  expect_failure(result, "::expire was never called: no deadline was reached");
  expect_failure(result, "NOT EXERCISED: expiries never got a response");
  CHECK(run(1, forever, {.coverage = synod::required_coverage::none}));
  expect_failure(run(0, {}), "no deadline was set");
}

TEST_CASE("a call that is never generated is reported, and fails full coverage") {
  auto const result = run(2, {.reads = false});
  CHECK(result);
  CHECK(result.unexercised() == std::vector<std::string>{"expiries was never generated"});
  expect_failure(run(2, {.reads = false}, {.coverage = synod::required_coverage::full}),
                 "simulate_options::coverage");
}

}  // namespace timed
}  // namespace
