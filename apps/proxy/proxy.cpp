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

tcp_acceptor listen_on(asio::io_context& loop, peer_address const& where) {
  error_code wrong;
  tcp::resolver resolver{loop};
  auto const found =
      resolver.resolve(where.host, std::to_string(where.port), tcp::resolver::passive, wrong);
  tcp_acceptor acceptor{loop.get_executor()};
  if (!wrong) {
    tcp::endpoint const at = found.begin()->endpoint();
    acceptor.open(at.protocol(), wrong);
    if (!wrong) acceptor.set_option(asio::socket_base::reuse_address{true}, wrong);
    if (!wrong) acceptor.bind(at, wrong);
    if (!wrong) acceptor.listen(asio::socket_base::max_listen_connections, wrong);
  }
  if (wrong)
    throw std::runtime_error{"cannot listen on " + to_text(where) + ": " + wrong.message()};
  return acceptor;
}

proxy::proxy(asio::io_context& loop, proxy_options const& chosen, shared_policies& shared)
    : options(chosen),
      policies(shared),
      behind(loop, options),
      acceptor_(listen_on(loop, options.listen)),
      timer_(loop) {
  tcp::endpoint const own = acceptor_.local_endpoint();
  for (backend const& one : behind.all) {
    bool const is_here = one.at.address() == own.address() ||
                         (own.address().is_unspecified() && one.at.address().is_loopback());
    if (is_here && one.at.port() == own.port())
      throw std::runtime_error{"backend " + one.name + " is the proxy itself"};
  }
  accept();
  tick();
}

std::uint16_t proxy::port() const { return acceptor_.local_endpoint().port(); }

void proxy::accept() {
  is_accepting_ = true;
  acceptor_.async_accept([this](error_code wrong, tcp_socket socket) {
    is_accepting_ = false;
    if (is_stopping_) return;
    if (!wrong && clients < options.max_clients) {
      prepare(socket);
      (options.tcp ? serve_tcp : serve_http)(*this, std::move(socket));
    } else {
      ++told.refused;
    }
    if (!wrong) accept();  // else it has no descriptors: the next tick tries again
  });
}

void proxy::tick() {
  timer_.expires_after(between_ticks);
  timer_.async_wait([this](error_code) {
    for (auto at = clients_.begin(); at != clients_.end();) (at++)->tick(now());
    if (is_stopping_ && clients_.empty()) return;
    behind.probe();
    if (!is_stopping_ && !is_accepting_) accept();
    tick();
  });
}

void proxy::stop() {
  is_stopping_ = true;
  error_code ignored;
  acceptor_.close(ignored);
  behind.close_idle();
}

}  // namespace synod_proxy
