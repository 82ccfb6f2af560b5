// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/proxy.hpp"

#include <stdexcept>
#include <string>
#include <utility>

namespace synod_proxy {

namespace {

constexpr std::chrono::milliseconds between_ticks{100};

synod::retry_policy retries(std::uint32_t attempts, std::uint32_t attempt_timeout_ms) {
  return synod::retry_policy::make(
             {.max_attempts = attempts,
              .attempt_timeout = synod::milliseconds(attempt_timeout_ms),
              // Another backend is asked: there is no need to wait long.
              .backoff = {.base = synod::milliseconds(1), .cap = synod::milliseconds(100)}})
      .value();
}
synod::hedging_policy copies(std::uint32_t attempts, std::uint32_t after_ms) {
  return synod::hedging_policy::make(
             {.max_attempts = attempts, .delay = synod::milliseconds(after_ms)})
      .value();
}

}  // namespace

shared_policies::shared_policies(proxy_options const& o)
    : retry(retries(o.attempts, o.attempt_timeout_ms)),
      patient_retry(retries(o.attempts, 0)),
      hedging(copies(o.hedge_after_ms == 0 ? 1 : 2, o.hedge_after_ms)),
      no_copies(copies(1, 0)),
      budget{synod::retry_budget::make({.retry_ratio = o.retry_percent / 100.0}).value()},
      room(o.max_requests) {}

std::vector<tcp_acceptor> listen_on(asio::io_context& loop, peer_address const& where) {
  auto [wrong, endpoints] = os::look_up_now(where.host, where.port);
  std::vector<tcp_acceptor> listeners;
  if (!wrong) wrong = os::open_listeners(loop, endpoints, listeners);
  if (wrong)
    throw std::runtime_error{"cannot listen on " + to_text(where) + ": " + wrong.message()};
  return listeners;
}

proxy::proxy(asio::io_context& loop, proxy_options const& chosen, shared_policies& shared)
    : options(chosen),
      policies(shared),
      behind(loop, options),
      listeners_(listen_on(loop, options.listen)),
      names_(behind, listeners_),
      timer_(loop) {
  for (std::size_t listener = 0; listener < listeners_.size(); ++listener) await_client(listener);
  tick();
}

std::uint16_t proxy::port() const { return listeners_.front().local_endpoint().port(); }

void proxy::await_client(std::size_t listener) {
  listeners_[listener].async_wait(tcp_acceptor::wait_read, [this, listener](error_code) {
    if (!is_stopping_) accept(listener);
  });
}

// Without a descriptor, the client stays in the listen queue. Retrying immediately would spin.
void proxy::accept(std::size_t listener) {
  bool const is_admitted = clients < options.max_clients;
  if (is_admitted && (clients >= client_capacity(options) || !behind.make_room())) {
    return paused_.push_back(listener);
  }
  tcp_socket socket{behind.loop.get_executor()};
  error_code const wrong = os::accept_socket(listeners_[listener], socket);
  if (wrong == asio::error::would_block) return await_client(listener);
  if (wrong) {
    behind.close_one_idle();
    return paused_.push_back(listener);
  }
  if (is_admitted) {
    prepare(socket);
    (options.tcp ? serve_tcp : serve_http)(*this, std::move(socket));
  } else {
    ++told.refused;
  }
  await_client(listener);
}

void proxy::tick() {
  timer_.expires_after(between_ticks);
  timer_.async_wait([this](error_code) {
    for (auto at = clients_.begin(); at != clients_.end();) (at++)->tick(now());
    if (is_stopping_ && clients_.empty()) return;
    behind.probe();
    names_.tick();
    for (std::size_t const listener : std::exchange(paused_, {})) await_client(listener);
    tick();
  });
}

void proxy::stop() {
  is_stopping_ = true;
  error_code ignored;
  for (tcp_acceptor& listener : listeners_) listener.close(ignored);
  names_.stop();
  behind.close_idle();
}

}  // namespace synod_proxy
