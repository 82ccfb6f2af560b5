// SPDX-License-Identifier: BSL-1.0
// synod-etcd: one node of a replicated key-value store behind etcd's v3 API.
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include "apps/daemon/listening.hpp"
#include "apps/daemon/node_process.hpp"
#include "apps/daemon/process.hpp"
#include "apps/etcd/client_tls.hpp"
#include "apps/etcd/import.hpp"
#include "apps/etcd/listener.hpp"
#include "apps/etcd/maintenance.hpp"
#include "apps/etcd/metrics.hpp"
#include "apps/etcd/min_revision.hpp"
#include "apps/etcd/monitoring.hpp"
#include "synod/runtime/asio/certificate_watch.hpp"

namespace synod_etcd {

namespace {

std::string advertised_url(etcd_options const& options,
                           boost::asio::ip::tcp::endpoint const& bound) {
  if (!options.advertised_url.empty()) return options.advertised_url;
  auto const& named = bound.address().is_unspecified() ? options.own_address() : options.listen;
  return options.url_of({named.host, bound.port()}, options.has_client_tls());
}

struct listening_sockets {
  synod_daemon::acceptor_list acceptors;
  std::size_t with_tls = 0;  // these come first
};

listening_sockets listen_on(std::vector<listen_url> const& urls,
                            synod_daemon::node_process& process) {
  listening_sockets all;
  for (listen_url const& each : urls) {
    for (auto& one : synod_daemon::listen_for_clients(process.loop(), each.at))
      all.acceptors.push_back(std::move(one));
    if (each.uses_tls) all.with_tls = all.acceptors.size();
  }
  return all;
}

// The monitoring pages show only totals, so any authentication of the node's clients covers them.
void require_protection(etcd_options const& options, std::vector<listen_url> const& client_urls,
                        synod_daemon::node_process& process) {
  for (listen_url const& each : client_urls) {
    if (!each.uses_tls || !options.has_rules)
      process.require_trust("--listen", each.at, "https with " + options.rules_flag);
  }
  for (listen_url const& each : options.setup.metrics_urls) {
    if (!options.has_rules)
      process.require_trust("--listen-metrics-urls", each.at, options.rules_flag);
  }
}

std::vector<std::string> host_names(etcd_options const& options,
                                    std::vector<listen_url> const& client_urls) {
  std::vector<std::string> names = options.hosts;
  for (listen_url const& each : client_urls) names.push_back(each.at.host);
  names.push_back(options.own_address().host);
  std::string const& urls = options.advertised_url;
  for (std::size_t at = 0; (at = urls.find("//", at)) != urls.npos;) {
    at += 2;
    names.push_back(urls.substr(at, urls.find(':', at) - at));
  }
  return names;
}

listener_options listener_options_of(etcd_options const& options,
                                     synod_daemon::node_process& process,
                                     synod::adapters::encryption* tls,
                                     listening_sockets const& sockets) {
  listener_options chosen{options.transport, tls, sockets.with_tls,
                          options.requires_client_certificate, options.setup.allows_tls_1_2};
  chosen.limits.max_clients = process.max_clients();
  chosen.warn = [&process, topics = std::map<std::string_view, synod_daemon::repeated_event>{}](
                    std::string_view topic, std::string_view text) mutable {
    process.out().write(synod_daemon::log_level::warn, topics[topic], text);
  };
  return chosen;
}

void drain_and_stop(local_member& self, listener& clients) {
  clients.drain();
  self.hand_over(0);
  self.poll([&, until = member::clock::now() + synod_daemon::time_to_drain] {
    bool const is_busy = !clients.is_drained() || self.node().hands_over();
    if (is_busy && member::clock::now() < until) return false;
    clients.stop();
    self.stop();
    return true;
  });
}

void serve_clients(etcd_options const& options, synod_daemon::node_process& process) {
  etcd_setup const& setup = options.setup;
  for (std::string const& each : setup.warnings) process.out().warn(each);
  auto const own_tls =
      setup.client_tls ? open_client_tls(*setup.client_tls, process.out()) : nullptr;
  auto* const tls = own_tls ? own_tls.get() : process.tls();
  auto client_urls = setup.client_urls;
  if (client_urls.empty()) client_urls.push_back({options.listen, options.has_client_tls()});
  require_protection(options, client_urls, process);
  auto sockets = listen_on(client_urls, process);
  auto metrics_sockets = listen_on(setup.metrics_urls, process);
  auto& acceptors = sockets.acceptors;
  std::string const address = synod_daemon::text_of_listener(acceptors, options.listen);
  std::function<std::string()> metrics;
  local_member self{process, options, advertised_url(options, acceptors.front().local_endpoint()),
                    [&] { return metrics(); }};
  routes served;
  add_kv(served, self);
  add_watch(served, self);
  add_lease(served, self);
  add_import(served, self);
  add_cluster(served, self);
  add_maintenance(served, self);
  add_snapshot(served, self);
  add_hash(served, self);
  add_auth(served, self);
  add_concurrency(served, self);
  auto const all_metrics = [&] { return metrics() + synod::runtime::tls_metrics(process.tls()); };
  add_monitoring(served, self, all_metrics);
  start_auto_compaction(self, options.history);

  listener_options for_clients = listener_options_of(options, process, tls, sockets);
  synod_daemon::client_access const access = process.access(options.has_rules);
  for_clients.rules = {access.requirement,
                       [&](auto const& who, std::string const& action) {
                         return access.authorize(process.out(), who, action);
                       },
                       host_names(options, client_urls)};
  listener clients{process.loop(), std::move(acceptors), std::move(served), std::move(for_clients)};
  process.on_blocked([&] { clients.close_connections(); });
  metrics = [&] { return program_metrics(self, clients, own_tls.get()); };
  routes monitored;
  add_monitoring(monitored, self, all_metrics);
  listener_options few_monitors = listener_options_of(options, process, tls, metrics_sockets);
  few_monitors.limits.max_clients = 64;  // within the reserved descriptors
  listener monitors{process.loop(), std::move(metrics_sockets.acceptors), std::move(monitored),
                    std::move(few_monitors)};
  if (!setup.metrics_urls.empty()) monitors.start();
  self.on_leader_presence([&](bool has_leader) { clients.set_has_leader(has_leader); });
  process.on_reload([&] {
    process.out().info(tls != nullptr ? "SIGHUP: reloading" : "SIGHUP: no TLS files to reload");
    if (own_tls) own_tls->reload_certificates();
  });
  reach_revision(self, options.min_revision, [&] { clients.start(); });
  process.run(address, [&] { drain_and_stop(self, clients); });
}

}  // namespace

}  // namespace synod_etcd

int main(int count, char** words) {
  if (!synod_daemon::prepare_process()) return synod_daemon::exit_internal;
  synod_daemon::block_reload_signal(true);
  synod_etcd::etcd_options options;
  if (auto const code = parse_options(count, words, options)) return *code;
  return run_node(options, [&](synod_daemon::node_process& process) {
    synod_etcd::serve_clients(options, process);
  });
}
