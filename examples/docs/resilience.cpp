// The snippets of docs/resilience.md.
#include <chrono>
#include <cstdint>
#include <iostream>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "synod/base/chrono.hpp"
#include "synod/resilience.hpp"

// begin clock
synod::instant now() { return synod::from_chrono(std::chrono::steady_clock::now()); }
void sleep_until(synod::instant at) { std::this_thread::sleep_until(synod::to_chrono(at)); }
synod::splitmix64 random_numbers{std::random_device{}()};  // one seed for each process
// end clock

// The existing call: it fails every other time.
std::optional<std::string> fetch(std::string const& url, synod::instant = synod::no_deadline) {
  static int calls = 0;
  if (++calls % 2 == 1) return {};
  return "answer of " + url;
}

// begin blocking
#include "synod/resilient_caller.hpp"

synod::breaker_options const thresholds{.consecutive_failures = 5, .open_for = synod::seconds(1)};
synod::resilient_caller users{synod::seconds(2), synod::retry_policy{}, synod::retry_budget{},
                              synod::circuit_breaker::make(thresholds).value()};

std::optional<std::string> fetch_user(std::string const& id) {
  return users.call([&] { return fetch("/users/" + id); });
}
// end blocking

int put(std::string const&, std::chrono::steady_clock::time_point) { return 204; }

void statuses() {
  // begin statuses
  try {
    int const status = users.call([](auto deadline) { return put("/users/42", deadline); },
                                  [](int code) { return code >= 500; });  // defines a failure
    std::cout << "status " << status << '\n';
  } catch (synod::call_refused const& refused) {
    std::cout << refused.what() << '\n';
  }
  auto const state = users.inspect<synod::circuit_breaker>([](auto& one) { return one.state(); });
  std::cout << "the breaker is " << name_of(state) << '\n';
  // end statuses
}

// begin around
synod::retry_policy const retry;  // three attempts, with full jitter between them
synod::retry_budget budget;       // this and the next: one per service
auto breaker = synod::circuit_breaker::make(thresholds).value();

std::optional<std::string> fetch_well(std::string const& url) {
  synod::retried_call call{retry, now() + synod::seconds(2)};  // all attempts together
  budget.deposit(now());
  while (true) {
    auto permit = breaker.admit(now());
    if (!permit) return {};  // open: do not call the service
    auto answer = fetch(url, call.attempt_deadline(now()));
    permit.finish(answer ? synod::call_outcome::success : synod::call_outcome::failure, now());
    if (answer) return answer;
    auto const again = call.failed(now(), random_numbers);
    if (!again || !budget.try_withdraw(now())) return {};
    sleep_until(*again);
  }
}
// end around

void limits() {
  // begin limits
  auto api_calls = synod::token_bucket::make({.tokens = 100, .capacity = 20}).value();
  if (!api_calls.try_take(now())) std::cout << "100 a second, and no more than 20 at once\n";

  auto mails = synod::leaky_bucket::make({.calls = 3, .capacity = 50}).value();
  if (auto const at = mails.enter(now())) sleep_until(*at);  // three per second

  synod::bulkhead reports{5};
  if (auto const permit = reports.admit()) {
    std::cout << "one of at most five reports\n";
  }  // released here, also after an exception
  // end limits
}

void adaptive() {
  // begin adaptive
  synod::gradient2_limit limit;
  if (auto permit = limit.admit(now())) {
    auto const answer = fetch("/search", now() + synod::seconds(1));
    permit.finish(answer ? synod::call_outcome::success : synod::call_outcome::failure, now());
  } else {
    std::cout << "more than the server can do at a time: refused here, at no cost to it\n";
  }
  // end adaptive
}

void hosts() {
  // begin outliers
  synod::outlier_detector const detector;
  std::vector<synod::outlier_host> hosts(10);  // parallel to your list of hosts

  for (int i = 0; i < 5; ++i) detector.failed(hosts, 3, now(), random_numbers);
  if (hosts[3].ejected()) std::cout << "host 3 is ejected for 30 seconds\n";
  detector.sweep(hosts, now(), random_numbers);  // every 10 seconds
  // end outliers
}

void peers() {
  // begin detectors
  synod::deadline_detector simple{synod::seconds(1), synod::seconds(3)};  // interval, pause
  synod::phi_detector adaptive;

  simple.heartbeat(now());
  adaptive.heartbeat(now());
  if (simple.suspects(now()) || adaptive.suspects(now())) std::cout << "the peer is suspected\n";
  // end detectors
}

void hedged() {
  // begin trace
  auto const patient = synod::retry_policy::make({.max_attempts = 3}).value();
  auto const copies = synod::hedging_policy::make({.delay = synod::milliseconds(50)}).value();
  auto call = synod::resilient(random_numbers(), patient, copies, budget, breaker);

  auto const at = [](std::uint64_t ms) { return synod::instant{} + synod::milliseconds(ms); };
  auto const print = [](synod::call_steps const& steps) {
    for (synod::call_step const& step : steps) std::cout << step << '\n';
  };
  print(call.start(at(0), at(1000)));
  print(call.timer(at(50)));
  print(call.answered(2, at(63)));
  // end trace
}

// What a program has already, here as a toy: a client that sends, and a timer.
struct toy_client {
  std::vector<std::uint32_t> sent;
  std::optional<synod::instant> timer;

  void send(std::uint32_t attempt, synod::duration) { sent.push_back(attempt); }
  void cancel(std::uint32_t) {}
};

// begin host
void follow(synod::call_steps const& steps, toy_client& client) {
  using enum synod::call_action;
  for (auto const& [what, attempt, at] : steps) {
    switch (what) {
      case send: client.send(attempt, at - now()); break;  // the time that is left for the server
      case cancel: client.cancel(attempt); break;
      case wait: client.timer = at; break;  // replaces the last one
      case succeed: std::cout << "the response of attempt " << attempt << '\n'; break;
      case fail: std::cout << "the failure of attempt " << attempt << '\n'; break;
      case refuse: std::cout << "not sent\n"; break;
      case expire: std::cout << "timed out; outcome unknown\n"; break;
    }
  }
}
// end host

int main() {
  if (fetch_user("42") != "answer of /users/42") return 1;
  statuses();
  if (fetch_well("/users/42") != "answer of /users/42") return 1;
  limits();
  adaptive();
  hosts();
  peers();
  hedged();

  toy_client client;
  auto call = synod::resilient(random_numbers(), retry, breaker);
  follow(call.start(now(), now() + synod::seconds(1)), client);
  follow(call.answered(client.sent.at(0), now()), client);
  return call.ended() && client.timer ? 0 : 1;
}
