// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/backend_names.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace synod_proxy {

namespace {

constexpr synod::duration lookup_interval = synod::seconds(5);
constexpr synod::duration unreachable_lookup_interval = synod::seconds(1);

bool reaches_listener(tcp::endpoint const& to, tcp::endpoint const& listener) {
  if (to == listener) return true;
  // The IPv6 wildcard also accepts IPv4, but not the reverse.
  return to.port() == listener.port() && listener.address().is_unspecified() &&
         to.address().is_loopback() && (to.address().is_v4() || listener.address().is_v6());
}

}  // namespace

backend_names::backend_names(backends& pool, std::vector<tcp_acceptor> const& listeners)
    : pool_(pool) {
  for (tcp_acceptor const& listener : listeners) listening_.push_back(listener.local_endpoint());
  for (backend& one : pool.all) {
    auto const found = os::look_up_now(one.address.host, one.address.port);
    if (auto const error = error_of(one, found); !error.empty()) throw std::runtime_error{error};
    one.endpoints = found.endpoints;
    entries_.emplace_back(pool.loop);
  }
}

void backend_names::tick() {
  for (std::uint32_t which = 0; which < entries_.size(); ++which) {
    entry& name = entries_[which];
    backend const& one = pool_.all[which];
    auto const interval = one.was_unreachable ? unreachable_lookup_interval : lookup_interval;
    if (name.is_running || (!name.is_requested && now() - name.finished < interval)) continue;
    name.is_running = true;
    name.is_requested = false;
    name.lookup.start(one.address.host, one.address.port,
                      [this, which](os::lookup_result const& found) { on_result(which, found); });
  }
}

void backend_names::refresh() {
  for (entry& name : entries_) {
    name.is_requested = true;
    name.last_error.clear();
  }
  tick();
}

std::string backend_names::error_of(backend const& one, os::lookup_result const& found) const {
  if (found.failed) return "backend " + one.name + ": " + os::socket_error_text(found.failed);
  auto const& to = found.endpoints;
  bool const loops = std::find_first_of(to.begin(), to.end(), listening_.begin(), listening_.end(),
                                        reaches_listener) != to.end();
  return loops ? "backend " + one.name + " is the proxy itself" : "";
}

void backend_names::on_result(std::uint32_t which, os::lookup_result const& found) {
  entry& name = entries_[which];
  backend const& one = pool_.all[which];
  name.is_running = false;
  name.finished = now();
  std::string const error = error_of(one, found);
  bool const is_repeated = std::exchange(name.last_error, error) == error;
  if (!error.empty()) {
    if (!is_repeated) log(error + "; keeping the previous addresses");
    return;
  }
  if (std::is_permutation(one.endpoints.begin(), one.endpoints.end(), found.endpoints.begin(),
                          found.endpoints.end())) {
    return;
  }
  pool_.set_endpoints(which, found.endpoints);
  std::string line = "backend " + one.name + " now resolves to";
  for (tcp::endpoint const& at : one.endpoints) line.append(" ").append(at.address().to_string());
  log(line);
}

}  // namespace synod_proxy
