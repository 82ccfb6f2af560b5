// SPDX-License-Identifier: BSL-1.0
// Asynchronous calls through policies: who is told what, once, and what is stopped.
// clang-format off
#include <utility>  // before the coroutines of Boost 1.74, which forget it
// clang-format on
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "synod/adapters/asio/async_call.hpp"
#include "synod/base/chrono.hpp"
#include "synod/resilience.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/would_admit.hpp"

namespace {

using namespace synod;
using namespace synod::adapters;
using synod::test::would_admit;
namespace asio = boost::asio;
using boost::system::error_code;

error_code const broken = asio::error::connection_reset;

retry_policy at_once(std::uint32_t attempts, duration timeout = {}) {
  return retry_policy::make({.max_attempts = attempts,
                             .attempt_timeout = timeout,
                             .backoff = {.base = microseconds(1), .cap = microseconds(1)}})
      .value();
}
hedging_policy copies(std::uint32_t n, duration delay) {
  return hedging_policy::make({.max_attempts = n, .delay = delay}).value();
}

/// What a caller was told.
struct ear {
  int times = 0;
  error_code wrong;
  std::string answer;

  auto handler() {
    return [this](error_code e, std::string a) {
      ++times;
      wrong = e;
      answer = std::move(a);
    };
  }
};

/// An operation whose attempts are answered by the test.
struct server {
  using handler = std::function<void(error_code, std::string)>;
  std::vector<handler> begun;
  std::vector<std::uint32_t> stopped;

  auto operation() {
    return [this](call_attempt attempt, auto done) {
      begun.push_back(done);
      return [this, number = attempt.number] { stopped.push_back(number); };
    };
  }
};

/// Runs the loop until it is so; false after `hang_guard()`.
template <class F>
bool until(asio::io_context& loop, F done) {
  auto const end = std::chrono::steady_clock::now() + synod::test::hang_guard();
  while (!done()) {
    if (std::chrono::steady_clock::now() > end) return false;
    loop.restart();
    loop.run_for(std::chrono::milliseconds(1));
  }
  return true;
}
void turn(asio::io_context& loop) {
  loop.restart();
  loop.poll();
}

}  // namespace

TEST_CASE("an answer comes to a callback or a future, and an error as its exception") {
  asio::io_context loop;
  auto const echo = [&](call_attempt, auto done) { done({}, "here"); };
  auto const fail = [&](call_attempt, auto done) { done(broken); };
  ear heard;
  async_call<std::string>(loop, resilient(1), {}, echo, heard.handler());
  auto answer = async_call<std::string>(loop, resilient(1), {}, echo, asio::use_future);
  auto error = async_call<std::string>(loop, resilient(1), {}, fail, asio::use_future);
  loop.run_for(synod::test::hang_guard());
  CHECK(heard.times == 1);
  CHECK(heard.answer == "here");
  CHECK(answer.get() == "here");
  CHECK_THROWS_AS(error.get(), boost::system::system_error);
}

#if defined(BOOST_ASIO_HAS_CO_AWAIT)  // Boost 1.74 has it with g++ only
TEST_CASE("a call can be awaited, and its error is an exception") {
  asio::io_context loop;
  auto const echo = [&](call_attempt, auto done) { done({}, "here"); };
  auto const fail = [&](call_attempt, auto done) { done(broken); };
  std::string awaited;
  error_code caught;
  auto const coroutine = [&]() -> asio::awaitable<void> {
    awaited = co_await async_call<std::string>(loop, resilient(1), {}, echo, asio::use_awaitable);
    try {
      co_await async_call<std::string>(loop, resilient(1), {}, fail, asio::use_awaitable);
    } catch (boost::system::system_error const& wrong) {
      caught = wrong.code();
    }
  };
  asio::co_spawn(loop, coroutine, asio::detached);
  loop.run_for(synod::test::hang_guard());
  CHECK(awaited == "here");
  CHECK(caught == broken);
}
#endif

TEST_CASE("a failure is retried as the policies allow, and every attempt is reported") {
  asio::io_context loop;
  server there;
  ear heard;
  auto const retry = at_once(2);
  std::vector<attempt_report> reports;
  async_call_options options;
  options.on_attempt = [&](attempt_report const& one) {
    CHECK(heard.times == 0);
    reports.push_back(one);
  };
  async_call<std::string>(loop, resilient(1, retry), options, there.operation(), heard.handler());
  turn(loop);
  there.begun.at(0)(broken, "");
  REQUIRE(until(loop, [&] { return there.begun.size() == 2; }));
  there.begun.at(1)({}, "second");
  REQUIRE(until(loop, [&] { return heard.times == 1; }));
  CHECK(heard.answer == "second");
  REQUIRE(reports.size() == 2);
  CHECK(reports[0].number == 1);
  CHECK(reports[0].outcome == call_outcome::failure);
  CHECK(reports[0].error == broken);
  CHECK(reports[1].number == 2);
  CHECK(reports[1].outcome == call_outcome::success);
  CHECK(there.stopped.empty());
}

TEST_CASE("the first answer stops the other copies, whose late answers change nothing",
          "[losers_are_not_stopped]") {
  asio::io_context loop;
  server there;
  ear heard;
  bulkhead room{3};
  auto const three = copies(3, {});
  std::vector<attempt_report> reports;
  async_call<std::string>(
      loop, resilient(1, three, room),
      {.on_attempt = [&](attempt_report const& one) { reports.push_back(one); }}, there.operation(),
      heard.handler());
  turn(loop);
  REQUIRE(there.begun.size() == 3);
  there.begun[1]({}, "fast");
  turn(loop);
  CHECK(there.stopped == std::vector<std::uint32_t>{1, 3});
  there.begun[0](asio::error::operation_aborted, "");
  there.begun[2]({}, "slow");
  there.begun[1]({}, "once more");
  turn(loop);
  CHECK(heard.times == 1);
  CHECK(heard.answer == "fast");
  REQUIRE(reports.size() == 3);
  CHECK(reports[0].outcome == call_outcome::success);
  CHECK(reports[1].outcome == call_outcome::cancelled);
  CHECK(reports[1].error == asio::error::operation_aborted);
  CHECK(would_admit(room));
}

TEST_CASE("an operation may be over before it has returned", "[events_interrupt]") {
  asio::io_context loop;
  auto const two = copies(2, {});
  int stopped = 0;
  ear heard;
  async_call<std::string>(
      loop, resilient(1, two), {},
      [&](call_attempt attempt, auto done) {
        if (attempt.number == 1) done({}, "at once");
        return [&, number = attempt.number] { stopped += static_cast<int>(number); };
      },
      heard.handler());
  turn(loop);
  CHECK(heard.times == 1);
  CHECK(heard.answer == "at once");
  CHECK(stopped == 2);  // only the other one
}

TEST_CASE("nobody is called back before the call has returned", "[call_answers_at_once]") {
  asio::io_context loop;
  circuit_breaker open = circuit_breaker::make({.consecutive_failures = 1}).value();
  instant const now = from_chrono(std::chrono::steady_clock::now());
  open.admit(now).finish(call_outcome::failure, now);
  ear heard;
  int sent = 0;
  asio::post(loop, [&] {
    async_call<std::string>(
        loop, resilient(1, open), {}, [&](call_attempt, auto) { ++sent; }, heard.handler());
    CHECK(heard.times == 0);
  });
  turn(loop);
  CHECK(heard.times == 1);
  CHECK(heard.wrong == call_error::refused);
  CHECK(sent == 0);
}

TEST_CASE("attempts and calls end in time, and what they began is stopped") {
  asio::io_context loop;
  server there;
  ear heard;
  auto const retry = at_once(2, milliseconds(5));
  std::vector<attempt_report> reports;
  async_call<std::string>(
      loop, resilient(1, retry),
      {.on_attempt = [&](attempt_report const& one) { reports.push_back(one); }}, there.operation(),
      heard.handler());
  REQUIRE(until(loop, [&] { return heard.times == 1; }));
  CHECK(heard.wrong == asio::error::timed_out);
  CHECK(there.stopped == std::vector<std::uint32_t>{1, 2});
  REQUIRE(reports.size() == 2);
  CHECK(reports[0].outcome == call_outcome::failure);
  CHECK(reports[0].error == asio::error::timed_out);
  CHECK(reports[0].took >= milliseconds(5));

  ear other;
  error_code why;
  auto const silent = [&](call_attempt, auto) { return [&](error_code told) { why = told; }; };
  async_call<std::string>(loop, resilient(1), {.timeout = milliseconds(5)}, silent,
                          other.handler());
  REQUIRE(until(loop, [&] { return other.times == 1; }));
  CHECK(other.wrong == asio::error::timed_out);
  CHECK(why == asio::error::timed_out);
}

TEST_CASE("a group cancels its calls, and so does its end", "[calls_outlive_their_group]") {
  asio::io_context loop;
  server there;
  ear heard[3];
  auto group = std::make_unique<call_group>();
  auto const begin = [&](ear& whose) {
    async_call<std::string>(loop, resilient(1), {.group = group.get()}, there.operation(),
                            whose.handler());
    turn(loop);
  };
  begin(heard[0]);
  group->cancel();
  CHECK(heard[0].times == 0);
  CHECK(there.stopped.size() == 1);
  turn(loop);
  CHECK(heard[0].times == 1);
  CHECK(heard[0].wrong == asio::error::operation_aborted);

  begin(heard[1]);
  there.begun.back()({}, "in time");
  turn(loop);
  begin(heard[2]);
  group.reset();
  turn(loop);
  CHECK(heard[1].answer == "in time");
  CHECK(heard[2].times == 1);
  CHECK(heard[2].wrong == asio::error::operation_aborted);
  CHECK(there.stopped.size() == 2);
}

TEST_CASE("a group cancels a call that its loop has not begun yet", "[calls_outlive_their_group]") {
  asio::io_context loop;
  server there;
  ear heard;
  auto group = std::make_unique<call_group>();
  async_call<std::string>(loop, resilient(1),
                          {.timeout = std::chrono::seconds(1), .group = group.get()},
                          there.operation(), heard.handler());
  SECTION("when it is told to") { group->cancel(); }
  SECTION("when it ends") { group.reset(); }
  turn(loop);
  CHECK(there.begun.empty());
  CHECK(heard.times == 1);
  CHECK(heard.wrong == asio::error::operation_aborted);
}

TEST_CASE("a call may be cancelled by the operation that it begins") {
  asio::io_context loop;
  call_group group;
  ear heard;
  int stopped = 0;
  async_call<std::string>(
      loop, resilient(1), {.group = &group},
      [&](call_attempt, auto) {
        group.cancel();
        return [&] { ++stopped; };
      },
      heard.handler());
  turn(loop);
  CHECK(heard.wrong == asio::error::operation_aborted);
  CHECK(heard.times == 1);
  CHECK(stopped == 1);
}

TEST_CASE("a loop may end with calls under way: nobody is told, and the permits are back") {
  bulkhead room{1};
  auto const alive = std::make_shared<int>();
  {
    asio::io_context loop;
    async_call<std::string>(
        loop, resilient(1, room), {},
        [&](call_attempt, auto done) {
          auto const timer = std::make_shared<asio::steady_timer>(loop, std::chrono::hours(1));
          timer->async_wait([timer, done](error_code e) { done(e); });
        },
        [alive](error_code, std::string const&) { FAIL("called by a loop that has ended"); });
    turn(loop);
    CHECK(!would_admit(room));
    CHECK(alive.use_count() == 2);
  }
  CHECK(alive.use_count() == 1);
  CHECK(would_admit(room));
}

TEST_CASE("attempts may be answered by other threads, for which the loop waits") {
  asio::io_context loop;
  std::thread worker;
  auto answer = async_call<std::string>(
      asio::make_strand(loop), resilient(1), {},
      [&](call_attempt, auto done) {
        worker = std::thread([done] {
          std::this_thread::sleep_for(std::chrono::milliseconds(5));
          done({}, "from afar");
        });
      },
      asio::use_future);
  loop.run();
  worker.join();
  CHECK(answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready);
  CHECK(answer.get() == "from afar");
}

TEST_CASE("what an operation throws leaves the loop, and the call is cancelled") {
  asio::io_context loop;
  ear heard;
  async_call<std::string>(
      loop, resilient(1), {}, [](call_attempt, auto) { throw std::runtime_error("no memory"); },
      heard.handler());
  CHECK_THROWS_AS(loop.run(), std::runtime_error);
  turn(loop);
  CHECK(heard.times == 1);
  CHECK(heard.wrong == asio::error::operation_aborted);
}

TEST_CASE("an answer may be a failure, and says when to come again and whether") {
  asio::io_context loop;
  ear heard;
  auto const retry = at_once(3);
  int attempts = 0;
  async_call<std::string>(
      loop, resilient(1, retry), {},
      [&](call_attempt attempt, auto done) {
        ++attempts;
        if (attempt.number == 1) return done.push_back(milliseconds(1), {}, "503");
        done.fail(call_failure::fatal, {}, "500");
      },
      heard.handler());
  REQUIRE(until(loop, [&] { return heard.times == 1; }));
  CHECK(attempts == 2);
  CHECK(!heard.wrong);
  CHECK(heard.answer == "500");
}

TEST_CASE("results and handlers need not be copied, nor be there") {
  asio::io_context loop;
  std::unique_ptr<int> got;
  async_call<std::unique_ptr<int>>(
      loop, resilient(1), {}, [](call_attempt, auto done) { done({}, std::make_unique<int>(7)); },
      [&, only = std::make_unique<int>()](error_code, std::unique_ptr<int> one) {
        got = std::move(one);
      });
  bool done_without = false;
  async_call(
      loop, resilient(1), {}, [](call_attempt, auto done) { done({}); },
      [&](error_code wrong) { done_without = !wrong; });
  loop.run();
  REQUIRE(got);
  CHECK(*got == 7);
  CHECK(done_without);
}

#if SYNOD_ASIO_CANCELS
namespace {

struct handler_with_slot {
  using cancellation_slot_type = asio::cancellation_slot;
  cancellation_slot_type get_cancellation_slot() const noexcept { return slot; }
  void operator()(error_code wrong) const { *heard = wrong; }

  cancellation_slot_type slot;
  error_code* heard;
};

}  // namespace

TEST_CASE("where Asio has cancellation slots, they stop losers and the whole call") {
  asio::io_context loop;
  auto const two = copies(2, {});
  std::vector<error_code> ends;
  asio::steady_timer slow(loop, std::chrono::hours(1));
  asio::steady_timer fast(loop, std::chrono::milliseconds(1));
  auto const wait = [&](call_attempt attempt, auto done) {
    (attempt.number == 1 ? slow : fast).async_wait(std::move(done));
  };
  error_code heard = broken;
  async_call(loop, resilient(1, two), {}, wait, [&](error_code wrong) { heard = wrong; });
  loop.run_for(synod::test::hang_guard());
  CHECK(loop.stopped());  // nobody waits for an hour
  CHECK(!heard);

  asio::cancellation_signal stop;
  slow.expires_after(std::chrono::hours(1));
  async_call(loop, resilient(1), {.timeout = hours(1)}, wait,
             handler_with_slot{stop.slot(), &heard});
  turn(loop);
  stop.emit(asio::cancellation_type::terminal);
  loop.restart();
  loop.run_for(synod::test::hang_guard());
  CHECK(loop.stopped());
  CHECK(heard == asio::error::operation_aborted);
}
#endif
