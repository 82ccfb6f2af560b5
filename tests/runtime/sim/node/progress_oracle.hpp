// SPDX-License-Identifier: BSL-1.0
// What a group must achieve once the faults have ended.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "tests/runtime/sim/node/facts.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Whether `holds(node)` for a majority of the voters, and of the old voters too.
bool has_majority(synod::detail::wide_membership const& who, auto const& holds) {
  int incoming = 0;
  int outgoing = 0;
  for (group_member const& one : who.members) {
    int const vote = holds(static_cast<std::size_t>(one.node.value)) ? 1 : -1;
    incoming += one.incoming ? vote : 0;
    outgoing += one.outgoing ? vote : 0;
  }
  return incoming > 0 && (outgoing > 0 || !who.is_joint());
}

inline bool is_healthy(node_slot const& slot) { return slot.is_up() && slot.disk->is_innocent(); }

inline bool is_intact(group_facts const& facts) {
  return std::all_of(facts.disks.begin(), facts.disks.end(),
                     [](disk_record const& disk) { return disk.is_innocent(); });
}

/// An empty disk can get a used ID before the cluster has an ID. It
/// keeps running, although the peers that its first disk has greeted reject it.
inline bool rejects_for_good(node_slot const& slot, node_slot const& other) {
  if (!other.is_up()) return false;
  auto const known = runtime::noted_incarnation(slot.disk->store->opened(), {other.disk->node});
  return known && *known != other.disk->store->incarnation() && other.disk->is_stray() &&
         other.run->service->view().cluster_id != 0;
}

/// False if lost disks have left the group in need of an operator.
inline bool can_progress(group_facts const& facts) {
  if (is_intact(facts)) return true;
  bool has_member = false;
  for (node_slot const& slot : facts.slots) {
    if (!is_healthy(slot)) continue;
    service_view const view = slot.run->service->view();
    if (view.members.members.empty()) continue;
    if (view.cluster_id == 0 && facts.has_admitted_stray) return false;
    if (slot.options.bootstrap != bootstrap_policy::majority &&
        slot.disk->store->live().last() == log_index{1})
      return false;
    if (!has_majority(view.members, [&](std::size_t id) { return is_healthy(facts.slots[id]); }))
      return false;
    if (std::ranges::any_of(facts.slots,
                            [&](node_slot const& other) { return rejects_for_good(slot, other); }))
      return false;
    has_member = true;
  }
  return has_member;
}

/// What a node must complete, beyond becoming ready.
enum class proof : std::uint8_t { write, read, none };

inline bool has_proved(caller const& who, proof wanted, instant since) {
  return wanted == proof::none ||
         (wanted == proof::write ? who.last_write : who.last_read) >= since;
}
inline bool serves_as_member(node_slot const& slot) {
  service_view const view = slot.run->service->view();
  group_member const* const member = view.members.find({slot.options.id});
  return member != nullptr && (member->votes() || slot.is_learner());
}

/// Empty if every healthy member is ready, and has completed a call that began after `healed`.
inline std::string missing_progress(group_facts const& facts, proof wanted, instant healed) {
  bool const intact = is_intact(facts);
  for (node_slot const& slot : facts.slots) {
    if (slot.disk == nullptr || slot.may_be_removed || (!intact && !is_healthy(slot))) continue;
    std::string const who = "progress: " + slot.disk->name();
    if (!slot.is_up()) return who + " is down";
    if (!serves_as_member(slot)) {
      if (intact) return who + " has not become a voter";
      continue;  // joining needs a cluster that has met all its members
    }
    if (!has_proved(*slot.run, wanted, healed))
      return who + (wanted == proof::write ? " completes no write" : " completes no read");
    if (auto why = slot.run->service->unready(); !why.empty()) return why.insert(0, who + ": ");
    if (intact && slot.run->service->view().cluster_id == 0) return who + " has no cluster ID";
  }
  return {};
}

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
