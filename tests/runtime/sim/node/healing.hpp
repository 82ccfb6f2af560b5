// SPDX-License-Identifier: BSL-1.0
// Checks that a plain service recovers without help, once the faults have ended.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "tests/runtime/sim/node/deployment.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Any call may wake a stuck node, so each run sends one kind only, or none.
class progress_check {
 public:
  progress_check(world& sim, deployment& service, proof wanted)
      : sim_(sim), service_(service), wanted_(wanted) {}

  /// Call it twice a second. True once it has a result.
  bool advance() {
    simulated_group& group = service_.group();
    group.check_node_lists();
    std::string const why = round_ == 0 ? "it has only begun" : pending();
    if (why.empty() && can_progress(group)) return true;
    if (why.empty() && round_ > 2) {
      if (!service_.repair()) return true;
      sim_.count("repaired: lost disks need a forced recovery");
      round_ = 0;
    }
    if (round_ == max_rounds) group.violate_consensus(why);
    probe(round_++ % 8 == 0);
    return false;
  }
  /// One call, at a node that reports ready.
  void conclude() {
    simulated_group& group = service_.group();
    if (!can_progress(group)) return sim_.count("exempt from progress: no log is left");
    sim_.count("seen: progress after healing");
    if (wanted_ == proof::none) sim_.run_for(sim_.up_to(seconds(3)));
    // A slow link may still carry the report of a full disk.
    instant const drained = healed_ + seconds(4);
    if (sim_.now() < drained && has_had("fault: slow link") &&
        (has_had("fault: full disk") || has_had("fault: nearly full disk")))
      sim_.run_for(drained - sim_.now());
    std::vector<member_run*> ready;
    for (node_slot const& slot : group.slots) {
      if (is_healthy(slot) && !slot.may_be_removed && slot.run->service->unready().empty())
        ready.push_back(slot.run);
    }
    if (ready.empty()) return;
    member_run const& run = *ready[sim_.below(ready.size())];
    proof const last = wanted_ == proof::none && sim_.one_in(3) ? proof::read : proof::write;
    instant const began = sim_.now();
    group.call(run.disk->node, delivery_of(last), false, call_timeout);
    while (!has_proved(run, last, began) && sim_.step(began + call_timeout)) continue;
    if (!has_proved(run, last, began) && can_progress(group))
      group.violate_consensus("progress: " + run.disk->name() + " is ready, but does not serve");
  }

  static constexpr duration call_timeout = seconds(10);
  static delivery delivery_of(proof wanted) {
    return wanted == proof::write ? delivery::exactly_once : delivery::question;
  }

 private:
  static constexpr std::size_t max_rounds = 60;

  bool has_had(char const* fault) const { return sim_.outcome().counts.contains(fault); }
  std::string pending() {
    simulated_group const& group = service_.group();
    std::string why = group.overdue();
    if (!why.empty() || !can_progress(group)) return why;
    for (node_slot const& slot : group.slots) {
      if (!is_healthy(slot)) continue;
      service_view const view = slot.run->service->view();
      if (view.role.leads && view.is_sealed) return "progress: the seal cannot be lifted";
    }
    why = missing_progress(group, wanted_, healed_);
    // With tiny limits, a node may have no room for them.
    if (!why.empty() || !is_intact(group) || group.features.has_tiny_limits) return why;
    for (simulated_client const& client : service_.clients()) {
      if (!has_proved(client, wanted_, healed_)) return "progress: a client completes no call";
    }
    return {};
  }
  void probe(bool restarts) {
    simulated_group& group = service_.group();
    for (std::size_t id = 1; id < max_hosts; ++id) {
      if (restarts) group.start(id);
      if (wanted_ != proof::none) group.call(id, delivery_of(wanted_), false, seconds(2));
    }
    if (wanted_ == proof::none) return;
    for (simulated_client& client : service_.clients())
      client.call(delivery_of(wanted_), false, true);
  }

  world& sim_;
  deployment& service_;
  proof wanted_;
  instant healed_ = sim_.now();
  std::size_t round_ = 0;
};

/// The faults of a minority last, and the others must serve regardless. It needs a cluster that has
/// met all its members and lost no disk.
class lasting_faults {
 public:
  lasting_faults(world& sim, simulated_group& group) : sim_(sim), group_(group) {}

  void run() {
    choose_victims();
    if (victims_.empty()) return;
    for (std::size_t const id : victims_) hinder(id);
    instant const began = sim_.now();
    for (instant const limit = began + seconds(20); !sim_.is_over();) {
      for (std::size_t id = 1; id < max_hosts; ++id) {
        if (is_victim(id)) continue;
        group_.start(id);
        group_.call(id, delivery::exactly_once, false, seconds(2));
      }
      sim_.run_for(milliseconds(500));
      if (!has_healthy_majority()) break;
      std::string const why = pending(began);
      if (why.empty()) sim_.count("seen: progress beside lasting faults");
      if (why.empty()) break;
      if (sim_.now() >= limit) group_.violate_consensus("liveness: " + why);
    }
    group_.net.heal();
    for (std::size_t const id : victims_) {
      group_.host(id).background.stalls_until = group_.slots[id].disk->store->hung_until = {};
    }
  }

 private:
  bool is_victim(std::size_t id) const { return std::ranges::count(victims_, id) != 0; }
  bool has_healthy_majority(bool counts_the_stopped = false) const {
    auto const works = [&](std::size_t id) {
      return !is_victim(id) && (counts_the_stopped || group_.slots[id].is_up());
    };
    return is_intact(group_) && std::ranges::all_of(group_.slots, [&](node_slot const& slot) {
             if (!slot.is_up()) return true;
             service_view const view = slot.run->service->view();
             return view.members.members.empty() ||
                    (view.cluster_id != 0 && has_majority(view.members, works));
           });
  }
  /// First the nodes that are loading, since that fault is already under way.
  void choose_victims() {
    std::size_t const first = sim_.below(max_hosts);
    for (bool const must_load : {true, false}) {
      for (std::size_t n = 0; n < max_hosts; ++n) {
        std::size_t const id = (first + n) % max_hosts;
        if (group_.slots[id].disk == nullptr || is_victim(id) || (must_load && !is_loading(id)))
          continue;
        victims_.push_back(id);
        if (!has_healthy_majority(true)) victims_.pop_back();
      }
    }
  }
  bool is_loading(std::size_t id) const {
    return group_.slots[id].is_up() && group_.slots[id].run->service->view().is_loading;
  }
  void hinder(std::size_t id) {
    instant const never = sim_.now() + hours(1);
    std::size_t const how = is_loading(id) ? 0 : sim_.below(5);
    group_.trace(id, "lasting fault " + std::to_string(how));
    group_.host(id).background.stalls_until = never;
    if (how == 1) return group_.stop(id, static_cast<ending>(sim_.below(2)));
    group_.start(id);
    if (how == 2) group_.slots[id].disk->store->hung_until = never;
    for (std::size_t peer = 1; how > 2 && peer < max_hosts; ++peer) {
      if (how == 3 || sim_.one_in(2)) group_.net.between(id, peer).cut_until = never;
      if (how == 3 || sim_.one_in(2)) group_.net.between(peer, id).cut_until = never;
    }
  }
  /// A node that cannot reach a victim which leads is not ready, and need not serve.
  std::string pending(instant began) const {
    bool has_written = false;
    for (node_slot const& slot : group_.slots) {
      if (!slot.is_up() || is_victim(slot.disk->node)) continue;
      if (slot.run->last_write >= began) {
        has_written = true;
      } else if (slot.run->service->unready().empty()) {
        return slot.disk->name() + " is ready, but completes no write";
      }
    }
    return has_written ? "" : "a healthy majority completes no write";
  }

  world& sim_;
  simulated_group& group_;
  std::vector<std::size_t> victims_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
