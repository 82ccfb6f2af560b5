// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/backends.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <random>
#include <span>
#include <stdexcept>
#include <utility>

#include "synod/base/chrono.hpp"
#include "synod/base/mutant.hpp"

namespace synod_proxy {

namespace {

constexpr std::size_t most_idle = 256;     // connections to one backend
constexpr std::size_t most_refusals = 16;  // in one attempt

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
           .max_ejected_percent = static_cast<double>(options.max_ejected_percent)})) {
  tcp::resolver resolver{loop};
  for (peer_address const& one : options.backends) {
    error_code wrong;
    auto const found = resolver.resolve(one.host, std::to_string(one.port), wrong);
    if (wrong) throw std::runtime_error{"backend " + to_text(one) + ": " + wrong.message()};
    all.push_back(
        {.name = to_text(one), .at = found.begin()->endpoint(), .idle = {}, .latencies = {}});
  }
}

balancing::permit backends::pick(std::vector<std::uint32_t>& tried) {
  auto const avoided = std::span{tried}.last(std::min(tried.size(), all.size() - 1));
  balancing::permit chosen = balancing_.pick(now(), random, avoided);
  if (!has_backend(chosen)) return chosen;
  if (avoided.size() > 1 &&
      SYNOD_MUTANT(proxy_avoids_the_recovered, is_ejected(backend_of(chosen)), false)) {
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

bool backends::refused(balancing::permit& call, synod::instant began, std::size_t nth) {
  all[backend_of(call)].was_unreachable = true;
  finished(call, synod::call_outcome::failure, began);
  return SYNOD_MUTANT(proxy_refusals_are_attempts, nth < std::min(all.size(), most_refusals),
                      false);
}

void backends::probe() {
  for (std::uint32_t which = 0; which < all.size() && !is_closed_; ++which) {
    backend& one = all[which];
    if (one.probe || !is_ejected(which) || now() < one.next_probe) continue;
    one.probe = std::make_unique<tcp_socket>(loop.get_executor());
    one.probe->async_connect(one.at, [this, &one, which](error_code wrong) {
      one.probe.reset();
      if (!wrong) one.next_probe = now() + synod::seconds(1);
      bool const was_unreachable = std::exchange(one.was_unreachable, wrong.failed());
      if (!wrong && SYNOD_MUTANT(proxy_waits_for_the_restarted, was_unreachable, false))
        balancing_.uneject(which, now());
    });
  }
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
  if (!is_closed_ && all[which].idle.size() < most_idle)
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
