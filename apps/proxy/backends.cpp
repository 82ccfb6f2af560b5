// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/backends.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <random>
#include <span>
#include <utility>

#include "synod/base/chrono.hpp"

namespace synod_proxy {

namespace {

constexpr std::size_t most_idle = 256;     // connections to one backend
constexpr std::size_t most_refusals = 16;  // in one attempt

bool has_endpoint(backend const& one, tcp::endpoint const& at) {
  return std::any_of(one.endpoints.begin(), one.endpoints.end(), [&](tcp::endpoint const& known) {
    return known == at || known.address().is_unspecified();  // 0.0.0.0 connects to loopback
  });
}

}  // namespace

synod::instant now() { return synod::from_chrono(std::chrono::steady_clock::now()); }

backends::backends(asio::io_context& its_loop, proxy_options const& options)
    : loop(its_loop),
      random(std::random_device{}()),
      balancing_(make_balancing(
          options.by, options.backends.size(),
          {.consecutive_failures = options.eject_after,
           .interval = synod::seconds(1),
           .base_ejection_time = synod::milliseconds(options.eject_for_ms),
           .max_ejection_time = synod::milliseconds(10u * options.eject_for_ms),
           .max_ejected_percent = static_cast<double>(options.max_ejected_percent)})),
      connect_timeout_(options.attempt_timeout_ms),
      max_sockets_(options.max_sockets) {
  for (peer_address const& one : options.backends) {
    all.push_back({.name = to_text(one), .address = one, .idle = {}, .latencies = {}});
  }
}

balancing::permit backends::pick(std::vector<std::uint32_t>& tried) {
  auto const avoided = std::span{tried}.last(std::min(tried.size(), all.size() - 1));
  balancing::permit chosen = balancing_.pick(now(), random, avoided);
  if (!has_backend(chosen)) return chosen;
  if (avoided.size() > 1 && is_ejected(backend_of(chosen))) {
    std::vector<std::uint32_t> failing(avoided.begin(), avoided.end());
    std::erase_if(failing, [&](auto one) { return one != tried.back() && all[one].has_succeeded; });
    chosen = balancing_.pick(now(), random, failing);
  }
  std::uint32_t const which = backend_of(chosen);
  tried.push_back(which);
  ++all[which].attempts;
  ++all[which].active;
  return chosen;
}

void backends::finished(balancing::permit& call, synod::call_outcome how, synod::instant began) {
  std::uint32_t const which = backend_of(call);
  backend& one = all[which];
  synod::instant const at = now();
  bool const was_ejected = is_ejected(which);
  finish(call, how, at);
  --one.active;
  if (how == synod::call_outcome::cancelled) return;
  one.latencies.record(at - began);
  one.has_succeeded = how == synod::call_outcome::success;
  if (!one.has_succeeded) ++one.failures;
  bool const is_out = is_ejected(which);
  if (one.has_succeeded && !is_out) one.was_unreachable = false;
  if (!was_ejected && is_out) ++one.ejections;
  bool const is_news = one.is_down ? !is_out && one.has_succeeded : is_out;
  if (!is_news) return;
  one.is_down = is_out;
  if (on_change) on_change(one);
}

bool backends::connect_failed(balancing::permit& call, error_code why, synod::instant began,
                              std::size_t nth) {
  if (is_local_shortage(why)) {
    finished(call, synod::call_outcome::cancelled, began);
    if (why == asio::error::no_descriptors) close_one_idle();
  } else {
    all[backend_of(call)].was_unreachable = true;
    finished(call, synod::call_outcome::failure, began);
  }
  return nth < std::min(all.size(), most_refusals);
}

void backends::probe() {
  for (std::uint32_t which = 0; which < all.size() && !is_closed_; ++which) {
    backend& one = all[which];
    if (one.probe || !is_ejected(which) || now() < one.next_probe || !make_room()) continue;
    one.probe = connect(which, [this, &one, which](error_code wrong) {
      one.probe.reset();
      if (is_local_shortage(wrong)) return;
      if (!wrong) one.next_probe = now() + synod::seconds(1);
      bool const was_unreachable = std::exchange(one.was_unreachable, wrong.failed());
      if (!wrong && was_unreachable) balancing_.uneject(which, now());
    });
  }
}

void backends::set_endpoints(std::uint32_t which, std::vector<tcp::endpoint> const& endpoints) {
  backend& one = all[which];
  one.endpoints = endpoints;
  std::erase_if(one.idle, [&](auto const& pooled) { return !has_endpoint(one, pooled->remote); });
  one.probe.reset();
  one.next_probe = {};
  one.was_unreachable = is_ejected(which);
}

bool backends::make_room() { return sockets < max_sockets_ || close_one_idle(); }

bool backends::close_one_idle() {
  auto const fewer = [](backend const& a, backend const& b) {
    return a.idle.size() < b.idle.size();
  };
  auto& idle = std::max_element(all.begin(), all.end(), fewer)->idle;
  if (idle.empty()) return false;
  idle.erase(idle.begin());
  return true;
}

std::unique_ptr<backend_connection> backends::connect(std::uint32_t which,
                                                      std::function<void(error_code)> then) {
  auto connection = std::make_unique<backend_connection>(loop, sockets);
  auto on_connect = [&to = *connection, &endpoints = all[which].endpoints, then = std::move(then)](
                        error_code wrong, tcp::socket socket) {
    if (!wrong) to.remote = socket.remote_endpoint(wrong);
    if (!wrong) wrong = os::adopt_socket(to.socket, to.remote.protocol(), socket.release());
    if (!wrong) {
      prepare(to.socket);
      auto const used = std::find(endpoints.begin(), endpoints.end(), to.remote);
      if (used != endpoints.end()) std::rotate(endpoints.begin(), used, used + 1);
    }
    then(wrong);
  };
  connection->connector.start(all[which].endpoints, connect_timeout_, std::move(on_connect));
  return connection;
}

std::unique_ptr<backend_connection> backends::idle_connection(std::uint32_t which) {
  auto& idle = all[which].idle;
  while (!idle.empty()) {
    auto last = std::move(idle.back());
    idle.pop_back();
    char byte;
    ssize_t const seen = recv(last->socket.native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
    if (seen < 0 && errno == EAGAIN) return last;  // neither closed nor anything unasked for
  }
  ++all[which].connects;
  return nullptr;
}

void backends::keep(std::uint32_t which, std::unique_ptr<backend_connection> connection) {
  if (!is_closed_ && all[which].idle.size() < most_idle &&
      has_endpoint(all[which], connection->remote))
    all[which].idle.push_back(std::move(connection));
}

void backends::close_idle() {
  is_closed_ = true;
  for (backend& one : all) {
    one.idle.clear();
    one.probe.reset();
  }
}

}  // namespace synod_proxy
