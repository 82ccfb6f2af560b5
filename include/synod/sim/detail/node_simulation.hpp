// SPDX-License-Identifier: BSL-1.0
// One run of the node simulation: calls under random faults, then healing
// (docs/node-simulation.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/sim/detail/fault_set.hpp"
#include "synod/sim/detail/node_deployment.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class node_simulation final : private fault_target {
 public:
  node_simulation(service_factory factory, std::uint64_t seed, trace_sink trace = {})
      : sim_(seed, std::move(trace)) {
    for (std::size_t i = 0; i < max_hosts; ++i) hosts_.emplace_back(sim_, net_);
    std::size_t const groups = sim_.one_in(8) ? 2 : 1;
    if (groups == 2) sim_.count("runs with two groups");
    for (std::size_t number = 1; number <= groups; ++number)
      services_.emplace_back(sim_, hosts_, factory, number, healed_);
  }

  /// Call it once.
  run_result run() {
    faults_.begin({fault_phase});
    schedule_operations();
    for (deployment& service : services_) keep_calling(service);
    sim_.run_for(fault_phase);
    heal();
    return sim_.outcome();
  }

 private:
  static constexpr duration fault_phase = seconds(5);
  static constexpr duration healing_limit = seconds(30);

  /// What only a plain service goes through.
  void schedule_operations() {
    if (sim_.one_in(8)) schedule_id_reuse();
    if (sim_.one_in(3)) schedule_setting_changes(any_service());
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
  void reset_links(std::size_t host, std::size_t peer) override {
    for (deployment& service : services_) {
      node_slot const& slot = service.group().slots[host];
      if (slot.is_up()) slot.run->endpoint->reset_links_to(peer);
    }
  }
  void hang_disk(std::size_t host, duration span) override {
    for (deployment& service : services_) {
      disk_record const* const disk = service.group().slots[host].disk;
      if (disk != nullptr) disk->store->hung_until = hosts_[host].now() + span;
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
    service.add_client();
    service.add_client();
    for (std::size_t n = 0; n < 8; ++n)
      sim_.after(sim_.up_to(seconds(4)), [&service] { service.take_backup(); });
    instant when = sim_.now() + sim_.up_to(seconds(3));
    for (std::size_t n = 1 + sim_.below(3); n != 0; --n) {
      // Eras assume that the clock outruns the log: less than one entry per microsecond.
      when = when + milliseconds(1) + sim_.up_to(milliseconds(1500));
      if (when >= healed_) return;
      sim_.at(when,
              [this, &service] { sim_.one_in(3) ? service.force_recovery() : service.restore(); });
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
    for (std::size_t round = 0; !sim_.is_over(); ++round) {
      for (deployment& service : services_) probe(service, round % 8 == 0);
      sim_.run_for(milliseconds(500));
      bool is_done = round != 0;
      for (deployment& service : services_) {
        simulated_group& group = service.group();
        group.check_node_lists();
        std::string const pending = service.pending();
        if (pending.empty()) continue;
        is_done = false;
        if (sim_.now() >= healed_ + healing_limit) group.violate_consensus(pending);
      }
      if (is_done && !sim_.is_over()) return count_endings();
    }
  }
  static void probe(deployment& service, bool restarts) {
    for (simulated_client& client : service.clients()) client.call(delivery::exactly_once, false);
    simulated_group& group = service.group();
    for (std::size_t id = 1; id < max_hosts; ++id) {
      if (restarts) group.start(id);
      group.call(id, delivery::exactly_once, false);
    }
  }
  void count_endings() {
    for (deployment& service : services_) {
      simulated_group const& group = service.group();
      sim_.count(can_progress(group) ? "seen: progress after healing"
                                     : "exempt from progress: lost disks need an operator");
      for (node_slot const& slot : group.slots) {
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
    auto const snapshot = slot.disk->store->snapshot();
    if (snapshot && snapshot->bytes > outstanding_calls::batch_bytes)
      sim_.count("seen: an initial state of several chunks");
  }

  world sim_;
  network net_{sim_};
  fault_set faults_{sim_, net_, *this};
  instant healed_ = sim_.now() + fault_phase;
  std::deque<simulated_process> hosts_;
  std::deque<deployment> services_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
