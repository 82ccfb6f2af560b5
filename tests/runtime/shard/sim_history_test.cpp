// SPDX-License-Identifier: BSL-1.0
#include "tests/runtime/sim/shard/history.hpp"
#include "tests/support/catch.hpp"

namespace sim_history_test {

using namespace ::synod::test::shard_sim;

TEST_CASE("the history checker tells serializable histories from anomalies") {
  account_state const empty;
  account_state const written{5, {0}};
  std::vector<recorded_operation> history{{{{0, 5}, {1, 5}}, 1, 4, ending::done},
                                          {{{0, {}, empty}, {1, {}, empty}}, 2, 6, ending::done}};
  std::vector<account_state> last{written, written};
  auto const verdict = [&] { return history_checker{history, last}.check(); };
  auto const finds = [&](char const* what) { return verdict().find(what) != std::string::npos; };
  REQUIRE(verdict().empty());

  SECTION("a fractured read") {
    history[1].accesses[0].seen = written;
    CHECK(finds("cycle"));
  }
  SECTION("a stale read, unless the write's outcome was unknown") {
    history[1].called = 5;
    CHECK(finds("cycle"));
    history[0].outcome = ending::unknown;
    CHECK(verdict().empty());
  }
  SECTION("write skew") {
    history[0].accesses[1] = {1, {}, empty};
    history[1].accesses[1] = {1, 5};
    last[1].writers = {1};
    CHECK(finds("cycle"));
  }
  SECTION("an unknown outcome is all or nothing, and a known one is all") {
    history[0].outcome = ending::unknown;
    last[1] = empty;
    CHECK(finds("missing from account 1"));
    last[0] = empty;
    CHECK(verdict().empty());
    history[0].outcome = ending::done;
    CHECK(finds("missing from account 0"));
  }
  SECTION("an effect of what was not done") {
    history[0].outcome = ending::not_done;
    CHECK(finds("took effect"));
    last = {empty, empty};
    history[1].accesses[0].seen = written;
    CHECK(finds("lost"));
  }
  SECTION("a second execution") {
    last[0] = {10, {0, 0}};
    CHECK(finds("twice"));
  }
  SECTION("an invented write") {
    last[0].writers.push_back(2);
    CHECK(finds("never issued"));
  }
  SECTION("wrong balances") {
    last[0].balance = 6;
    CHECK(finds("final balances"));
    history[0].accesses[0].change = -1;
    CHECK(finds("overdrew"));
    history[1].accesses[0].seen->balance = 1;
    CHECK(finds("impossible"));
  }
}

}  // namespace sim_history_test
