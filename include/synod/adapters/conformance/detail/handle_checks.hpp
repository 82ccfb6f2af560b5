// SPDX-License-Identifier: BSL-1.0
// What backends with counters, elections or a registry must do.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/conformance/detail/harness.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::conformance {

inline void counter_counts(harness const& at) {
  co::counter const seats{at.mine, at.name("seats")};
  expect(expect_done(seats.get(at.patient), "get").version == 0, "a new counter has version 0");
  expect(seats.compare_and_add(7, 1), call_status::conflict, "a wrong version");
  auto const first = expect_done(seats.compare_and_add(0, INT64_MAX), "compare_and_add");
  expect(seats.add(1), call_status::overflow, "an addition beyond INT64_MAX");
  expect(seats.get()->version == first.version, "a rejected addition keeps the version");
  auto const second =
      expect_done(seats.compare_and_add(first.version, INT64_MIN), "compare_and_add");
  expect(second.previous == INT64_MAX, "an addition yields the previous value");
  expect(co::counter{at.other, at.name("seats")}.get()->value == -1,
         "another client reads the value");
  expect(seats.compare_and_add(first.version, 1), call_status::conflict, "an old version");
  expect(seats.erase(), call_status::done, "erase");
  expect(seats.get()->value == 0 && seats.get()->version == 0, "an erased counter is new");
  expect(seats.add()->version > second.version, "versions are not reused after erase");
  expect(co::counter{at.mine, ""}.add(), call_status::invalid_argument, "an empty name");
}

/// The other client adds the same amount during the fault, so the value does not show who wrote it.
inline void addition_survives_faults(harness const& at) {
  tcp_relay& relay = at.relay();
  with_each_fault(
      relay, at.name("counter"),
      [&](std::string const& name) {
        int const before = relay.faults();
        pending<co::counter_change> mine;
        co::counter{at.mine, name}.add(1, at.patient, mine.callback());
        at.eventually([&] { return relay.faults() != before || !mine.is_waiting({}); });
        (void)mine.is_waiting(std::chrono::milliseconds(10));
        std::int64_t const theirs = expect_done(co::counter{at.other, name}.add(), "add").value;
        expect(expect_done(mine.get(at.limit), "add").value + theirs == 3,
               "two additions yield 1 and 2");
      },
      [&](std::string const& name) {
        expect(co::counter{at.other, name}.get()->value == 2, "an addition executes once");
      });
}

inline void counter_survives_restart(harness const& at) {
  std::atomic<std::int64_t> sum{0}, done{0}, unknown{0};
  at.in_parallel(
      [&](backends::connection const& client) {
        for (int i = 0; i < 20; ++i) {
          auto const added = co::counter{client, at.name("contended")}.add(1, at.patient);
          ++(added.unknown() ? unknown : done);
          if (!added.unknown()) sum += expect_done(added, "add").value;
        }
      },
      [&] { return done >= 12; });
  std::int64_t const total = co::counter{at.other, at.name("contended")}.get(at.patient)->value;
  expect(done <= total && total <= done + unknown, "each acknowledged addition counts once");
  expect(unknown <= 4, "only additions in flight during a restart are unknown");
  expect(unknown != 0 || sum == 80 * 81 / 2, "each addition yields another value");
}

inline void election_hands_over(harness const& at) {
  struct last_report {
    std::mutex mutex;
    std::string text = "no report";
  };
  auto const seen = std::make_shared<last_report>();
  auto const expect_report = [&](std::string const& value) {
    auto const is_reported = [&] {
      std::lock_guard const lock(seen->mutex);
      return seen->text == value;
    };
    expect(at.eventually(is_reported), "an observer sees the value '" + value + "'");
  };
  co::election const mine{at.mine, at.name("primary"), {.ttl = seconds(60)}};
  co::election const other{at.other, at.name("primary"), {.ttl = seconds(60)}};
  auto const observing = other.observe([seen](reply<co::leader_info> const& now) {
    std::lock_guard const lock(seen->mutex);
    seen->text = now ? now->value : "";
  });
  expect_report("");
  expect(other.leader(), call_status::not_found, "leader, without one");
  auto const term = expect_done(mine.campaign("one", at.patient), "campaign");
  expect_report("one");
  pending<co::leadership> successor;
  other.campaign("three", {}, successor.callback());
  expect(successor.is_waiting(), "a second candidate waits");
  at.restart_if_possible();
  std::string const binary("\0\xff %41", 6);
  expect(term.proclaim(binary, at.patient), call_status::done, "proclaim");
  expect(expect_done(other.leader(at.patient), "leader").value == binary,
         "a value may have any bytes");
  expect(term.proclaim("two", at.patient), call_status::done, "proclaim");
  expect(term.proclaim(std::string(4097, 'v')), call_status::value_too_large,
         "a value of 4,097 bytes");
  expect_report("two");
  expect(other.leader()->token == term.token(), "proclaim keeps the token");
  expect(term.resign(), call_status::done, "resign");
  expect_report("three");
  expect(term.proclaim("late"), call_status::stale_token, "proclaim after resign");
  expect(expect_done(successor.get(at.limit), "the second campaign").resign(), call_status::done,
         "resign");
  expect_report("");
}

inline void late_proclaim_changes_nothing(harness const& at) {
  std::string const name = at.name("proclaim");
  auto const term = expect_done(
      co::election{at.mine, name, {.ttl = seconds(60)}}.campaign("", at.patient), "campaign");
  with_each_fault(
      at.relay(), "value",
      [&](std::string const& value) {
        expect(term.proclaim(value, at.patient), call_status::done, "proclaim");
        at.relay().disarm();
        expect(term.proclaim("last", at.patient), call_status::done, "proclaim");
      },
      [&](std::string const&) {
        expect(co::election{at.other, name}.leader()->value == "last", "the last value stays");
      },
      name);
}

inline void skip_if_read_only(harness const& at) {
  auto const added = co::registry{at.mine, at.name("probe")}.add({"a:1"}, at.patient);
  skip_unless(added.status() != call_status::not_supported, "the registry is read-only");
}

inline void registry_lists(harness const& at) {
  skip_if_read_only(at);
  auto const owner = at.long_lease();
  co::registry const mine{at.mine, at.name("cache"), {.lease = owner}};
  co::registry const other{at.other, at.name("cache")};
  auto const view = expect_done(other.follow(at.patient), "follow");
  auto const expect_list = [&](std::vector<co::instance> const& all, std::string const& when) {
    expect(expect_done(other.list(at.patient), "list").instances == all, "the list " + when);
    expect(at.eventually([&] {
      auto const list = view.current();
      return list->instances == all;
    }),
           "the view " + when);
  };
  co::instance const a{"a:1", 2.5, "east", std::string("\0\xff", 2)}, b{"b:1"}, new_b{"b:1", 3};
  auto const unrelated = co::registry{at.mine, at.name("cache/x")}.add({"c:1"});
  auto const first = expect_done(mine.add(b), "add");
  auto const second = expect_done(mine.add(a), "add");
  expect_list({a, b}, "has both instances, sorted by address");
  at.restart_if_possible();
  expect_list({a, b}, "survives a restart");
  auto const third = expect_done(mine.add(new_b, at.patient), "add");
  expect_list({a, new_b}, "has the newest registration of an address");
  expect(third.remove(), call_status::done, "remove");
  expect_list({a, b}, "has the earlier registration again");
  expect(mine.add({"d:1", -1}), call_status::invalid_argument, "a negative weight");
  expect(owner.revoke(), call_status::done, "revoke");
  expect_list({}, "is empty after the lease is revoked");
}

inline void late_request_lists_nothing(harness const& at) {
  skip_if_read_only(at);
  co::registry_options const options{.lease = at.long_lease()};
  at.with_each_late_request<co::registration>(
      [&](std::string const& name, call_options const& limits, completion<co::registration> then) {
        co::registry{at.mine, name, options}.add({"a:1"}, limits, std::move(then));
      },
      [&](std::string const& name) {
        return expect_done(co::registry{at.other, name}.list(), "list").instances.empty();
      });
}

inline void registry_survives_faults(harness const& at) {
  skip_if_read_only(at);
  co::registry_options const options{.lease = at.long_lease()};
  auto const size = [&](std::string const& name) {
    return expect_done(co::registry{at.other, name}.list(), "list").instances.size();
  };
  with_each_fault(
      at.relay(), at.name("service"),
      [&](std::string const& name) {
        auto const listed =
            expect_done(co::registry{at.mine, name, options}.add({"a:1"}, at.patient), "add");
        expect(size(name) == 1, "an instance is listed");
        expect(listed.remove(at.patient), call_status::done, "remove");
      },
      [&](std::string const& name) {
        expect(size(name) == 0, "a removed instance is not listed");
      });
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::conformance
