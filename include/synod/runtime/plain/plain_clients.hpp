// SPDX-License-Identifier: BSL-1.0
// Serves the remote clients of a plain node.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/client_table.hpp"
#include "synod/runtime/plain/plain_identity.hpp"
#include "synod/runtime/plain/plain_status.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Exists only while the node has a `clients` address, from its start on.
class plain_clients final : private client_handler {
 public:
  /// What it serves. All of it outlives this object.
  struct sources {
    plain_group const& group;
    plain_requests& requests;
    plain_status& status;
    turn_trigger& turns;
    std::span<detail::call_type const> types;
    backup_taker* backups;
  };

  /// Throws `service_error`.
  plain_clients(node_settings const& settings, adapters::peer_address const& at,
                node_environment const& environment, sources const& of)
      : of_(of),
        table_(environment.alarms, client_limits(environment.tls.clients), *this, settings.cluster,
               of.requests.known_calls(), settings.max_clients,
               [&settings](std::string const& who, std::string const& why) {
                 settings.reports(report_level::warning, "no connection with " + who + ": " + why);
               }) {
    if (maybe_error const wrong = table_.network().listen(at))
      refuse("clients", wrong->what(), failure_kind::address);
    client_port& port = table_.port();
    port.set_administrators(settings);
    port.follow(settings.tuning.synod_access);
    port.guard().on_audit = [&settings](std::string const& line) {
      return settings.reports(report_level::info, line), true;
    };
    port.set_max_bytes(settings.max_client_bytes);
    table_.network().start_accepting();
  }

  client_table& table() noexcept { return table_; }
  std::uint16_t port() const { return table_.network().port(); }
  void announce_identity() { table_.port().announce_identity(identity_version(of_.group)); }
  void add_metrics(service_metrics& to) const {
    to.load.call_latency.add(table_.latency());
    to.limits.clients = table_.size();
    to.limits.client_rejections = table_.rejections();
    to.limits.client_bytes = table_.port().buffers().used;
    to.limits.client_evictions = table_.port().buffers().evictions;
  }

 private:
  void propose(flow_id flow, ticket id, payload entries) noexcept override {
    of_.requests.propose_for_client(id, entries, flow);
  }
  void query(flow_id flow, ticket id, std::span<std::byte const> question) noexcept override {
    of_.requests.query(id, question, flow);
  }
  void query_stale(flow_id flow, ticket id, std::span<std::byte const> question,
                   log_index min_index) noexcept override {
    of_.requests.query_stale(id, question, min_index, flow);
  }
  void cancel_query(ticket id) noexcept override { of_.requests.cancel_query(id); }
  void read_barrier(ticket id) noexcept override { of_.requests.read_barrier(id); }
  void on_request() noexcept override { of_.turns.turn(); }
  cluster_identity identity() const override { return identity_of(of_.group); }
  call_catalog const& catalog() const noexcept override { return of_.requests.catalog(); }
  std::size_t max_proposal_bytes() const noexcept override {
    return of_.requests.max_proposal_bytes();
  }
  std::optional<std::vector<std::byte>> administer(std::span<std::byte const> question) override {
    return of_.status.administer(question, of_.backups);
  }

  // --- access_rules ---

  bool is_administrative(std::span<std::byte const> call) const override {
    if (auto const own = read_admin_message<admin_request>(call))
      return !std::holds_alternative<read_node_status>(*own);
    return detail::has_flag(of_.types, call, &detail::call_type::is_administrative);
  }
  std::string describe(std::span<std::byte const> call) const override {
    auto const own = read_admin_message<admin_request>(call);
    return own ? action_of(*own) : catalog().name_of(call);
  }

  sources of_;
  client_table table_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
