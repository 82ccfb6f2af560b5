// SPDX-License-Identifier: BSL-1.0
// A node of a service: a protocol, its log, the other nodes and the clients, driven by one loop.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "synod/adapters/asio/client_connections.hpp"
#include "synod/adapters/asio/replica_host.hpp"
#include "synod/adapters/asio/service_node.hpp"
#include "synod/adapters/files/data_log.hpp"
#include "synod/adapters/random_bits.hpp"
#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/backup_download.hpp"
#include "synod/runtime/asio/backup_runner.hpp"
#include "synod/runtime/asio/node_shell.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/startup_pages.hpp"
#include "synod/runtime/asio/status_pages.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/degradation.hpp"
#include "synod/runtime/node/status_text.hpp"
#include "synod/runtime/plain/plain_identity.hpp"
#include "synod/runtime/plain/replica_group.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/memory_disk.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/service_options.hpp"
#include "synod/wire/encryption.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// `Machine` works on bytes; `Core` is any log protocol on `any_log`.
template <class Machine, class Core>
class service_host final : public service_node<Machine>,
                           private runtime::group_observer,
                           private runtime::query_holder,
                           private runtime::status_source {
  using call_host::calls_;
  using call_host::loop_;

 public:
  service_host(boost::asio::io_context& loop, std::span<synod::detail::call_type const> types,
               service_options const& options, service_tuning const& tuning)
      : service_node<Machine>(loop, types,
                              {options.call_timeout, options.max_calls, tuning.max_call_bytes,
                               runtime::memory_plan{options.memory_bytes}.lowered(
                                   tuning.max_waiting_bytes, runtime::memory_plan::waiting_calls),
                               tuning.sessions},
                              options.events),
        types_(types),
        options_(runtime::fitted_to_memory(options)),
        tuning_(tuning),
        shell_(loop, options,
               [this](std::string_view event) {
                 event == detail::certificates_reloaded ? inform(event) : warn(event);
               }),
        group_(loop, options, tuning, calls_, *this, shell_.tls()) {
    group_.set_call_types(types);
    shell_.follow(tuning.synod_access);
  }

  /// Opens the log and takes part. Throws `service_error`.
  void start(Machine initial) {
    auto machine = group_.make_machine(std::move(initial));
    if (!options_.open_log) runtime::require_data(options_.data);
    if (SYNOD_MUTANT(founds_before_listening, true, false))
      shell_.probe(node_.listen_address(), group_.listen_option());
    std::optional<runtime::startup_pages> early_pages;
    if (runtime::disk_of(machine) != nullptr && !options_.status.empty())
      early_pages.emplace(runtime::read_address("status", options_.status));
    open_log();
    group_.start(std::move(machine));
    if (!options_.clients.empty()) listen_for_clients();
    early_pages.reset();
    shell_.listen(*this);
    shell_.start();
    this->wake();
  }

  void prepare_to_stop(std::function<void()> const& ready) override {
    node_.hand_over();
    if (!node_.hands_over()) return ready();
    ready_to_stop_ = ready;
    this->turn();
  }

  service_metrics current_metrics() const override {
    service_metrics all = node_.metrics(this->waiting_calls());
    all.limits = group_.limits();
    this->add_call_metrics(all.load);
    if (clients_) {
      all.load.call_latency.add(clients_->table().latency());
      all.limits.clients = clients_->table().size();
      all.limits.client_rejections = clients_->table().rejections();
      all.limits.client_bytes = clients_->table().port().buffers().used;
      all.limits.client_evictions = clients_->table().port().buffers().evictions;
    }
    return all;
  }
  machine::sessions<Machine> const& state() const noexcept override { return node_->machine(); }
  any_log const& log() const noexcept override { return node_.log(); }
  bool take_snapshot() noexcept override { return group_.take_snapshot(); }
  std::vector<peer_location> const& nodes() const noexcept override { return node_.nodes(); }
  bool is_connected(node_id node) const override { return node_.is_connected(node); }
  std::string program() const override { return tuning_.program; }
  std::string about(node_id node) const override { return node_.about(node); }
  std::uint16_t client_port() const override { return clients_ ? clients_->port() : 0; }
  bool campaigns() const noexcept override { return node_.campaigns(); }
  void hand_over(node_id to) noexcept override { node_.hand_over(to); }
  bool hands_over() const noexcept override { return node_.hands_over(); }
  bool reload_certificates() override {
    return !shell_.tls() || shell_.tls()->reload_certificates();
  }

  runtime::client_port* synod_client_port() override {
    return clients_ ? &clients_->table().port() : nullptr;
  }

  void propose(ticket id, payload entries) noexcept override {
    if (client_connections::owns(id)) return group_.propose_for_client(id, entries);
    node_.propose(id, entries);
  }
  void query(ticket id, std::span<std::byte const> question) noexcept override {
    client_connections::owns(id) ? node_.query(id, question) : node_.timed_query(id, question);
  }

 private:
  using group = runtime::replica_group<Machine, Core, replica_host>;

  void propose_in(flow_id flow, ticket id, payload entries) noexcept override {
    group_.propose_for_client(id, entries, flow);
  }
  void query_in(flow_id flow, ticket id, std::span<std::byte const> query) noexcept override {
    node_.query(id, query, flow);
  }
  void query_stale_in(flow_id flow, ticket id, std::span<std::byte const> query,
                      log_index min_index) noexcept override {
    node_.query_stale(id, query, min_index, flow);
  }
  runtime::cluster_identity identity() const override { return runtime::identity_of(node_); }
  void cancel_query(ticket id) noexcept override { node_.cancel_query(id); }
  runtime::call_catalog const* catalog() const noexcept override { return &node_.calls; }
  void read_barrier(ticket id) noexcept override { node_.read_barrier(id); }
  void on_activity() noexcept override { this->turn(); }
  void on_failure(std::string const& why, failure_kind kind) override { this->fail(why, kind); }
  void report(runtime::report_level level, std::string_view what) const override {
    tuning_.reports ? tuning_.reports(level, runtime::single_line(what)) : this->say(what);
  }
  void inform(std::string_view what) const { report(runtime::report_level::info, what); }
  void warn(std::string_view what) const { report(runtime::report_level::warning, what); }

  // --- start ---

  void open_log() {
    log_opening const by{options_.cluster, {options_.id}, random_bits(), [this] { node_.wake(); }};
    std::string why;
    any_log log;
    if (options_.open_log) {
      log = options_.open_log(by, why);
    } else if (options_.data == in_memory) {
      log = any_log{std::make_shared<sized_memory_disk<largest_group_size>>(by.entropy)};
    } else {
      log = open_data(options_.data, by, why);
    }
    if (!log) runtime::refuse(group_.log_option(), why, failure_kind::data);
    group_.open(std::move(log), full(options_.data));
  }
  /// The path from the root on: what it is may depend on where the program was started.
  static std::string full(std::string const& path) {
    std::unique_ptr<char, decltype(&std::free)> const found{::realpath(path.c_str(), nullptr),
                                                            &std::free};
    return found ? found.get() : path;
  }
  void listen_for_clients() {
    clients_ = std::make_shared<client_connections>(
        loop_, *this, options_.cluster, group_.known_calls(), shell_.tls().get(),
        [this](std::string const& who, std::string const& why) {
          warn("no connection with " + who + ": " + why);
        },
        options_.max_clients, static_cast<runtime::query_holder*>(this));
    auto const at = runtime::read_address("clients", options_.clients);
    if (auto const wrong = clients_->listen(at))
      runtime::refuse("clients", *wrong, failure_kind::address);
    runtime::client_port& port = clients_->table().port();
    port.set_administrators(options_);
    port.follow(tuning_.synod_access);
    port.guard().on_audit = [this](std::string const& line) { return inform(line), true; };
    port.set_max_bytes(options_.max_client_bytes);
    clients_->begin();
  }

  // --- operators ---

  runtime::status_report machine_report(runtime::status_report all) const {
    all.now = node_.group().estimated_time(node_.now());
    if constexpr (std::same_as<Machine, runtime::any_machine>) state().inner().report(all);
    return all;
  }
  runtime::node_status status() const {
    service_metrics const now = current_metrics();
    auto const reaches = [this](node_id other) {
      return other.value == options_.id || is_connected(other);
    };
    auto const logged = state().nodes();
    auto members = runtime::members_of(nodes(), now, reaches);
    std::vector<std::uint64_t> protocols, full_disks;
    for (member_status& each : members) {
      if (each.address.empty()) each.address = node_.address_of({each.id});
      std::uint32_t const theirs = is_connected({each.id}) ? node_.protocol_of({each.id}) : 0;
      protocols.push_back(each.id == options_.id ? protocol_version : theirs);
      if (node_.space().is_disk_full({each.id})) full_disks.push_back(each.id);
    }
    std::string shortage =
        runtime::shortage_text(full_disks, now.limits.is_over_quota, now.limits.is_log_full);
    if (machine::sessions<Machine>::history_access::of(state()).is_sealed)
      runtime::add_cause(shortage, "a final backup has sealed the cluster");
    return {options_.id,
            now.who_leads.leader.value_or(node_id{}).value,
            now.who_leads.ballot.value,
            now.applied.value,
            now.limits.state_bytes,
            now.limits.quota_bytes,
            group_.unready(),
            std::move(members),
            text_of_peers(nodes()),
            {reinterpret_cast<char const*>(logged.data()), logged.size()},
            std::move(shortage),
            std::move(protocols)};
  }
  std::string prometheus_text() const override {
    synod::detail::metrics_writer own;
    own.add("backups", "Backups that this node keeps for a download.", download_.is_held() ? 1 : 0);
    auto const members = status().members;
    runtime::write_nodes(own, members.size(), runtime::down_among(members));
    return to_text(current_metrics()) + own.take() +
           runtime::metrics_of(shell_.for_anyone(machine_report({}))) +
           (tuning_.more_metrics ? tuning_.more_metrics() : "");
  }
  std::string unready() const override { return group_.unready(); }
  runtime::status_report tables() const override {
    runtime::node_status const now = status();
    runtime::status_report all;
    all.degraded = runtime::degradation_text(runtime::down_among(now.members), now.shortage);
    auto& members = all.table("Members", {"ID", "address", "role", "state"}, now.members.size());
    for (member_status const& each : now.members) {
      if (!each.is_connected) members.mark_next();
      members.add(each.id, each.address, each.id == now.leader ? "leader" : name_of(each.role),
                  each.is_connected ? "up" : "down");
    }
    return machine_report(std::move(all));
  }
  bool is_administrative(std::span<std::byte const> call) const override {
    if (auto const own = runtime::read_admin_message<runtime::admin_request>(call))
      return !std::holds_alternative<runtime::read_node_status>(*own);
    return synod::detail::has_flag(types_, call, &synod::detail::call_type::is_administrative);
  }
  std::string describe(std::span<std::byte const> call) const override {
    auto const own = runtime::read_admin_message<runtime::admin_request>(call);
    return own ? runtime::action_of(*own) : node_.calls.name_of(call);
  }
  std::size_t max_proposal_bytes() const noexcept override {
    return node_->settings().max_batch_bytes;
  }
  std::optional<std::vector<std::byte>> administer(std::span<std::byte const> query) override {
    if (!runtime::has_admin_prefix(query)) return std::nullopt;
    auto const request = runtime::read_admin_message<runtime::admin_request>(query);
    if (!request) return runtime::admin_rejection(call_status::not_understood);
    if (auto const* const part = std::get_if<runtime::read_backup_part>(&*request))
      return download_.serve(*part);
    runtime::node_status const now = status();
    if (auto const* const move = std::get_if<runtime::move_leader>(&*request)) {
      forwarded_request what;
      what.type = forwarded_type::hand_over;
      what.number = move->to;
      now.leader == now.id ? hand_over({move->to}) : (void)node_.send_to_peer({now.leader}, what);
    }
    return runtime::with_admin_prefix(now);
  }

  // --- the loop ---

  void serve(instant at) noexcept override {
    group_.serve(at);
    if (clients_ && node_.is_running())
      clients_->table().port().announce_identity(runtime::identity_version(node_));
    this->note_metrics();
    if (ready_to_stop_ && !node_.hands_over()) may_stop();
  }
  void may_stop() {
    if (ready_to_stop_) runtime::post_to(loop_, std::exchange(ready_to_stop_, nullptr));
  }
  void end() noexcept override {
    may_stop();
    if (clients_) clients_->stop();
    shell_.stop();
    node_.end();
    this->note_end();
  }
  /// The next start has less to do, and may be of a program that has retired calls in the log.
  void close() noexcept override {
    if (!group_.has_failed() && detail::is_directory(options_.data) && group_.take_snapshot())
      inform("shutting down: writing a snapshot");
    node_.close();
  }
  /// Who waits is the program itself, or a client.
  void on_answer(ticket id, answer const& what) noexcept override {
    if (!client_connections::owns(id)) return calls_.on_answer(id, what);
    if (clients_) clients_->on_answer(id, what);
  }

  std::span<synod::detail::call_type const> types_;
  service_options options_;
  service_tuning tuning_;
  runtime::node_shell shell_;
  std::shared_ptr<client_connections> clients_;
  group group_;
  typename group::member_type& node_ = group_.member();
  std::function<void()> ready_to_stop_;
  runtime::backup_download<service_node<Machine>> download_{*this};
};

template <class Machine, class Core>
std::shared_ptr<service_node<Machine>> start_node(boost::asio::io_context& loop,
                                                  std::span<synod::detail::call_type const> types,
                                                  service_options const& options,
                                                  service_tuning const& tuning, Machine initial) {
  auto host = std::make_shared<service_host<Machine, Core>>(loop, types, options, tuning);
  host->start(std::move(initial));
  return host;
}

}  // namespace synod::inline SYNOD_ABI::adapters

// With this header, a program needs no implementation header.
#if defined(SYNOD_SEPARATE_COMPILATION) && !defined(SYNOD_LINKS_LIBRARY)
#include "synod/adapters/asio/detail/host_definitions.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
