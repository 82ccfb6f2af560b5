// SPDX-License-Identifier: BSL-1.0
// synodctl lock NAME -- COMMAND: runs a command while holding a lock.
#include <array>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include "apps/synodctl/session.hpp"
#include "apps/synodctl/supervisor.hpp"

namespace synodctl {

namespace {

constexpr int exit_not_acquired = 75;
constexpr int exit_lost = 76;
constexpr std::array forwarded_signals{SIGTERM, SIGINT, SIGHUP, SIGQUIT};
constexpr std::chrono::milliseconds tick{10};

struct run_arguments {
  std::string name;
  synod::duration ttl = synod::seconds(10);
  synod::duration wait{UINT64_MAX};
};

std::sig_atomic_t volatile received_signal = 0;
std::sig_atomic_t volatile signal_to_forward = 0;

void catch_signals() {
  struct sigaction note{};
  note.sa_flags = SA_SIGINFO;
  note.sa_sigaction = [](int number, siginfo_t* about, void*) {
    received_signal = number;
    // The terminal sends these two to the whole process group.
    if (about->si_code == SI_USER || (number != SIGINT && number != SIGQUIT))
      signal_to_forward = number;
  };
  for (int const each : forwarded_signals) {
    struct sigaction before{};
    ::sigaction(each, nullptr, &before);
    if (before.sa_handler != SIG_IGN) ::sigaction(each, &note, nullptr);  // as under nohup
  }
}

co::lock_guard acquire(session& in, run_arguments const& given) {
  co::mutex const wanted{in.cluster(), given.name, {.ttl = given.ttl}};
  synod::call_options options{.cancel = synod::cancellation{}};
  bool const waits = given.wait != synod::duration{};
  if (waits && given.wait.ns != UINT64_MAX) options.timeout = given.wait;
  auto const promise = std::make_shared<std::promise<synod::reply<co::lock_guard>>>();
  auto outcome = promise->get_future();
  auto const then = [promise](synod::reply<co::lock_guard> got) {
    promise->set_value(std::move(got));
  };
  waits ? wanted.lock(options, then) : wanted.try_lock(options, then);
  while (outcome.wait_for(tick) != std::future_status::ready) {
    if (received_signal != 0) options.cancel->cancel();
  }
  auto got = outcome.get();
  if (received_signal != 0) throw failure{"interrupted", 128 + received_signal};
  if (!got) fail(named("lock", given.name), got.status(), exit_not_acquired);
  return *std::move(got);
}

int run_locked(session& in, run_arguments const& given) {
  using std::chrono::steady_clock;
  if (in.locked_command.empty()) throw failure{"lock: expected NAME -- COMMAND...", 2};
  supervisor running{in.locked_command, given.name};
  catch_signals();
  co::lock_guard const held = acquire(in, given);
  // A holder notices a loss a tenth of the TTL before the cluster can grant the lock again.
  std::chrono::nanoseconds const grace{given.ttl.ns / 20};
  auto const deadline = [&] {
    steady_clock::time_point const now = steady_clock::now();
    synod::duration const left = held.remaining();
    return left.ns != 0 ? now + std::chrono::nanoseconds{left.ns} + grace
                        : steady_clock::time_point{};
  };
  running.start(held.token().value, deadline());
  for (; held.is_held() && !running.exit_code(); std::this_thread::sleep_for(tick)) {
    running.extend(deadline());
    if (int const number = signal_to_forward) {
      signal_to_forward = 0;
      running.signal(number);
    }
  }
  bool const is_lost = !held.is_held();
  running.signal(SIGTERM);
  for (auto const end = steady_clock::now() + grace;
       !running.exit_code() && steady_clock::now() < end;)
    std::this_thread::sleep_for(tick);
  running.stop();
  if (is_lost)
    throw failure{named("lock", given.name) + " was lost, so the command was stopped", exit_lost};
  return running.exit_code().value_or(exit_lost);
}

}  // namespace

bool was_interrupted() { return received_signal == SIGINT; }

void add_run_command(CLI::App& line, session& in) {
  auto const given = std::make_shared<run_arguments>();
  CLI::App* const lock =
      line.add_subcommand("lock", "run a command while holding a lock: lock NAME -- COMMAND...");
  lock->add_option("NAME,--name", given->name)->required();
  add_duration(*lock, "--ttl", given->ttl, "how long the lock outlives this process (default 10s)");
  add_duration(*lock, "--wait", given->wait,
               "give up after this time; 0: do not wait (default: no limit)");
  lock->footer(
      "The command gets SYNOD_LOCK_NAME and SYNOD_LOCK_TOKEN.\n"
      "Exit: that of the command; 75 not acquired, 76 lost, 127 the command did not start.");
  in.on(lock, [&in, given] { in.exit_code = run_locked(in, *given); });
}

}  // namespace synodctl
