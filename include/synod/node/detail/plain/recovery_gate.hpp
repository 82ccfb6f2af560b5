// SPDX-License-Identifier: BSL-1.0
// Keeps a restored or forced node from serving while it may be one of two clusters.
//
// The node starts no election, so it commits nothing, until each other address in its `peers` has a
// node that waits to join, and no former member has responded.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/node/detail/node_probe.hpp"
#include "synod/node/node_notes.hpp"
#include "synod/node/replica_host_options.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Whether the node that gave this response is a member of the log's group, and serves a restored
/// or recovered cluster instead.
inline bool shows_recovery(any_log const& log, node_id from, peer_refusal const& response) {
  auto const group = log.wide().configuration_before({max_index});
  return response.why == hello_refusal::other_members &&
         synod::detail::is_recovered(response.expected) && group &&
         group->who.find(from) != nullptr;
}

class recovery_gate {
 public:
  /// The references outlive the gate. `in_snapshot` is the list of nodes in the loaded state.
  /// `on_conflict` is called if the node must stop.
  recovery_gate(alarm_queue& host, peer_options const& links, replica_host_options const& options,
                any_log& log, std::span<std::byte const> in_snapshot,
                std::function<void(peer_refusal const&)> on_conflict)
      : log_(log), on_conflict_(std::move(on_conflict)) {
    if (!synod::detail::has_note(log, synod::detail::awaits_peers_note)) return;
    if (members_in(log) != std::to_string(options.self.value)) {
      log.put_note(synod::detail::awaits_peers_note, "");
      return;
    }
    std::string former = log.note(synod::detail::former_nodes_note).value_or("");
    peer_address const& own = find_node(options.nodes, options.self)->at;
    std::string_view const saved{reinterpret_cast<char const*>(in_snapshot.data()),
                                 in_snapshot.size()};
    if (synod::detail::lists_address(saved, to_text(own)))
      synod::detail::merge_node_lists(former, saved);
    for (peer_location const& each : options.nodes) {
      if (each.node == options.self || SYNOD_MUTANT(recovered_node_ignores_peers, false, true))
        continue;
      awaited_.push_back(each);
      // `peers` lists the ID again, so an empty disk may have it.
      if (synod::detail::has_note(log, incarnation_note(each.node)))
        log.put_note(incarnation_note(each.node), "");
    }
    has_peers_ = !awaited_.empty();
    for (peer_location const& each : probe_targets(former)) {
      if (each.at != own && SYNOD_MUTANT(recovered_node_ignores_former_members, true, false))
        unchecked_.push_back(each);
    }
    for (peer_location const& each : awaited_) erase(unchecked_, each.at);
    node_list targets = awaited_;
    targets.insert(targets.end(), unchecked_.begin(), unchecked_.end());
    is_open_ = targets.empty();
    if (is_open_ && synod::detail::has_note(log, synod::detail::former_nodes_note))
      log.put_note(synod::detail::former_nodes_note, "");
    if (is_open_) return;
    probe_.emplace(host, links, options.cluster, log.note(protocol_note).value_or(""),
                   std::move(targets), [this](probe_result const& one) { return learn(one); });
  }
  recovery_gate(recovery_gate const&) = delete;
  recovery_gate& operator=(recovery_gate const&) = delete;

  bool is_open() const noexcept { return is_open_; }
  /// While it is not open.
  std::string unready() const {
    if (awaited_.empty()) return "recovered: checking that no former member runs";
    return "recovered as a cluster of one, which waits for node " + list_of(awaited_) +
           " to join: start each with an empty directory and `joins`, or remove it from `peers`";
  }
  void stop() {
    if (probe_) probe_->stop();
  }

 private:
  static void erase(node_list& nodes, peer_address const& at) {
    for (auto each = nodes.begin(); each != nodes.end();)
      each = each->at == at ? nodes.erase(each) : each + 1;
  }

  /// Returns whether to probe it again.
  bool learn(probe_result const& other) {
    using state = probe_result::state;
    bool const is_ours =
        synod::detail::is_recovered(other.founders) && log_.note(founders_note) == other.founders;
    if (other.found == state::running && !is_ours) {
      on_conflict_({hello_refusal::other_founders, danger_of(other), {}});
      return false;
    }
    std::size_t const before = unchecked_.size();
    erase(unchecked_, other.target.at);
    if (other.found == state::absent && unchecked_.size() == before) return true;
    erase(awaited_, other.target.at);
    is_open_ = awaited_.empty() && unchecked_.empty();
    if (is_open_) log_.put_note(synod::detail::former_nodes_note, "");
    if (is_open_ && has_peers_) log_.put_note(synod::detail::awaits_peers_note, "");
    return false;
  }

  any_log& log_;
  std::function<void(peer_refusal const&)> on_conflict_;
  node_list awaited_;    // in `peers`, and not known to join
  node_list unchecked_;  // former members at other addresses
  std::optional<node_probe> probe_;
  bool has_peers_ = false;
  bool is_open_ = true;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
