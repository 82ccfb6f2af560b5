// The snippets of docs/resilience.md that need Boost.Asio.
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <utility>

#include "synod/adapters/asio/async_call.hpp"
#include "synod/resilience.hpp"

namespace asio = boost::asio;
using synod::adapters::async_call;
using synod::adapters::call_attempt;

// What a program has already: a client with an asynchronous call. Its first one hangs.
struct user_client {
  using handler = std::function<void(boost::system::error_code, std::string)>;

  std::shared_ptr<asio::steady_timer> async_get(int user, handler done) {
    auto const timer = std::make_shared<asio::steady_timer>(
        loop, ++calls == 1 ? std::chrono::seconds(5) : std::chrono::seconds(0));
    timer->async_wait([timer, user, done](boost::system::error_code wrong) {
      done(wrong, "user " + std::to_string(user));
    });
    return timer;
  }

  asio::io_context& loop;
  int calls = 0;
};

// begin call
synod::circuit_breaker breaker;  // one per service, declared before the loop
synod::retry_budget budget;
synod::hedging_policy const copies;  // a second copy after 100 ms
synod::splitmix64 random_numbers{std::random_device{}()};

void get_user(user_client& client, int user, user_client::handler answered) {
  auto const get = [&client, user](call_attempt, auto done) {
    auto const request = client.async_get(user, done);  // the existing call
    return [request] { request->cancel(); };            // how to stop it
  };
  async_call<std::string>(client.loop, synod::resilient(random_numbers(), copies, breaker, budget),
                          {.timeout = synod::seconds(1)}, get, std::move(answered));
}
// end call

int main() {
  asio::io_context loop;
  user_client client{loop};
  std::string found;
  get_user(client, 42, [&](boost::system::error_code wrong, std::string user) {
    found = wrong ? wrong.message() : std::move(user);
  });
  loop.run();
  std::cout << found << " after " << client.calls << " requests\n";
  return found == "user 42" && client.calls == 2 ? 0 : 1;
}
