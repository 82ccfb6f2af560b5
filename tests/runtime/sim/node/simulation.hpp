// SPDX-License-Identifier: BSL-1.0
// One run of the node simulation: calls under random faults, then healing
// (tests/README.md).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "tests/runtime/sim/fault_set.hpp"
#include "tests/runtime/sim/node/coordination_users.hpp"
#include "tests/runtime/sim/node/healing.hpp"
#include "tests/runtime/sim/node/recovery_mistakes.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class node_simulation final : private fault_target {
 public:
  node_simulation(service_kind const& kind, std::uint64_t seed, trace_sink trace = {})
      : sim_(seed, std::move(trace)) {
    sim_.count(kind.protocol_feature);
    sim_.count(kind.machine_feature);
    for (std::size_t i = 0; i < max_hosts; ++i) {
      simulated_process& host = hosts_.emplace_back(sim_, net_);
      host.background.longest_job = sim_.up_to(milliseconds(sim_.one_in(3) ? 1000 : 50));
      if (kind.machine == machine_kind::disk && sim_.one_in(3))
        host.background.longest_database_step = sim_.up_to(milliseconds(20));
      if (sim_.one_in(4)) host.background.fork_bytes = sim_.below(2000);
      if (features_.has_background_snapshots) host.snapshot_in_place_bytes = 0;
    }
    std::size_t const groups = sim_.one_in(8) ? 2 : 1;
    if (groups == 2) sim_.count("feature: two groups");
    for (std::size_t number = 1; number <= groups; ++number)
      services_.emplace_back(sim_, hosts_, kind, features_, number, healed_);
    if (groups == 2) services_[0].neighbor = &services_[1], services_[1].neighbor = &services_[0];
    if (features_.has_remote_clients) any_service().add_clients();
    if (kind.machine == machine_kind::coordination) users_.emplace(sim_, services_.front());
  }

  /// Call it once.
  run_result run() {
    faults_.begin({.span = fault_phase, .bounds_drift = features_.has_leases});
    schedule_operations();
    for (deployment& service : services_) keep_calling(service);
    if (users_) users_->keep_calling(healed_);
    sim_.run_for(fault_phase);
    heal();
    for (deployment& service : services_) {
      for (node_slot const& slot : service.group().slots) {
        if (sim_.is_traced() && slot.is_up())
          service.group().trace(slot.disk->node, slot.run->service->describe());
      }
    }
    if (services_.size() == 1 && sim_.one_in(2)) recovery_mistakes{services_.front().group()}.run();
    return sim_.outcome();
  }

 private:
  static constexpr duration fault_phase = seconds(5);

  /// What only a plain service goes through.
  void schedule_operations() {
    if (sim_.one_in(8)) schedule_id_reuse();
    if (services_.front().group().kind.machine == machine_kind::disk) schedule_database_stalls();
    if (sim_.one_in(3)) schedule_setting_changes(any_service());
    for (std::size_t n = sim_.one_in(2) ? sim_.below(12) : 0; n != 0; --n)
      sim_.after(sim_.up_to(fault_phase), [this] { any_service().send_membership_command(); });
    // The checks of coordination assume that renewals reach the state machine.
    if (!users_ && sim_.one_in(6)) {
      sim_.after(sim_.up_to(seconds(3)),
                 [this] { any_service().seal_for(milliseconds(500 + sim_.below(1000))); });
    }
  }
  void schedule_database_stalls() {
    while (sim_.one_in(2)) {
      sim_.after(sim_.up_to(fault_phase), [this] {
        std::size_t const id = any_node();
        faults_.record(id, "seen: a stalled database");
        hosts_[id].background.database_stalls_until =
            std::min(sim_.now() + sim_.up_to(seconds(4)), healed_);
      });
    }
  }
  deployment& any_service() { return services_[sim_.below(services_.size())]; }
  void schedule_setting_changes(deployment& service) {
    duration const span = sim_.one_in(3) ? milliseconds(1500) : fault_phase;
    for (std::size_t n = 1 + sim_.below(5); n != 0; --n) {
      sim_.after(sim_.up_to(span), [this, &service] {
        if (sim_.one_in(2)) return service.admin().restart_with_other_arguments();
        service.group().call(service.admin().any_node(), call_oracle::sets_limit, false);
      });
    }
  }
  void schedule_id_reuse() {
    for (std::uint64_t i = 0; i < 4; ++i)
      sim_.after(milliseconds(800 + 200 * i), [this] { services_[0].admin().remove(); });
    sim_.after(milliseconds(2500), [this] {
      for (std::size_t const host : services_[0].admin().reuse_ids())
        interrupt_catch_up(services_[0].group(), host);
    });
  }
  /// Leaves a joining node with a prefix of the log, cut off from the members that stayed.
  void interrupt_catch_up(simulated_group& group, std::size_t host) {
    if (sim_.now() + seconds(1) >= healed_ || group.is_retired()) return;
    if (group.slots[host].disk->store->live().last() == log_index{})
      return sim_.after(milliseconds(2), [this, &group, host] { interrupt_catch_up(group, host); });
    faults_.record(host, "fault: crash");
    group.stop(host, ending::killed);
    for (std::size_t peer = 1; peer < max_hosts; ++peer) {
      if (!group.slots[peer].may_be_removed) net_.between(peer, host).cut_until = healed_;
    }
    group.start(host);
  }

  // --- fault_target ---

  std::vector<std::size_t> node_hosts() const override {
    std::vector<std::size_t> all(max_hosts - 1);
    std::iota(all.begin(), all.end(), std::size_t{1});
    return all;
  }
  std::vector<std::size_t> client_hosts() const override { return {}; }
  std::size_t any_node() override { return any_service().admin().any_node(); }
  std::size_t late_or_any_node() override { return any_service().admin().late_or_any_node(); }

  bool is_running(std::size_t host) override {
    for (deployment& service : services_) {
      if (service.group().slots[host].is_up()) return true;
    }
    return false;
  }
  void stop(std::size_t host, process_end how) override {
    ending const end = how == process_end::orderly ? ending::orderly
                       : how == process_end::crash ? ending::killed
                                                   : ending::power_failure;
    for (deployment& service : services_) service.group().stop(host, end);
  }
  void start(std::size_t host) override {
    for (deployment& service : services_) service.group().start(host);
  }
  simulated_driver& clock_to_skew(std::size_t host) override { return hosts_[host]; }
  simulated_driver& process_of(std::size_t host) override { return hosts_[host]; }
  std::uint64_t memory_bytes(std::size_t host) override {
    std::uint64_t sum = 0;
    for (deployment& service : services_) {
      node_slot const& slot = service.group().slots[host];
      if (slot.is_up()) sum += slot.run->service->view().memory_bytes;
    }
    return sum;
  }
  void hand_over(std::size_t host, std::size_t to) override {
    for (deployment& service : services_) {
      node_slot const& slot = service.group().slots[host];
      if (slot.is_up()) slot.run->service->hand_over({to});
    }
  }
  void reset_links(std::size_t host, std::size_t peer) override {
    for (deployment& service : services_) {
      node_slot const& slot = service.group().slots[host];
      if (slot.is_up()) slot.run->endpoint->reset_links_to(peer);
    }
  }
  void hang_disk(std::size_t host, duration span) override {
    for (deployment& service : services_) {
      disk_record const* const disk = service.group().slots[host].disk;
      if (disk != nullptr) disk->store->hung_until = sim_.now() + span;
    }
  }

  /// `group_operator::deploy` has already chosen one, at the same rate.
  void delay_initial_member() override {}
  void fill_disk() override { any_service().admin().fill_disk(); }
  void wipe_disk(std::size_t host) override {
    for (deployment& service : services_) {
      node_slot const& slot = service.group().slots[host];
      disk_record const* const before = slot.disk;
      service.admin().wipe(host);
      if (slot.disk != before && slot.disk->joins) sim_.count("fault: wiped disk, with --join");
    }
  }
  void revert_disk() override { any_service().admin().revert(); }
  void forget_join() override { any_service().admin().forget_join(); }
  void join() override { any_service().admin().join(); }
  void replace() override { any_service().admin().replace(); }
  void remove() override { any_service().admin().remove(); }
  void schedule_recoveries() override {
    deployment& service = any_service();
    service.add_clients();
    for (std::size_t n = 0; n < 8; ++n)
      sim_.after(sim_.up_to(seconds(4)), [&service] { service.take_backup(); });
    instant when = sim_.now() + sim_.up_to(seconds(3));
    for (std::size_t n = 1 + sim_.below(3); n != 0; --n) {
      // Eras assume that the clock outruns the log: less than one entry per microsecond.
      when = when + milliseconds(1) + sim_.up_to(milliseconds(1500));
      if (when >= healed_) return;
      sim_.at(when, [this, &service] {
        if (!sim_.one_in(3)) return service.restore();
        service.force_recovery(service.admin().any_node());
      });
    }
  }

  // --- calls and healing ---

  void keep_calling(deployment& service) {
    if (sim_.now() >= healed_) return;
    std::size_t const id = service.admin().any_node();
    bool const is_ordered = sim_.one_in(3);
    for (std::size_t n = is_ordered ? 1 + sim_.below(5) : 1; n != 0; --n) {
      delivery how = sim_.one_in(3) ? delivery::question : delivery::exactly_once;
      if (!is_ordered && sim_.one_in(4)) how = delivery::at_most_once;
      service.group().call(id, how, is_ordered);
      if (how == delivery::at_most_once || service.clients().empty()) continue;
      service.clients()[id % service.clients().size()].call(how, is_ordered);
    }
    service.group().check_node_lists();
    sim_.after(sim_.up_to(milliseconds(250)), [this, &service] { keep_calling(service); });
  }

  void heal() {
    faults_.heal();
    if (sim_.one_in(3)) lasting_faults{sim_, services_.front().group()}.run();
    constexpr std::array names{"healing: only writes", "healing: only reads", "healing: no calls"};
    std::size_t const wanted = sim_.below(names.size());
    sim_.count(names[wanted]);
    sim_.trace(names[wanted]);
    std::deque<progress_check> checks;
    for (deployment& service : services_)
      checks.emplace_back(sim_, service, static_cast<proof>(wanted));
    while (!sim_.is_over()) {
      std::size_t done = 0;
      for (progress_check& each : checks) done += each.advance() ? 1U : 0U;
      if (done == checks.size()) break;
      sim_.run_for(milliseconds(500));
    }
    for (progress_check& each : checks) {
      if (!sim_.is_over()) each.conclude();
    }
    if (users_) users_->await_progress();
    for (deployment& service : services_) {
      for (node_slot const& slot : service.group().slots) {
        if (slot.is_up() && slot.run->last_write >= healed_)
          count_serving(slot, service.is_recovered());
      }
    }
  }
  void count_serving(node_slot const& slot, bool is_recovered) {
    bool const joins = slot.disk->joins;
    if (joins) sim_.count("seen: a joined node serves");
    if (is_recovered)
      sim_.count(joins ? "seen: a node joins a recovered cluster"
                       : "seen: a recovered node serves");
    if (slot.run->service->view().state.origin == slot.arguments.origin) return;
    sim_.count(joins ? "seen: a joined node adopts the initial state"
                     : "seen: a member adopts the initial state");
    auto const snapshot = slot.disk->store->live().snapshot();
    if (snapshot && snapshot->bytes > runtime::outstanding_calls::batch_bytes)
      sim_.count("seen: an initial state of several chunks");
  }

  world sim_;
  network net_{sim_};
  plain_features features_ = draw_features<plain_features>(sim_);
  fault_set faults_{sim_, net_, *this};
  instant healed_ = sim_.now() + fault_phase;
  std::deque<simulated_process> hosts_;
  std::optional<coordination_users> users_;  // outlives the calls that it handles
  std::deque<deployment> services_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
