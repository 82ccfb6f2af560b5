// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/operations.hpp"
#include <algorithm>
#include "apps/daemon/log.hpp"
#include "synod/machine/session_nodes.hpp"
#include "synod/node/detail/admin_calls.hpp"

namespace synod_daemon {

namespace {

using synod::adapters::node_list;

// The leader would not make such a change either, but only its log would tell.
std::string check_quorum(cluster_view const& now, node_list const& next) {
  auto const voters = std::ranges::count(next, false, &synod::adapters::peer_location::learner);
  node_list const away = synod::adapters::detail::missing_for_quorum(now.nodes, next, now.reaches);
  if (voters != 0 && away.empty()) return {};
  return text_of("there would be no quorum: of the ", voters,
                 " remaining voters, this node cannot reach node ", list_of(away));
}

std::vector<std::byte> entry_of(auto const& command) {
  std::vector<std::byte> bytes(synod::detail::command_size(command));
  (void)synod::machine::encode_command(command, bytes);
  return bytes;
}

}  // namespace

node_change plan_nodes(cluster_view const& now, std::string_view list) {
  if (list.size() > synod::machine::max_node_list_bytes)
    return {"the list is longer than 1024 bytes"};
  node_list next;
  if (auto const wrong = parse_peers(list, next, synod::adapters::max_service_nodes))
    return {*wrong};
  if (2 * next.size() < now.nodes.size()) {
    return {text_of("the list must name all nodes that are to stay. It has ", next.size(),
                    ", the cluster ", now.nodes.size(), ": remove at most half of them at a time")};
  }
  node_change change{check_quorum(now, next)};
  with_nodes_command(next, [&](auto const& command) { change.entry = entry_of(command); });
  return change;
}

node_change plan_removal(cluster_view const& now, synod::node_id which) {
  node_list next = now.nodes;
  if (auto const wrong = amend(next, std::nullopt, which)) return {*wrong};
  std::string const list = text_of_peers(next);
  return {check_quorum(now, next), entry_of(synod::machine::session_amend_nodes{
                                       std::as_bytes(std::span{list}), now.logged_list})};
}

bool is_backup_name(std::string_view name) {
  auto const is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !name.empty() && name.size() <= 128 && is_alphanumeric(name.front()) &&
         std::all_of(name.begin(), name.end(), [&](char c) {
           return is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
         });
}

}  // namespace synod_daemon
