// SPDX-License-Identifier: BSL-1.0
// synodctl lock NAME -- COMMAND: runs a command while holding a lock.
#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include "apps/synodctl/session.hpp"
#include "apps/synodctl/signal_relay.hpp"
#include "apps/synodctl/supervisor.hpp"

namespace synodctl {

namespace {

using std::chrono::nanoseconds;
using std::chrono::steady_clock;

constexpr int exit_not_acquired = 75;
constexpr int exit_lost = 76;
constexpr std::chrono::milliseconds tick{10};
constexpr synod::duration not_given{UINT64_MAX};

struct run_arguments {
  std::string name;
  synod::duration ttl = synod::seconds(10);
  synod::duration wait = not_given;
  synod::duration grace = not_given;
  synod::duration min_hold{};
  std::optional<int> conflict_exit_code;
};

bool asks_to_stop(int number) {
  return number == SIGTERM || number == SIGINT || number == SIGHUP || number == SIGQUIT;
}

/// A holder notices a loss a tenth of the TTL before the cluster can grant the lock again. The
/// command may run for half of that.
nanoseconds margin(run_arguments const& given) { return nanoseconds{given.ttl.ns / 20}; }

job job_of(session const& in, run_arguments const& given) {
  if (in.locked_command.empty()) throw failure{"lock: expected NAME -- COMMAND...", 2};
  if (given.grace == not_given) return {in.locked_command, given.name, margin(given), {}};
  // A lease is renewed after a third of its TTL, so a longer period would begin between renewals.
  if (given.grace.ns > given.ttl.ns / 2)
    throw failure{"--grace: at most half of --ttl, so that it ends before the lock does", 2};
  nanoseconds const grace{given.grace.ns};
  return {in.locked_command, given.name, grace, grace};
}

synod::reply<co::lock_guard> request(co::mutex const& wanted, bool waits, synod::duration limit) {
  synod::call_options options{.cancel = synod::cancellation{}};
  if (limit != not_given) options.timeout = limit;
  auto const promise = std::make_shared<std::promise<synod::reply<co::lock_guard>>>();
  auto outcome = promise->get_future();
  auto const then = [promise](synod::reply<co::lock_guard> got) {
    promise->set_value(std::move(got));
  };
  waits ? wanted.lock(options, then) : wanted.try_lock(options, then);
  while (outcome.wait_for(tick) != std::future_status::ready) {
    if (last_signal() != 0) options.cancel->cancel();
  }
  auto got = outcome.get();
  if (last_signal() != 0) throw failure{"interrupted", 128 + last_signal()};
  return got;
}

/// Empty if the lock is held elsewhere, and that is to count as success.
std::optional<co::lock_guard> acquire(session& in, run_arguments const& given) {
  {
    blocked_signals const in_other_threads;
    in.cluster();
  }
  co::mutex const wanted{in.cluster(), given.name, {.ttl = given.ttl}};
  bool const waits = given.wait != synod::duration{};
  auto got = request(wanted, waits, waits ? given.wait : not_given);
  // A wait also times out if the cluster does not answer.
  if (waits && given.conflict_exit_code && got.status() == synod::call_status::timed_out)
    got = request(wanted, false, std::min(in.timeout(), synod::seconds(2)));
  if (got) return *std::move(got);
  if (got.status() == synod::call_status::busy || got.status() == synod::call_status::timed_out)
    in.note_lock_wait();
  int const code = got.status() == synod::call_status::busy
                       ? given.conflict_exit_code.value_or(exit_not_acquired)
                       : exit_not_acquired;
  if (code != 0) fail(named("lock", given.name), got.status(), code);
  return {};
}

struct ending {
  int exit_code = 0;
  bool was_told_to_stop = false;
};

/// Returns once the command and its descendants have ended. Throws `failure` if the lock is lost.
ending run_job(supervisor& running, signal_relay& signals, co::lock_guard const& held,
               run_arguments const& given) {
  auto const deadline = [&] {
    nanoseconds const now = uptime();
    synod::duration const left = held.remaining();
    return left.ns != 0 ? now + nanoseconds{left.ns} + margin(given) : nanoseconds{};
  };
  running.start(held.token().value, deadline());
  supervisor::progress state;
  std::optional<steady_clock::time_point> command_end;
  std::set<int> passed_on;
  int late_signal = 0;  // a request to stop that came after the command's end
  bool is_lost = false;
  bool is_aborted = false;
  while (!state.is_over) {
    std::this_thread::sleep_for(tick);
    running.extend(deadline());
    state = running.check();
    if (!is_lost && !held.is_held()) {
      is_lost = true;
      running.expire();
    }
    if (state.exit_code >= 0 && !command_end) command_end = steady_clock::now();
    for (signal_relay::caught const& each : signals.take()) {
      if (!command_end || (each.reached_group && each.at < *command_end + 2 * tick)) {
        passed_on.insert(each.number);
        running.signal(each.number, each.reached_group);
      } else if (asks_to_stop(each.number)) {
        late_signal = each.number;
      }
    }
    if (!is_aborted && (late_signal != 0 || passed_on.contains(state.exit_code - 128))) {
      is_aborted = true;
      running.stop_remainder();
    }
  }
  if (is_lost || state.is_expired) {
    throw failure{named("lock", given.name) +
                      (state.has_survivors ? " was lost, and the command could not be stopped"
                                           : " was lost, so the command was stopped"),
                  exit_lost};
  }
  // SIGHUP may have asked only for a reload.
  passed_on.erase(SIGHUP);
  return {late_signal != 0 && state.exit_code == 0 ? 128 + late_signal : state.exit_code,
          is_aborted || std::ranges::any_of(passed_on, asks_to_stop)};
}

void hold_until(nanoseconds end, signal_relay& signals, co::lock_guard const& held) {
  for (; uptime() < end; std::this_thread::sleep_for(tick)) {
    if (std::ranges::any_of(signals.take(), asks_to_stop, &signal_relay::caught::number)) return;
    if (!held.is_held()) {
      return session::note(named("lock", held.token().name) +
                           " was lost after the command had ended, before the end of --min-hold");
    }
  }
}

int run_locked(session& in, run_arguments const& given) {
  std::optional<co::lock_guard> held;  // outlives the job
  supervisor running{job_of(in, given)};
  signal_relay signals{running.sentinel_socket()};
  held = acquire(in, given);
  if (!held) return 0;
  nanoseconds const earliest_release = uptime() + nanoseconds{given.min_hold.ns};
  ending const end = run_job(running, signals, *held, given);
  if (!end.was_told_to_stop) hold_until(earliest_release, signals, *held);
  return end.exit_code;
}

}  // namespace

bool was_interrupted() { return last_signal() == SIGINT; }

void add_run_command(CLI::App& line, session& in) {
  auto const given = std::make_shared<run_arguments>();
  CLI::App* const lock =
      line.add_subcommand("lock", "run a command while holding a lock: lock NAME -- COMMAND...");
  lock->add_option("NAME,--name", given->name)->required();
  add_duration(*lock, "--ttl", given->ttl, "how long the lock outlives this process (default 10s)");
  add_duration(*lock, "--wait", given->wait,
               "give up after this time; 0: do not wait (default: no limit)");
  lock->add_option_function<int>(
          "--conflict-exit-code", [given](int code) { given->conflict_exit_code = code; },
          "exit with this code instead of 75 if the lock is held elsewhere")
      ->check(CLI::Range(0, 255));
  add_duration(*lock, "--min-hold", given->min_hold,
               "keep the lock for at least this time, even if the command ends sooner");
  add_duration(*lock, "--grace", given->grace,
               "between SIGTERM and SIGKILL; at most half of --ttl (default: a twentieth)");
  lock->footer(
      "The command gets SYNOD_LOCK_NAME and SYNOD_LOCK_TOKEN.\n"
      "Exit: that of the command; 75 not acquired, 76 lost, 127 the command did not start.");
  in.on(lock, [&in, given] { in.exit_code = run_locked(in, *given); });
}

}  // namespace synodctl
