// SPDX-License-Identifier: BSL-1.0
// What an operator does to a group, on purpose or by mistake.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <set>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "tests/runtime/sim/node/group.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class group_operator {
 public:
  group_operator(simulated_group& group, instant healed)
      : group_(group), sim_(group.sim), healed_(healed) {}

  void deploy() {
    constexpr std::array sizes{"feature: one node", "feature: two nodes", "feature: three nodes",
                               "feature: four nodes", "feature: five nodes"};
    group_.initial_members = last_id_ = sim_.one_in(3) ? 1 + sim_.below(sizes.size()) : 3;
    sim_.count(sizes[last_id_ - 1]);
    for (std::size_t const id : all_nodes())
      group_.slots[id].attributes =
          draw_attributes(sim_, group_.features, id != 1 && id == last_id_);
    group_.waits_for_all = sim_.one_in(2);
    group_.switches_to_never = sim_.one_in(6);
    sim_.count(group_.waits_for_all ? "bootstrap: all" : "bootstrap: majority");
    if (group_.switches_to_never) sim_.count("bootstrap: never, after the first start");
    if (sim_.one_in(6)) group_.protocol = oldest_protocol_version;
    group_.has_older_machine =
        (is_on_disk() || group_.kind.machine == machine_kind::coordination) && sim_.one_in(4);
    if (is_on_disk() && sim_.one_in(3)) {
      // No slow transfer ends within a tiny `catch_up_bytes`.
      bool const is_large = sim_.one_in(30) && !group_.features.has_tiny_limits;
      group_.adopted_record.assign(is_large ? 600'000 : 1, 'a');  // three chunks, or one
      sim_.count("bootstrap: adopted databases");
    }
    if (group_.protocol != protocol_version || group_.has_older_machine) schedule_upgrade();
    group_.varies_arguments = sim_.one_in(2);
    group_.has_large_states = group_.varies_arguments && sim_.one_in(40);
    if (group_.varies_arguments) sim_.count("bootstrap: differing initial states");
    if (sim_.one_in(is_on_bytes() ? 2 : 10))
      sim_.after(sim_.up_to(healed_ - sim_.now()), [this] { misconfigure(); });
    late_ = sim_.one_in(3) ? any_node() : 0;
    if (late_ != 0) record(late_, "fault: late initial member");
    for (std::size_t const id : all_nodes()) {
      duration const delay = sim_.up_to(id == late_ ? healed_ - sim_.now() : milliseconds(100));
      sim_.after(delay, [this, id, peers = all_nodes()] {
        group_.install(id, peers, false);
        group_.start(id);
      });
    }
  }
  /// Instead of `deploy`: starts the recovered node, and lets others join with IDs above `last_id`.
  void rebuild_from(std::size_t recovered, std::size_t last_id) {
    recovered_ = recovered;
    last_id_ = last_id;
    first_id_ = last_id + 1;
    start_soon(recovered);
    for (std::size_t n = sim_.below(3); n != 0; --n) {
      sim_.after(sim_.up_to(seconds(1)), [this] {
        if (sim_.now() < healed_ && !group_.is_retired()) join();
      });
    }
  }
  std::size_t last_id() const { return last_id_; }
  std::size_t any_node() {
    std::vector<std::size_t> const ids = all_nodes();
    return ids[sim_.below(ids.size())];
  }

  std::size_t late_or_any_node() { return late_ != 0 && sim_.one_in(2) ? late_ : any_node(); }

  void join() { add_node(0); }
  void replace() {
    if (std::size_t const id = any_node(); may_remove(id)) add_node(id);
  }
  void remove() {
    std::size_t const id = any_node();
    node_slot const& asked = group_.slots[any_node()];
    if (!may_remove(id) || !asked.is_up() || !asked.disk->is_initial()) return;
    record(id, "change: remove");
    group_.slots[id].may_be_removed = true;
    ++removals_;
    asked.run->service->amend_nodes({}, {id});
  }
  /// Lets every removed node join again under its old ID, with an empty disk. Returns them.
  std::vector<std::size_t> reuse_ids() {
    std::vector<std::size_t> reused;
    runtime::node_list added;
    for (std::size_t const id : all_nodes()) {
      disk_record const* const old = group_.slots[id].disk;
      if (old == nullptr || !old->is_removed || !old->is_innocent()) continue;
      record(id, "change: a removed ID joins again");
      group_.stop(id, ending::killed);
      group_.install(id, all_nodes(), true).disk->reuses_removed_id = true;
      group_.start(id);
      reused.push_back(id);
      if (group_.slots[id].is_up())
        added.push_back(*runtime::find_node(group_.slots[id].run->service->nodes(), {id}));
    }
    // Members accept another disk only for an ID that is listed again.
    for (node_slot const& slot : group_.slots) {
      if (!added.empty() && is_healthy(slot) && slot.run->service->view().role.leads)
        slot.run->service->amend_nodes(added, {});
    }
    return reused;
  }
  /// One new node lists all the others, or two list enough to be a majority by themselves.
  void forget_join() {
    if (last_id_ + 2 >= max_hosts) return;
    // Until a recovered node has served, it stops for any other cluster: see `recovery_mistakes`.
    node_slot const& recovered = group_.slots[recovered_];
    if (recovered_ != 0 && !(recovered.is_up() && recovered.run->service->unready().empty()))
      return;
    std::size_t const known = any_node();
    std::size_t const first = ++last_id_;
    auto const peers = sim_.one_in(2) ? all_nodes() : std::vector{known, first, ++last_id_};
    for (std::size_t id = first; id <= last_id_; ++id) {
      record(id, "fault: forgotten --join");
      node_slot& slot = group_.install(id, peers, false);
      slot.disk->forgot_join = true;
      if (group_.switches_to_never) slot.options.bootstrap = bootstrap_policy::never;
      group_.start(id);
    }
  }

  void restart_with_other_arguments() {
    std::size_t const id = any_node();
    if (group_.slots[id].disk == nullptr) return;
    record(id, "fault: restart with another initial state");
    group_.stop(id, static_cast<ending>(sim_.below(3)));
    group_.change_arguments(id);
    start_soon(id);
  }
  /// Not a node that is the only voter in its options: it would just bootstrap a new cluster.
  void wipe(std::size_t id) {
    node_slot& slot = group_.slots[id];
    if (slot.disk == nullptr || slot.disk->forgot_join || is_sole_founder(id)) return;
    record(id, "fault: wiped disk");
    group_.stop(id, ending::killed);
    if (sim_.one_in(8)) slot.options.joins = true;  // but under its old ID
    group_.insert_empty_disk(id).replaces_wiped = true;
    start_soon(id);
  }
  /// Copies a disk now, and puts the copy back later.
  void revert() {
    std::size_t const id = any_node();
    disk_record* const disk = group_.slots[id].disk;
    // Nobody can know of a sole voter's loss, so most of those runs would end without a verdict.
    if (disk == nullptr || (is_sole_founder(id) && !sim_.one_in(8))) return;
    disk_record const copy = group_.copy_of_disk(id);
    sim_.after(sim_.up_to(seconds(2)), [this, id, disk, copy] {
      if (group_.slots[id].disk != disk || sim_.now() >= healed_ || group_.is_retired()) return;
      record(id, "fault: reverted disk");
      group_.stop(id, ending::killed);
      group_.put_back(copy);
      start_soon(id);
    });
  }
  void fill_disk() {
    std::size_t const id = any_node();
    if (group_.slots[id].disk == nullptr) return;
    if (is_on_disk() && sim_.one_in(3)) return fill_database(id);
    auto const store = group_.slots[id].disk->store;
    store->is_nearly_full = true;
    store->is_full = store->is_full || sim_.one_in(2);
    record(id, store->is_full ? "fault: full disk" : "fault: nearly full disk");
    sim_.at(std::min(sim_.now() + sim_.up_to(seconds(2)), healed_), [this, id, store] {
      store->is_full = store->is_nearly_full = false;
      start_soon(id);
    });
  }

 private:
  bool is_on_disk() const { return group_.kind.machine == machine_kind::disk; }
  bool is_on_bytes() const { return group_.kind.machine == machine_kind::bytes; }
  /// A node runs with another quorum rule, under which node 1 needs no peer, or on another
  /// platform. The operator corrects that before the faults end.
  void misconfigure() {
    std::size_t const id = sim_.one_in(2) ? 1 : any_node();
    disk_record* const disk = group_.slots[id].disk;
    if (disk == nullptr || group_.is_retired() || last_id_ > max_group_size) return;
    // A bootstrap under `majority` waits for no more than the node's own rule demands.
    bool const is_new = disk->store->live().last() <= log_index{1};
    bool const changes_rule = is_on_bytes() && (group_.waits_for_all || !is_new);
    auto const restart_as = [this, id, disk](difference how) {
      if (group_.slots[id].disk != disk) return;
      group_.stop(id, ending::killed);
      disk->differs = how;
      start_soon(id);
    };
    record(id, changes_rule ? "change: another quorum rule" : "change: another platform");
    restart_as(changes_rule ? difference::quorum_rule : difference::platform);
    sim_.after(sim_.up_to(healed_ - sim_.now()), [=] { restart_as(difference::none); });
  }
  void fill_database(std::size_t id) {
    chain_database* const files = &group_.slots[id].disk->database;
    files->is_nearly_full = true;
    sim_.count("fault: nearly full disk");
    record(id, "seen: a nearly full database volume");
    sim_.at(std::min(sim_.now() + sim_.up_to(seconds(2)), healed_),
            [files] { files->is_nearly_full = false; });
  }
  std::vector<std::size_t> all_nodes() const {
    std::vector<std::size_t> ids(last_id_ + 1 - first_id_);
    std::iota(ids.begin(), ids.end(), first_id_);
    if (recovered_ != 0) ids.insert(ids.begin(), recovered_);
    return ids;
  }
  /// All nodes begin with the previous protocol or machine, and are upgraded before the faults end.
  void schedule_upgrade() {
    duration const span = sim_.up_to(duration{(healed_ - sim_.now()).ns / 10 * 9});
    sim_.after(span, [this] {
      group_.protocol = protocol_version;
      group_.has_older_machine = false;
    });
    for (std::size_t id = 1; id < max_hosts; ++id) {
      sim_.after(sim_.up_to(span), [this, id] { upgrade(id); });
      sim_.after(span, [this, id] { upgrade(id); });
    }
    group_.holds_upgrades = group_.has_older_machine && span.ns % 2 == 0;
    duration const trial{((healed_ - sim_.now()).ns - span.ns) / 2};
    if (group_.holds_upgrades) sim_.after(duration{span.ns + trial.ns}, [this] { end_hold(); });
  }
  /// Restarts the nodes without the option. A cluster that had the older version must still have
  /// it.
  void end_hold() {
    group_.holds_upgrades = false;
    for (std::size_t id = 1; id < max_hosts && !group_.is_retired(); ++id) {
      if (!group_.slots[id].is_up()) continue;
      service_view const view = group_.slots[id].run->service->view();
      if (older_clusters_.contains(view.cluster_id)) {
        sim_.count("seen: a held upgrade");
        if (view.version > 0U)
          group_.violate_consensus("upgrade: it is in force although it is held");
      }
      group_.stop(id, ending::orderly);
      start_soon(id);
    }
  }
  void upgrade(std::size_t id) {
    node_slot& slot = group_.slots[id];
    bool const has_older_protocol = slot.protocol != protocol_version;
    if (slot.disk == nullptr || group_.is_retired()) return;
    if (!has_older_protocol && !slot.has_older_machine) return;
    if (has_older_protocol) record(id, "change: upgrade");
    if (slot.has_older_machine) record(id, "change: upgrade of the machine");
    if (slot.is_up()) {
      service_view const view = slot.run->service->view();
      if (view.version == 0U && view.cluster_id != 0) older_clusters_.insert(view.cluster_id);
    }
    group_.stop(id, static_cast<ending>(sim_.below(3)));
    slot.protocol = protocol_version;
    slot.has_older_machine = false;
    start_soon(id);
  }
  bool is_sole_founder(std::size_t id) const {
    std::size_t const initial = group_.initial_members;
    return id == recovered_ ||
           (id == 1 && (initial == 1 || (initial == 2 && group_.slots[2].is_learner())));
  }
  bool may_remove(std::size_t id) const {
    return !group_.slots[id].may_be_removed && removals_ + 1 < group_.initial_members;
  }
  void add_node(std::size_t replaces) {
    if (last_id_ + 1 == max_hosts) return;
    std::size_t const id = ++last_id_;
    record(id, replaces == 0 ? "change: join" : "change: replace");
    group_.slots[id].attributes = draw_attributes(sim_, group_.features, replaces == 0);
    group_.install(id, all_nodes(), true).options.replaces = replaces;
    if (replaces != 0) {
      group_.slots[replaces].may_be_removed = true;
      ++removals_;
    }
    group_.start(id);
  }
  void start_soon(std::size_t id) {
    sim_.after(sim_.up_to(milliseconds(300)), [this, id] { group_.start(id); });
  }
  void record(std::size_t id, std::string_view what) {
    sim_.count(what);
    group_.trace(id, what);
  }

  simulated_group& group_;
  std::set<std::uint64_t> older_clusters_;  // that had the older version in force
  world& sim_;
  instant healed_;
  std::size_t recovered_ = 0;  // the first node of a recovered cluster
  std::size_t first_id_ = 1;   // of the other nodes
  std::size_t last_id_ = 0;
  std::size_t late_ = 0;
  std::size_t removals_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
