// SPDX-License-Identifier: BSL-1.0
// Drives the real `replica_group` and `outstanding_calls` in the simulation.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/node/detail/backup_source.hpp"
#include "synod/node/detail/compat/client_table.hpp"
#include "synod/node/detail/replica_group.hpp"
#include "synod/sim/detail/node_service.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

template <class Core>
class simulated_service final : public running_service,
                                private adapters::detail::group_observer,
                                private adapters::detail::query_holder {
 public:
  simulated_service(adapters::detail::cluster_node& host, service_setup setup)
      : host_(host),
        setup_(std::move(setup)),
        tuning_(small_tuning()),
        calls_(adapters::detail::call_session_timeout, milliseconds(100), tuning_.sessions),
        group_(host, setup_.options, tuning_, calls_, *this) {
    auto initial = group_.make_machine(setup_.initial);
    std::string unused;
    group_.open(setup_.options.open_log({}, unused));
    group_.start(std::move(initial));
    clients_.emplace(
        host, adapters::detail::client_limits(), *this, setup_.options.cluster,
        adapters::client_calls{}, setup_.options.max_clients,
        [](std::string const&, std::string const&) {}, static_cast<query_holder*>(this));
    (void)clients_->network().listen(adapters::detail::read_address("clients", setup_.clients));
    clients_->network().start_accepting();
    alarm_.set({});
  }

  void add(outstanding_call const& call, std::span<std::byte const> bytes) override {
    calls_.add(call, bytes);
  }
  void amend_nodes(adapters::node_list const& added, node_id removed) override {
    adapters::node_list next = nodes();
    next.insert(next.end(), added.begin(), added.end());
    if (adapters::amend(next, std::nullopt, removed)) return;
    std::string const list = adapters::text_of_peers(next);
    calls_.add_first(
        machine::session_amend_nodes{std::as_bytes(std::span{list}), group_.state().nodes()});
    turn();
  }
  // --- for the `client_table` ---
  void propose(ticket id, payload entries) { propose_in({}, id, entries); }
  void propose_in(flow_id flow, ticket id, payload entries) noexcept override {
    std::uint32_t offset = 0;
    for (payload_reader each{entries}; !each.done(); ++offset) {
      if (adapters::detail::has_verb(each.next(), machine::session_verb::open))
        opening_.emplace(id, offset);
    }
    group_.propose_for_client(id, entries, adapters::detail::is_legacy_ticket(id), flow);
  }
  void query(ticket id, std::span<std::byte const> request) { query_in({}, id, request); }
  void query_in(flow_id flow, ticket id, std::span<std::byte const> request) noexcept override {
    group_.member().query(id, request, flow);
  }

  bool begin_backup(duration timeout) override {
    if (barrier_.is_pending()) return false;
    barrier_.start(calls_, backup_order, host_.now() + timeout, group_.member().metrics(0));
    turn();
    return true;
  }
  std::vector<std::byte> read_backup(std::uint64_t unix_microseconds) const override {
    service_metrics const now = group_.member().metrics(0);
    auto const& history = machine::sessions<chain_machine>::history_access::of(group_.state());
    if (barrier_.obstacle(now, history.index_offset) != nullptr) return {};
    adapters::detail::backup_source source{group_.member().log(), now, tuning_.program,
                                           unix_microseconds};
    std::vector<std::byte> file;
    for (auto frame = source.first_frame(); !frame.empty(); frame = source.next_frame()) {
      file.insert(file.end(), frame.begin(), frame.end());
      if (source.is_done()) return file;
    }
    return {};
  }
  void turn() override {
    if (is_stopped_) return;
    group_.serve(host_.now());
    if (group_.member().log().failure()) group_.member().wake();  // as `on_progress` does
    if (auto const due = calls_.next_deadline()) alarm_.set(*due);
  }
  void stop() override {
    is_stopped_ = true;
    clients_->stop();
    group_.member().end();
    calls_.end();
    group_.member().close();
  }

  service_view view() const override {
    auto const& member = group_.member();
    return {member->core().leadership(),
            member->core().members().who,
            member->applied(),
            member.metrics(0).cluster_id,
            member->counters().snapshots_installed,
            group_.state().inner().state()};
  }
  adapters::node_list const& nodes() const override { return group_.member().nodes(); }
  std::string unready() const override { return group_.unready(); }

 private:
  static constexpr std::uint64_t backup_order = 2;

  service_tuning small_tuning() const {
    service_tuning tuning;
    // The limits of the sessions are part of the initial state, and vary with it.
    auto const extra = static_cast<std::uint32_t>(setup_.initial.state().origin % 4);
    tuning.limits = {
        .max_sessions = 256 + extra, .max_outstanding = 4 + extra, .max_reply_bytes = 128 + extra};
    tuning.limits.known_protocol = setup_.protocol;
    tuning.sessions = {.window = 4, .max_sessions = 2, .seed = host_.driver().random_bits()};
    tuning.max_call_bytes = 1024;
    tuning.heartbeat = {setup_.options.election_timeout.ns / 3};
    tuning.answer_timeout = milliseconds(500);
    tuning.keep_entries = setup_.keep_entries;
    return tuning;
  }

  void on_answer(ticket id, answer const& what) noexcept override {
    if (!adapters::detail::is_client_ticket(id)) return calls_.on_answer(id, what);
    if (opening_.erase({id, what.offset}) != 0 && what.what == outcome::response) {
      auto const said = machine::read_response(what.response);
      if (said && said->status == machine::session_status::ok) setup_.on_session(said->session);
    }
    clients_->on_answer(id, what);
  }
  void cancel_query(ticket id) noexcept override { group_.member().cancel_query(id); }
  void read_barrier(ticket id) noexcept override { group_.member().read_barrier(id); }
  void on_activity() noexcept override { turn(); }
  void on_failure(std::string const& why, failure_kind kind) override {
    setup_.on_failure(why, kind);
  }
  void report(adapters::report_level, std::string_view what) const override {
    if (setup_.options.events) setup_.options.events(what);
  }

  adapters::detail::cluster_node& host_;
  service_setup setup_;
  service_tuning tuning_;
  std::set<std::pair<ticket, std::uint32_t>> opening_;  // entries that open a session
  adapters::detail::backup_barrier barrier_;
  outstanding_calls calls_;
  adapters::detail::replica_group<chain_machine, Core> group_;
  std::optional<adapters::detail::client_table<simulated_service>> clients_;
  adapters::detail::cluster_node::alarm alarm_{host_, [this] { turn(); }};
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
