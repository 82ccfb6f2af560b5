// SPDX-License-Identifier: BSL-1.0
// Lets the scenarios operate the shipped `plain_node`, and shows it to the oracles.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/plain/backup_source.hpp"
#include "synod/sim/detail/plain_process.hpp"
#include "synod/text.hpp"
#include "tests/runtime/sim/node/service.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class simulated_service final : public running_service, private reply_handler {
 public:
  using state_reader = chain_state (*)(runtime::any_machine const&);

  simulated_service(simulated_driver& driver, service_setup const& setup,
                    plain_process::program program, state_reader state_of)
      : driver_(driver),
        state_of_(state_of),
        process_(
            driver, settings_of(setup), std::move(program),
            [&](log_opening const& by) {
              std::string unused;
              return setup.options.open_log(by, unused);
            },
            [report = setup.on_failure](service_error const& why) {
              report(why.what(), why.kind);
            }) {}

  void add(outstanding_call const& call, std::span<std::byte const> bytes) override {
    outstanding_call added = call;
    if (added.handler == nullptr) added.handler = this;  // or the node would look for a callback
    calls_.add(added, bytes);
  }
  void amend_nodes(runtime::node_list const& added, node_id removed) override {
    turn();  // a node that was paused since its start has not read the list yet
    runtime::node_list next = nodes();
    next.insert(next.end(), added.begin(), added.end());
    if (runtime::amend(next, std::nullopt, removed)) return;
    std::string const list = adapters::text_of_peers(next);
    calls_.add_first(
        machine::session_amend_nodes{std::as_bytes(std::span{list}), node_.state().nodes()});
    turn();
  }
  void hand_over(node_id to) override {
    node_.hand_over(to);
    turn();
  }

  bool begin_backup(duration timeout, bool is_final) override {
    if (barrier_.is_pending() || std::exchange(is_backing_up_, true)) return false;
    if (auto* const disk = runtime::disk_of(node_.state())) disk->pin_snapshot(true);
    barrier_.start(calls_, backup_order, driver_.now() + timeout, node_.current_metrics(),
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
      any_log const& log = node_.log();
      source_.emplace(log, node_.current_metrics(), node_.nodes(), node_.program(),
                      unix_microseconds);
      into = {{}, latest_state(log, view().state), log.snapshot().has_value()};
      frame = source_->first_frame();
    }
    into.file.insert(into.file.end(), frame.begin(), frame.end());
    if (!frame.empty()) return source_->is_done();
    source_.reset();
    return false;
  }
  void end_backup() override {
    if (auto* const disk = runtime::disk_of(node_.state())) disk->pin_snapshot(false);
    source_.reset();
    is_backing_up_ = false;
  }

  void turn() override { node_.turn(); }
  void stop() override { process_.stop(); }

  service_view view() const override {
    service_metrics const now = node_.current_metrics();
    auto const held = node_.log().wide().snapshot();
    runtime::any_machine const& machine = node_.state().inner();
    return {now.who_leads,
            node_.core().members().who,
            now.applied,
            now.cluster_id,
            now.counters.snapshots_installed,
            now.applied < now.compacted,
            node_.log_bytes() + (held ? held->bytes : 0),
            state_of_(machine),
            runtime::plain_state::history_access::of(node_.state()).is_sealed,
            machine.has_agreed() ? std::optional{machine.agreed().in_force.rules} : std::nullopt};
  }
  runtime::node_list const& nodes() const override { return node_.nodes(); }
  std::string unready() const override { return node_.unready(); }
  std::string describe() const override {
    auto const& state = node_.core().observe();
    std::ostringstream text;
    text << state << ", applied " << node_.current_metrics().applied.value << ", base "
         << node_.log().base().index.value << ", " << to_text(state.in_force.who);
    for (std::size_t place = 0; state.leads() && place < state.member_count(); ++place) {
      progress const& peer = state.peers[place];
      if (place == state.own_place()) continue;
      text << "; node " << state.in_force.who.members[place].node.value << ": "
           << name_of(peer.state) << ", match " << peer.match_index.value << ", next "
           << peer.next_index.value << (peer.is_lagging ? ", lagging" : "");
    }
    return text.str();
  }

 private:
  void on_reply(outstanding_call const& /*call*/, call_status /*status*/,
                std::span<std::byte const> /*response*/) noexcept override {}

  static constexpr std::uint64_t backup_order = 2;

  /// The client port is set afterwards, because the tiny limits that are drawn would forbid one.
  static runtime::node_settings settings_of(service_setup const& setup) {
    runtime::node_settings settings = runtime::settings_of(setup.options, setup.tuning);
    settings.client_address = runtime::read_address("clients", setup.clients);
    return settings;
  }

  bool may_copy() {
    if (barrier_.obstacle(node_.current_metrics(), node_.state(), node_.log()) != nullptr)
      return false;
    auto* const disk = runtime::disk_of(node_.state());
    // The oracle reads the backup's state from the database, which must not be ahead of it.
    if (disk == nullptr || (disk->request_full_snapshot() && !disk->has_entries())) return true;
    turn();
    return false;
  }

  simulated_driver& driver_;
  state_reader state_of_;
  runtime::backup_barrier barrier_;
  plain_process process_;
  runtime::plain_node_base& node_ = process_.node();
  runtime::outstanding_calls& calls_ = node_.own_calls();
  std::optional<runtime::backup_source> source_;
  bool is_backing_up_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
