// SPDX-License-Identifier: BSL-1.0
// Keeps a new cluster of one from serving while it may be one of two clusters.
//
// The node starts no election, so it commits nothing, during its `listening_period`. A restored or
// forced node also waits until each other address in its `peers` has a node that waits to join, and
// it has tried its former members.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/node_probe.hpp"
#include "synod/runtime/plain/node_settings.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline bool is_later_recovery(any_log const& log, std::string_view founders) {
  return synod::detail::recovery_rank(founders) >
         synod::detail::recovery_rank(log.note(founders_note).value_or(""));
}

/// Whether the node that gave this response should be in the log's group, but serves a restored or
/// recovered cluster that replaces it.
inline bool shows_recovery(any_log const& log, node_settings const& options, node_id from,
                           adapters::peer_refusal const& response) {
  if (response.why != adapters::hello_refusal::other_members) return false;
  // The node that this one has waited for has joined a rival.
  if (is_sole_member(log) && synod::detail::is_recovered(log.note(founders_note).value_or("")))
    return synod::detail::is_recovered(response.expected) && find_node(options.nodes, from);
  auto const group = log.wide().configuration_before({max_index});
  return group && group->who.find(from) != nullptr && is_later_recovery(log, response.expected);
}

class recovery_gate {
 public:
  /// The references outlive the gate. `in_snapshot` is the list of nodes in the loaded state.
  /// `on_conflict` is called if the node must stop, and `on_open` when a closed gate opens.
  recovery_gate(alarm_queue& host, adapters::peer_options const& links,
                node_settings const& options, any_log& log, std::span<std::byte const> in_snapshot,
                std::function<void(adapters::peer_refusal const&)> on_conflict,
                std::function<void()> on_open)
      : log_(log),
        reports_(options.reports),
        is_impatient_(options.bootstrap == bootstrap_policy::majority),
        on_conflict_(std::move(on_conflict)),
        on_open_(std::move(on_open)),
        listening_ends_(host, [this] { is_listening_ = false, open_if_clear(); }) {
    std::string const state = log.note(synod::detail::awaits_peers_note).value_or("");
    is_recovered_ = !state.empty() && members_in(log) == std::to_string(options.self.value);
    if (!state.empty() && !is_recovered_) log.put_note(synod::detail::awaits_peers_note, "");
    bool const is_founder =
        options.nodes.size() == 1 && !options.joins && is_unused(log) && !is_impatient_;
    adapters::peer_address const& own = find_node(options.nodes, options.self)->at;
    is_listening_ =
        own.port != 0 && (is_recovered_ ? state == synod::detail::never_served : is_founder);
    if (is_listening_) listening_ends_.set(host.now() + listening_period(links));
    if (is_recovered_) find_targets(options, own, in_snapshot);
    is_open_ = is_clear();
    if (awaited_.empty() && unchecked_.empty()) return;
    node_list targets = awaited_;
    targets.insert(targets.end(), unchecked_.begin(), unchecked_.end());
    probe_.emplace(host, links, options.cluster, log.note(protocol_note).value_or(""),
                   std::move(targets), [this](probe_result const& one) { return learn(one); });
  }
  recovery_gate(recovery_gate const&) = delete;
  recovery_gate& operator=(recovery_gate const&) = delete;

  bool is_open() const noexcept { return is_open_; }
  /// While it is not open.
  std::string unready() const {
    if (!is_recovered_) return std::string{listening_text};
    if (awaited_.empty()) {
      return "recovered: checking that no former member runs" +
             (silent_.empty() ? "" : "; " + silent_);
    }
    return "recovered as a cluster of one, which waits for node " + adapters::list_of(awaited_) +
           " to join: start each as a joining node with an empty directory, or remove it from this "
           "node's peers";
  }
  void stop() {
    listening_ends_.cancel();
    if (probe_) probe_->stop();
  }
  /// A node that has entries of another history has a member at this address.
  void dialed_by(adapters::peer_hello const& hello) {
    if (is_open_ || !is_recovered_) return;
    on_conflict_({adapters::hello_refusal::other_founders,
                  "node " + std::to_string(hello.from.node.value) +
                      " of another history runs, has a member at this address, and may have "
                      "writes that a recovery would lose",
                  {}});
  }

 private:
  static void erase(node_list& nodes, adapters::peer_address const& at) {
    for (auto each = nodes.begin(); each != nodes.end();)
      each = each->at == at ? nodes.erase(each) : each + 1;
  }

  void find_targets(node_settings const& options, adapters::peer_address const& own,
                    std::span<std::byte const> in_snapshot) {
    std::string former = log_.note(synod::detail::former_nodes_note).value_or("");
    std::string_view const saved{reinterpret_cast<char const*>(in_snapshot.data()),
                                 in_snapshot.size()};
    if (synod::detail::lists_address(saved, to_text(own)))
      synod::detail::merge_node_lists(former, saved);
    for (adapters::peer_location const& each : options.nodes) {
      if (each.node == options.self) continue;
      awaited_.push_back(each);
      // `peers` lists the ID again, so an empty disk may have it.
      if (synod::detail::has_note(log_, incarnation_note(each.node)))
        log_.put_note(incarnation_note(each.node), "");
    }
    has_peers_ = !awaited_.empty();
    for (adapters::peer_location const& each : probe_targets(former)) {
      if (each.at != own) unchecked_.push_back(each);
    }
    for (adapters::peer_location const& each : awaited_) erase(unchecked_, each.at);
    if (!has_peers_) return;
    // A shorter `peers` at the next start must not hide them.
    synod::detail::merge_node_lists(former, adapters::text_of_peers(awaited_));
    (void)write_note(log_, synod::detail::former_nodes_note, former);
  }
  bool is_clear() const noexcept {
    return awaited_.empty() && unchecked_.empty() && !is_listening_;
  }
  void open_if_clear() {
    if (is_open_ || !is_clear()) return;
    is_open_ = true;
    if (is_recovered_) {
      log_.put_note(synod::detail::former_nodes_note, "");
      log_.put_note(synod::detail::awaits_peers_note, has_peers_ ? "" : "has served");
    }
    on_open_();
  }
  /// Returns whether to probe it again.
  bool learn(probe_result const& other) {
    using state = probe_result::state;
    if (is_open_) return false;
    bool const is_ours =
        synod::detail::is_recovered(other.founders) && log_.note(founders_note) == other.founders;
    if (other.found == state::running && !is_ours) {
      on_conflict_({adapters::hello_refusal::other_founders, danger_of(other), {}});
      return false;
    }
    bool const has_responded = other.found == state::running || other.found == state::joining;
    if (other.found == state::unknown && !is_impatient_) {
      std::string const before = std::exchange(silent_, danger_of(other));
      if (before.empty()) reports_(report_level::warning, "recovered, but " + silent_);
      erase(unchecked_, other.target.at);
      unchecked_.push_back(other.target);
      return true;
    }
    erase(unchecked_, other.target.at);
    if (has_responded) erase(awaited_, other.target.at);
    open_if_clear();
    return !has_responded && !is_open_;
  }

  any_log& log_;
  reporter const& reports_;
  bool is_impatient_;
  std::string silent_;  // about the last address that accepted a connection and gave no response
  std::function<void(adapters::peer_refusal const&)> on_conflict_;
  std::function<void()> on_open_;
  alarm_queue::alarm listening_ends_;
  node_list awaited_;    // in `peers`, and not known to join
  node_list unchecked_;  // former members at other addresses
  std::optional<node_probe> probe_;
  bool is_recovered_ = false;
  bool is_listening_ = false;
  bool has_peers_ = false;
  bool is_open_ = true;
};

}  // namespace synod::inline SYNOD_ABI::runtime
