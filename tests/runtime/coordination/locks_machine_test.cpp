// SPDX-License-Identifier: BSL-1.0
// The lock, counter and registry machines: against a model, at their limits, and in the simulator.
#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "synod/coordination/fence.hpp"
#include "synod/simulate.hpp"
#include "tests/runtime/coordination/locks_fixture.hpp"

namespace locks_test {
using namespace ::locks_test;  // the linter nests this file in another namespace
namespace {

struct wake_log final : synod::detail::wake_sink {
  wake_log() { synod::detail::current_wake_sink = this; }
  ~wake_log() { synod::detail::current_wake_sink = nullptr; }

  static std::string text(synod::wake_key key) {
    return key.text != nullptr ? std::string(key.text, key.text + key.value)
                               : std::to_string(key.value);
  }
  void wake(synod::wake_key space, synod::wake_key key) noexcept override {
    woken.insert(text(space) + text(key));
  }
  void wait_on(synod::wake_key space, synod::wake_key key) noexcept override {
    awaited = text(space) + text(key);
  }
  void wait_on_range(synod::wake_key, synod::wake_key, synod::wake_key) noexcept override {}

  std::set<std::string> woken;
  std::string awaited;
};

/// One list in arrival order. Who holds is computed from scratch each time.
struct lock_model {
  struct entry {
    lock_calls::acquire call;
    std::uint64_t token = 0;
    bool holds = false;
    std::optional<synod::instant> ends{};
  };
  std::vector<entry> line;
  std::uint64_t issued = 0;

  void settle() {
    std::map<std::string, std::uint64_t> demand;
    for (entry& each : line) {
      bool const fits = (demand[each.call.name] += each.call.permits) <= each.call.capacity;
      if (fits && !std::exchange(each.holds, true)) each.ends.reset();
    }
  }
  call_status acquire(lock_calls::acquire const& call, synod::instant now) {
    for (entry const& each : line) {
      if (each.call.lease != call.lease || each.call.request != call.request) continue;
      return each.call.name == call.name && each.call.permits == call.permits
                 ? call_status::done
                 : call_status::already_exists;
    }
    line.push_back({call, issued + 1});
    if (call.max_wait) line.back().ends = now + *call.max_wait;
    settle();
    if (line.back().ends == now) return line.pop_back(), call_status::busy;
    ++issued;
    return call_status::done;
  }
  void pass(synod::instant now, synod::lease_table const& leases) {
    for (entry& each : line) {
      if (each.call.lease == synod::lease_id{} || leases.contains(each.call.lease)) continue;
      each.call.lease = {};
      each.ends = each.holds ? now + each.call.lock_delay : now;
    }
    std::erase_if(line, [&](entry const& each) { return each.ends && *each.ends <= now; });
    settle();
  }
};

lock_calls::acquire random_acquire(synod::splitmix64& random) {
  lock_calls::acquire call{{1 + random() % 3}, random() % 3, "rw"};
  if (random() % 2 == 0) call.permits = 1;
  if (random() % 3 == 0)
    call = {call.lease, call.request, "pool", static_cast<std::uint32_t>(1 + random() % 3), 3};
  if (random() % 2 == 0) call.max_wait = synod::seconds(random() % 3);
  call.lock_delay = synod::seconds(random() % 3);
  return call;
}

struct model_run {
  synod::splitmix64 random;
  test_machine real{};
  lock_model model{};
  synod::context in{};
  wake_log wakes{};
  int handoffs = 0;

  call_status run(auto const& call) { return synod::detail::run_command(real, in, call).status(); }

  void release_as(synod::lease_id caller) {
    if (model.line.empty()) return;
    auto const which =
        model.line.begin() + static_cast<std::ptrdiff_t>(random() % model.line.size());
    co::fencing_token const token{which->call.name, which->token};
    call_status const expected =
        which->holds && which->call.lease == caller ? call_status::done : call_status::stale_token;
    if (random() % 4 == 0) {
      REQUIRE(run(lock_calls::proclaim{caller, token, std::to_string(random())}) == expected);
      return;
    }
    REQUIRE(run(lock_calls::release{caller, token}) == expected);
    if (expected == call_status::done) model.line.erase(which);
  }
  void change() {
    lock_calls::acquire const call = random_acquire(random);
    run(synod::grant_lease{synod::seconds(3), call.lease});
    std::uint64_t const kind = random() % 10;
    if (kind < 5) {
      REQUIRE(run(call) == model.acquire(call, in.now));
    } else if (kind < 8) {
      release_as(call.lease);
    } else if (kind == 8) {
      run(lock_calls::withdraw{call.lease, call.request});
      std::erase_if(model.line, [&](auto const& each) {
        return each.call.lease == call.lease && each.call.request == call.request;
      });
    } else {
      in.now = in.now + 1s;
      synod::detail::run_expiry(real, in);
    }
    model.pass(in.now, real.leases.state);
  }
  void step() {
    std::map<std::string, lock_calls::await_grant> blocked;
    for (auto const& each : model.line) {
      lock_calls::await_grant const query{each.call.lease, each.call.request};
      if (!real.locks.query(query).answer()) blocked[wakes.awaited] = query;
    }
    lock_calls::get_holder const observer{
        "rw", true, real.locks.query(lock_calls::get_holder{"rw"}).answer()->value()};
    REQUIRE(!real.locks.query(observer).answer());
    std::string const observed = wakes.awaited;
    wakes.woken.clear();
    change();
    if (real.locks.query(observer).answer()) REQUIRE(wakes.woken.contains(observed));
    for (auto const& [key, query] : blocked) {
      auto const response = real.locks.query(query).answer();
      REQUIRE(wakes.woken.contains(key) == response.has_value());
      if (response && response->done()) ++handoffs;
    }
    REQUIRE(real.locks->claims.size() == model.line.size());
    for (auto const& each : model.line)
      REQUIRE(real.locks->is_current({each.call.name, each.token}) == (each.holds && !each.ends));
  }
};

void compare_with_model(int steps) {
  model_run run{synod::splitmix64{1}};
  for (int i = 0; i < steps; ++i) run.step();
  CHECK(run.handoffs > steps / 50);
}

TEST_CASE("locks: match a model, and wake exactly the waiters whose response changed",
          "[lock_tokens_restart][repeated_acquire_queues_again][lock_queue_is_bypassed]"
          "[dead_waiter_gets_lock][lock_wait_is_unlimited][lock_delay_is_ignored]"
          "[anyone_may_unlock][new_holder_sleeps_on]") {
  compare_with_model(2000);
}

TEST_CASE("locks: a handoff among 10,000 waiters wakes one of them") {
  co::lock_machine locks{.max_waiters = 10'001};
  for (std::uint64_t i = 1; i <= 10'001; ++i)
    (void)locks.apply({}, lock_calls::acquire{{i}, 1, "a"}).value();
  CHECK(locks.apply({}, lock_calls::acquire{{1}, 2, "b"}).status() ==
        call_status::too_many_waiters);
  wake_log wakes;
  REQUIRE(locks.apply({}, lock_calls::release{{1}, {"a", 1}}));
  CHECK(wakes.woken.size() == 2);  // and the observers
  CHECK(locks.query(lock_calls::check_token{{"a", 2}}));
  CHECK(locks.query(lock_calls::check_token{{"a", 1}}).status() == call_status::stale_token);
}

TEST_CASE("locks: bad requests change nothing") {
  co::lock_machine locks{.max_name_bytes = 2, .max_value_bytes = 2};
  auto const status = [&](lock_calls::acquire const& call) {
    return locks.apply({}, call).status();
  };
  REQUIRE(status({{1}, 1, "a"}) == call_status::done);
  CHECK(status({}) == call_status::invalid_argument);
  CHECK(status({.name = "abc"}) == call_status::name_too_long);
  CHECK(status({.name = "b", .value = "abc"}) == call_status::value_too_large);
  CHECK(status({.name = "b", .permits = 0}) == call_status::invalid_argument);
  CHECK(status({.name = "b", .permits = 3, .capacity = 2}) == call_status::invalid_argument);
  CHECK(status({.name = "b", .lock_delay = synod::seconds(61)}) == call_status::invalid_argument);
  CHECK(status({.name = "a", .permits = 1, .capacity = 2}) == call_status::already_exists);
  CHECK(locks.apply({}, lock_calls::proclaim{{1}, {"a", 1}, "abc"}).status() ==
        call_status::value_too_large);
  CHECK(locks.claims.size() == 1);
  CHECK(locks.locks.size() == 1);
}

TEST_CASE("fence: readers share, writers exclude, other locks are rejected",
          "[fence_admits_old_tokens]") {
  co::fence fence;
  CHECK(!fence.admit({}));
  CHECK(fence.admit({"a", 1}));
  CHECK(fence.admit({"a", 1}));
  CHECK(!fence.admit({"b", 9}));
  CHECK(fence.admit_shared({"a", 3}));
  CHECK(fence.admit_shared({"a", 2}));
  CHECK(!fence.admit({"a", 1}));
  CHECK(fence.admit({"a", 4}));
  CHECK(!fence.admit_shared({"a", 3}));
}

TEST_CASE("registry: limits, wake-ups, and the largest list fits a response") {
  co::registry_machine all;
  std::uint64_t request = 0;
  auto const add = [&](co::instance const& one) {
    return all.apply({}, co::registry_calls::add{{1}, ++request, "s", one}).status();
  };
  std::string const text(4097, 'x');
  for (double const weight : {0.0, -1.0, 101.0, std::nan("")})
    CHECK(add({"a", weight}) == call_status::invalid_argument);
  CHECK(add({}) == call_status::invalid_argument);
  CHECK(add({text}) == call_status::name_too_long);
  CHECK(add({"a", 1, text}) == call_status::name_too_long);
  CHECK(add({"a", 1, "", text}) == call_status::value_too_large);

  wake_log wakes;
  REQUIRE(!all.query({"s", 0}).answer());
  all.max_result_bytes = 10'000;
  call_status last = call_status::done;
  while (last == call_status::done) last = add({std::to_string(request)});
  CHECK(last == call_status::result_too_large);
  CHECK(synod::encoded_size(all.query({"s"}).answer()->value()) <= all.max_result_bytes);
  CHECK(wakes.woken.erase(wakes.awaited) == 1);
  all.max_names = all.entries.size();
  CHECK(add({"a"}) == call_status::too_many_names);
  all.lease_ended({}, {1});
  CHECK(wakes.woken.contains(wakes.awaited));
  CHECK(all.services.size() + all.entries.size() + all.by_request.size() == 0);
}

using any_call =
    std::variant<synod::grant_lease, synod::revoke_lease, lock_calls::acquire, lock_calls::withdraw,
                 lock_calls::release, lock_calls::proclaim, lock_calls::get_holder,
                 co::counter_calls::add, co::counter_calls::get, co::counter_calls::erase,
                 co::registry_calls::add, co::registry_calls::remove, co::registry_calls::list>;

any_call random_call(synod::splitmix64& random) {
  lock_calls::acquire const call = random_acquire(random);
  co::fencing_token const token{call.name, 1 + random() % 6};
  if (random() % 4 == 0) return synod::grant_lease{synod::seconds(1 + random() % 5), call.lease};
  switch (random() % 20) {
    case 0: return synod::revoke_lease{call.lease};
    case 1: return lock_calls::withdraw{call.lease, call.request};
    case 2: return lock_calls::release{call.lease, token};
    case 3: return lock_calls::proclaim{call.lease, token, "v"};
    case 4: return lock_calls::get_holder{call.name};
    case 5: return co::counter_calls::add{call.name, static_cast<std::int64_t>(random())};
    case 6: return co::counter_calls::get{call.name};
    case 7: return co::counter_calls::erase{call.name};
    case 8: return co::registry_calls::add{call.lease, call.request, "s", {call.name}};
    case 9: return co::registry_calls::remove{call.lease, call.request};
    case 10: return co::registry_calls::list{"s"};
    default: return lock_calls::acquire{call};
  }
}

char const* violation(test_machine const& state) {
  using phase = co::detail::lock_phase;
  std::map<std::string, std::uint64_t> demand;
  for (auto const& [key, claim] : state.locks->claims) {
    bool const fits =
        (demand[key.first] += claim.permits) <= (key.first == "pool" ? 3 : lock_calls::all_permits);
    if (fits == (claim.phase == phase::waiting))
      return "holders are not the longest prefix that fits";
    if (claim.phase != phase::delayed && !state.leases->contains(claim.lease))
      return "a claim outlived its lease";
  }
  if (demand.size() != state.locks->locks.size()) return "an unused lock remains";
  for (auto const& each : state.services->by_request) {
    if (!state.leases->contains({each.first.first})) return "an instance outlived its lease";
  }
  return "";
}

void simulate_seeds(std::uint64_t seeds) {
  auto const outcome = synod::simulate<test_machine>(seeds, random_call, violation);
  INFO(outcome);
  CHECK(static_cast<bool>(outcome));
}

TEST_CASE("locks: all three machines pass the simulator") { simulate_seeds(3); }
TEST_CASE("locks: long model and simulator runs", "[.search]") {
  compare_with_model(50'000);
  simulate_seeds(100);
}

}  // namespace
}  // namespace locks_test
