// SPDX-License-Identifier: BSL-1.0
// With authentication, admits only the nodes that were added, and spreads the `access_requirement`.
//
// A node that is new or behind does not know all members. So each node tells its admitted peers the
// addresses that it knows, in the bytes of a `forwarded_type::access`. Its number is the
// `access_note`, of which the highest counts. It precedes all consensus messages on a link.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/runtime/node/node_probe.hpp"
#include "synod/runtime/plain/node_settings.hpp"
#include "synod/runtime/wire/peer_link.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A `table` is the node's `peer_table`.
class peer_access {
 public:
  /// The references outlive this object.
  peer_access(node_settings const& options, any_log& log, bool has_tls)
      : options_(options), log_(log), has_tls_(has_tls), listed_(options.nodes) {
    std::uint64_t const stored = synod::detail::access_changes(log);
    bool const has_rules =
        options.tuning.synod_access != nullptr && options.tuning.synod_access->has_rules;
    adopt(has_rules ? stored | 1 : stored);
  }

  /// Why the other side may not be this node; empty if it may.
  std::optional<adapters::peer_refusal> check(peer_link const& link, node_id node) const {
    if (!is_closed()) return std::nullopt;
    adapters::peer_location const* known = nullptr;
    for (node_list const* const list : {&from_peers_, &listed_}) {
      for (adapters::peer_location const& each : *list) {
        if (each.node != node) continue;
        if (link.is_node_at(each.at.host)) return std::nullopt;
        known = &each;
      }
    }
    if (known == nullptr)
      return adapters::refused_for(adapters::hello_refusal::not_added, node.value, 0);
    return adapters::refused_for(adapters::hello_refusal::not_a_node, std::to_string(node.value),
                                 known->at.host);
  }

  /// The log's list of nodes has this entry.
  void add(auto& table, adapters::peer_location const& listed) {
    if (insert(listed_, listed)) tell_all(table);
  }
  void tell(auto& table, node_id peer) const {
    if ((!is_closed() && changes_ == 0) || table.protocol_of(peer) < one_history_version) return;
    forwarded_request what;
    what.type = forwarded_type::access;
    what.number = changes_;
    std::string const list = adapters::text_of_peers(listed_);
    table.send(peer, what, std::as_bytes(std::span{list}));
  }
  /// `members` is this node's current list. A former member stays connected only to learn that.
  void receive(auto& table, node_id from, forwarded_request const& what,
               std::span<std::byte const> list, node_list const& members) {
    if (find_node(listed_, from) != nullptr && find_node(members, from) == nullptr) return;
    merge(list);
    if (what.number <= changes_ || (what.number % 2 == 0 && !is_member(from, members))) return;
    if (what.number % 2 != changes_ % 2) {
      options_.reports(report_level::warning, std::string{"the cluster "} +
                                                  (changes_ % 2 == 0 ? "now" : "no longer") +
                                                  " requires access rules, as node " +
                                                  std::to_string(from.value) + " reports");
    }
    adopt(what.number);
    tell_all(table);
  }

 private:
  static constexpr std::size_t max_addresses = 16 * adapters::max_service_nodes;

  bool is_closed() const noexcept {
    bool const has_rules =
        options_.tuning.synod_access != nullptr && options_.tuning.synod_access->has_rules;
    return has_tls_ || has_rules || changes_ % 2 != 0;
  }
  /// After a restart, `members` is the list of the options until the log has been replayed.
  bool is_member(node_id node, node_list const& members) const {
    node_list stored;
    (void)adapters::parse_peers(log_.note(synod::detail::nodes_note).value_or(""), stored,
                                adapters::max_service_nodes);
    return find_node(stored.empty() ? members : stored, node) != nullptr;
  }
  /// False if it was there. The oldest makes room.
  static bool insert(node_list& into, adapters::peer_location const& one) {
    if (std::find(into.begin(), into.end(), one) != into.end()) return false;
    if (into.size() == max_addresses) into.erase(into.begin());
    into.push_back(one);
    return true;
  }
  void merge(std::span<std::byte const> list) {
    (void)adapters::detail::read_entries({reinterpret_cast<char const*>(list.data()), list.size()},
                                         [this](std::string_view entry) {
                                           adapters::peer_location one;
                                           if (!adapters::detail::read_peer(entry, one))
                                             insert(from_peers_, one);
                                           return std::optional<std::string>{};
                                         });
  }
  void tell_all(auto& table) const {
    for (node_id const peer : table.connected_peers()) tell(table, peer);
  }
  void adopt(std::uint64_t changes) {
    changes_ = changes;
    if (changes != synod::detail::access_changes(log_))
      (void)write_note(log_, synod::detail::access_note, std::to_string(changes));
    if (options_.tuning.synod_access == nullptr) return;
    options_.tuning.synod_access->is_required = changes % 2 != 0;
    if (options_.tuning.synod_access->blocks_clients() && options_.tuning.synod_access->on_blocked)
      options_.tuning.synod_access->on_blocked();
  }

  node_settings const& options_;
  any_log& log_;
  bool has_tls_;
  node_list listed_;  // in the options or the log, since the start
  node_list from_peers_;
  std::uint64_t changes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::runtime
