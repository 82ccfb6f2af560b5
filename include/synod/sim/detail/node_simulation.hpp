// SPDX-License-Identifier: BSL-1.0
// One run of the node simulation: calls under random faults, then healing
// (docs/node-simulation.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/sim/detail/node_deployment.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class node_simulation {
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
    schedule_faults();
    for (deployment& service : services_) keep_calling(service);
    sim_.run_for(fault_phase);
    heal();
    return sim_.outcome();
  }

 private:
  static constexpr duration fault_phase = seconds(5);
  static constexpr duration healing_limit = seconds(30);

  enum class fault : std::uint8_t {
    crash,
    partition,
    broken_link,
    slow_link,
    full_disk,
    join,
    replace,
    remove,
    wipe,  // from here on, faults may cost the group a member
    revert,
    forgotten_join,
    count
  };

  /// Each run uses a random subset of the kinds, so that rare combinations get their turn.
  void schedule_faults() {
    std::vector<fault> kinds;
    for (std::uint8_t i = 0; fault{i} != fault::count; ++i) {
      if (sim_.one_in(fault{i} < fault::wipe ? 2 : 4)) kinds.push_back(fault{i});
    }
    // The identity rules matter most during the bootstrap.
    duration const span = sim_.one_in(3) ? milliseconds(1500) : fault_phase;
    if (sim_.one_in(3))
      sim_.after(sim_.up_to(milliseconds(100)), [this] { inject(fault::partition); });
    if (sim_.one_in(8)) schedule_id_reuse();
    if (sim_.one_in(8)) schedule_second_bootstrap();
    if (sim_.one_in(3)) schedule_setting_changes(any_service(), span);
    if (sim_.one_in(4)) schedule_recoveries(any_service());
    duration when;
    for (std::size_t n = 2 + sim_.below(12); n != 0 && !kinds.empty(); --n) {
      when =
          sim_.one_in(3) ? duration{when.ns + sim_.up_to(milliseconds(60)).ns} : sim_.up_to(span);
      fault const kind = kinds[sim_.below(kinds.size())];
      if (when < fault_phase) sim_.after(when, [this, kind] { inject(kind); });
    }
  }
  deployment& any_service() { return services_[sim_.below(services_.size())]; }
  void schedule_setting_changes(deployment& service, duration span) {
    for (std::size_t n = 1 + sim_.below(5); n != 0; --n) {
      sim_.after(sim_.up_to(span), [this, &service] {
        if (sim_.one_in(2)) return service.admin().restart_with_other_arguments();
        service.group().call(service.admin().any_node(), call_oracle::sets_limit, false);
      });
    }
  }
  void schedule_recoveries(deployment& service) {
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
  /// One member is cut off while the others bootstrap, and then meets a wiped one first.
  void schedule_second_bootstrap() {
    std::size_t const absent = 1 + sim_.below(3);
    std::size_t const wiped = 1 + (absent + sim_.below(2)) % 3;
    instant const until = sim_.now() + seconds(3);
    sim_.after(sim_.up_to(milliseconds(80)), [=, this] { separate(absent, absent, until, false); });
    sim_.after(sim_.up_to(milliseconds(1500)), [=, this] {
      net_.heal();
      separate(absent, wiped, until, false);
      services_[0].admin().wipe(wiped);
    });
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
    record(host, "fault: crash");
    group.stop(host, ending::killed);
    for (std::size_t peer = 1; peer < max_hosts; ++peer) {
      if (!group.slots[peer].may_be_removed) net_.between(peer, host).cut_until = healed_;
    }
    group.start(host);
  }
  void inject(fault kind) {
    group_operator& admin = any_service().admin();
    std::size_t const host = admin.any_node();
    switch (kind) {
      case fault::crash: return crash(host);
      case fault::partition: return partition(host, admin.any_node());
      case fault::broken_link: return break_links(host);
      case fault::slow_link: return slow_down(host);
      case fault::full_disk: return admin.fill_disk();
      case fault::join: return admin.join();
      case fault::replace: return admin.replace();
      case fault::remove: return admin.remove();
      case fault::wipe: return wipe(admin, host);
      case fault::revert: return admin.revert();
      default: return admin.forget_join();
    }
  }

  void crash(std::size_t host) {
    auto const how = static_cast<ending>(sim_.below(3));
    record(host, how == ending::orderly ? "fault: restart" : "fault: crash");
    for (deployment& service : services_) service.group().stop(host, how);
    sim_.after(sim_.up_to(seconds(2)), [this, host] {
      for (deployment& service : services_) service.group().start(host);
    });
  }
  /// Separates one or two hosts from the others; sometimes only some routes fail.
  void partition(std::size_t a, std::size_t b) {
    instant const until = sim_.now() + sim_.up_to(seconds(4));
    separate(a, b, until, sim_.one_in(3));
  }
  void separate(std::size_t a, std::size_t b, instant until, bool is_partial) {
    record(a, "fault: partition");
    for (std::size_t from = 1; from < max_hosts; ++from) {
      for (std::size_t to = 1; to < max_hosts; ++to) {
        if ((from == a || from == b) != (to == a || to == b) && (!is_partial || sim_.one_in(2)))
          net_.between(from, to).cut_until = until;
      }
    }
  }
  void break_links(std::size_t host) {
    for (deployment& service : services_) {
      simulated_group const& group = service.group();
      if (!group.slots[host].is_up()) continue;
      record(host, "fault: broken link");
      for (std::size_t peer = 1; peer < max_hosts; ++peer) {
        if (!sim_.one_in(3)) group.slots[host].run->endpoint->reset_links_to(peer);
      }
    }
  }
  void slow_down(std::size_t host) {
    record(host, "fault: slow link");
    for (std::size_t peer = 1; peer < max_hosts; ++peer) {
      route& path = sim_.one_in(4) ? net_.between(host, peer) : net_.between(peer, host);
      path.slow_until = sim_.now() + sim_.up_to(seconds(4));
      path.ns_per_byte = sim_.up_to(milliseconds(1)).ns;
    }
  }
  /// A second history needs a majority that is out of the survivors' reach.
  void wipe(group_operator& admin, std::size_t host) {
    std::size_t const other = admin.late_or_any_node();
    if (sim_.one_in(2)) partition(host, other);
    admin.wipe(host);
    if (other != host && sim_.one_in(2)) admin.wipe(other);
  }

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
    sim_.trace("the faults end");
    net_.heal();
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
  void record(std::size_t host, std::string_view what) {
    sim_.count(what);
    sim_.trace("host " + std::to_string(host) + ": " + std::string(what));
  }

  world sim_;
  network net_{sim_};
  instant healed_ = sim_.now() + fault_phase;
  std::deque<simulated_process> hosts_;
  std::deque<deployment> services_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
