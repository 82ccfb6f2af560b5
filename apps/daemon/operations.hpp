// SPDX-License-Identifier: BSL-1.0
// Checks an operator's requests: membership changes and backup names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>
#include "synod/runtime/node/node_list.hpp"

namespace synod_daemon {

struct cluster_view {
  synod::runtime::node_list nodes;
  std::span<std::byte const> logged_list;
  std::function<bool(synod::node_id)> reaches;
};
/// The list in `logged`, or else `configured`.
synod::runtime::node_list nodes_in(std::span<std::byte const> logged,
                                   synod::runtime::node_list const& configured);
/// Of a `service_node`; valid until its next turn. It may be stale, unless a `read_barrier_query`
/// has just succeeded.
cluster_view view_of(auto const& node, std::uint64_t self) {
  return {nodes_in(node.state().nodes(), node.nodes()), node.state().nodes(),
          [&node, self](synod::node_id other) {
            return other.value == self || node.is_connected(other);
          }};
}

struct node_change {
  std::string error{};
  std::vector<std::byte> entry{};  ///< for `delivery::entry_at_most_once`, if there is no error
};
/// Returns what is wrong with the list, if anything.
std::string read_nodes(std::string_view list, synod::runtime::node_list& into);
node_change plan_nodes(cluster_view const& now, std::string_view list);
node_change plan_removal(cluster_view const& now, synod::node_id which);

/// A letter or digit, then up to 127 letters, digits, '.', '_' or '-'.
bool is_backup_name(std::string_view name);

}  // namespace synod_daemon
