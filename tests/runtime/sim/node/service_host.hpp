// SPDX-License-Identifier: BSL-1.0
// Drives the real `replica_group` and `outstanding_calls` in the simulation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/plain/backup_source.hpp"
#include "synod/runtime/plain/client_table.hpp"
#include "synod/runtime/plain/plain_identity.hpp"
#include "synod/runtime/plain/replica_group.hpp"
#include "synod/sim/detail/simulated_member.hpp"
#include "tests/runtime/sim/node/service.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

template <class Machine, class Core>
class simulated_service final : public running_service,
                                private runtime::group_observer,
                                private runtime::query_holder {
 public:
  simulated_service(simulated_driver& driver, service_setup setup, Machine machine,
                    chain_state (*state_of)(Machine const&), std::span<call_type const> types = {})
      : host_(driver.alarms()),
        setup_(std::move(setup)),
        state_of_(state_of),
        calls_(runtime::call_session_timeout, milliseconds(100), setup_.tuning.sessions),
        group_(driver, setup_.options, setup_.tuning, calls_, *this) {
    group_.set_call_types(types);
    auto initial = group_.make_machine(std::move(machine));
    std::string unused;
    log_opening opening;
    opening.on_progress = [this] { group_.member().wake(); };
    group_.open(setup_.options.open_log(opening, unused));
    group_.start(std::move(initial));
    clients_.emplace(
        host_, runtime::client_limits(), *this, setup_.options.cluster, group_.known_calls(),
        setup_.options.max_clients, [](std::string const&, std::string const&) {},
        static_cast<query_holder*>(this));
    (void)clients_->network().listen(runtime::read_address("clients", setup_.clients));
    clients_->port().set_administrators(setup_.options);
    clients_->port().set_max_bytes(setup_.options.max_client_bytes);
    clients_->network().start_accepting();
    alarm_.set({});
  }

  void add(outstanding_call const& call, std::span<std::byte const> bytes) override {
    calls_.add(call, bytes);
  }
  void amend_nodes(runtime::node_list const& added, node_id removed) override {
    turn();  // a node that was paused since its start has not read the list yet
    runtime::node_list next = nodes();
    next.insert(next.end(), added.begin(), added.end());
    if (runtime::amend(next, std::nullopt, removed)) return;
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
      if (runtime::has_verb(each.next(), machine::session_verb::open)) opening_.emplace(id, offset);
    }
    group_.propose_for_client(id, entries, flow);
  }
  void query(ticket id, std::span<std::byte const> request) { query_in({}, id, request); }
  void query_in(flow_id flow, ticket id, std::span<std::byte const> request) noexcept override {
    group_.member().query(id, request, flow);
  }

  void hand_over(node_id to) override {
    group_.member().hand_over(to);
    turn();
  }

  bool begin_backup(duration timeout, bool is_final) override {
    if (barrier_.is_pending() || std::exchange(is_backing_up_, true)) return false;
    if (auto* const disk = runtime::disk_of(group_.state())) disk->pin_snapshot(true);
    barrier_.start(calls_, backup_order, host_.now() + timeout, group_.member().metrics(0),
                   is_final);
    turn();
    return true;
  }
  bool continue_backup(std::uint64_t unix_microseconds, backup_copy& into) override {
    if (!source_ && !may_copy()) return false;
    std::span<std::byte const> frame;
    if (source_) {
      frame = source_->next_frame();
    } else {
      any_log const& log = group_.member().log();
      source_.emplace(log, group_.member().metrics(0), group_.member().nodes(),
                      setup_.tuning.program, unix_microseconds);
      into = {{}, latest_state(log, view().state), log.snapshot().has_value()};
      frame = source_->first_frame();
    }
    into.file.insert(into.file.end(), frame.begin(), frame.end());
    if (!frame.empty()) return source_->is_done();
    source_.reset();
    return false;
  }
  void end_backup() override {
    if (auto* const disk = runtime::disk_of(group_.state())) disk->pin_snapshot(false);
    source_.reset();
    is_backing_up_ = false;
  }

  void turn() override {
    if (is_stopped_) return;
    group_.serve(host_.now());
    if (group_.member().is_running())
      clients_->port().announce_identity(runtime::identity_version(group_.member()));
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
    auto const held = member.log().wide().snapshot();
    return {member->core().leadership(),
            member->core().members().who,
            member->applied(),
            member.metrics(0).cluster_id,
            member->counters().snapshots_installed,
            member->applied() < member.log().base().index,
            member.group().logged.bytes + (held ? held->bytes : 0),
            state_of_(group_.state().inner()),
            machine::sessions<Machine>::history_access::of(group_.state()).is_sealed};
  }
  runtime::node_list const& nodes() const override { return group_.member().nodes(); }
  std::string unready() const override { return group_.unready(); }
  using runtime::access_rules::describe;
  std::string describe() const override {
    auto const& replica = *group_.member();
    auto const& state = replica.core().observe();
    std::ostringstream text;
    text << replica.core() << ", applied " << replica.applied().value << ", base "
         << replica.log().base().index.value << ", " << to_text(state.in_force.who);
    for (std::size_t place = 0; replica.core().leads() && place < state.member_count(); ++place) {
      progress const& peer = state.peers[place];
      if (place == state.own_place()) continue;
      text << "; node " << state.in_force.who.members[place].node.value << ": "
           << name_of(peer.state) << ", match " << peer.match_index.value << ", next "
           << peer.next_index.value << (peer.is_lagging ? ", lagging" : "");
    }
    return text.str();
  }

 private:
  static constexpr std::uint64_t backup_order = 2;

  bool may_copy() {
    auto const& member = group_.member();
    if (barrier_.obstacle(member.metrics(0), group_.state(), member.log()) != nullptr) return false;
    auto* const disk = runtime::disk_of(group_.state());
    // The oracle reads the backup's state from the database, which must not be ahead of it.
    if (disk == nullptr || (disk->request_full_snapshot() && !disk->has_entries())) return true;
    turn();
    return false;
  }

  void on_answer(ticket id, answer const& what) noexcept override {
    if (!runtime::is_client_ticket(id)) return calls_.on_answer(id, what);
    if (opening_.erase({id, what.offset}) != 0 && what.what == outcome::response) {
      auto const said = machine::read_response(what.response);
      if (said && said->status == machine::session_status::ok) setup_.on_session(said->session);
    }
    clients_->on_answer(id, what);
  }
  runtime::cluster_identity identity() const override {
    return runtime::identity_of(group_.member());
  }
  std::optional<std::vector<std::byte>> administer(std::span<std::byte const> query) override {
    if (!runtime::has_admin_prefix(query)) return std::nullopt;
    return runtime::with_admin_prefix(
        runtime::node_status{.id = setup_.options.id, .applied = group_.member()->applied().value});
  }
  void cancel_query(ticket id) noexcept override { group_.member().cancel_query(id); }
  std::size_t max_proposal_bytes() const noexcept override {
    return group_.member()->settings().max_batch_bytes;
  }
  runtime::call_catalog const* catalog() const noexcept override { return &group_.member().calls; }
  void read_barrier(ticket id) noexcept override { group_.member().read_barrier(id); }
  void on_activity() noexcept override { turn(); }
  void on_failure(std::string const& why, failure_kind kind) override {
    setup_.on_failure(why, kind);
  }
  void report(runtime::report_level, std::string_view what) const override {
    if (setup_.options.events) setup_.options.events(what);
  }

  runtime::alarm_queue& host_;
  service_setup setup_;
  chain_state (*state_of_)(Machine const&);
  std::set<std::pair<ticket, std::uint32_t>> opening_;  // entries that open a session
  runtime::backup_barrier barrier_;
  runtime::outstanding_calls calls_;
  runtime::replica_group<Machine, Core, simulated_member> group_;
  std::optional<runtime::backup_source> source_;
  std::optional<runtime::client_table<simulated_service>> clients_;
  runtime::alarm_queue::alarm alarm_{host_, [this] { turn(); }};
  bool is_stopped_ = false;
  bool is_backing_up_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
