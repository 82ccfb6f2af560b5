// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/operations.hpp"
#include <algorithm>
#include "apps/daemon/log.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/node/admin_calls.hpp"

namespace synod_daemon {

namespace {

using synod::runtime::node_list;

// The leader would not make such a change either, but only its log would tell.
std::string check_quorum(cluster_view const& now, node_list const& next) {
  auto const voters = std::ranges::count(next, false, &synod::adapters::peer_location::learner);
  node_list const away = synod::runtime::missing_for_quorum(now.nodes, next, now.reaches);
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

// `service_node::nodes` follows the log only at the end of a turn.
node_list nodes_in(std::span<std::byte const> logged, node_list const& configured) {
  std::string_view const text{reinterpret_cast<char const*>(logged.data()), logged.size()};
  node_list listed;
  return parse_peers(text, listed, synod::adapters::max_service_nodes) ? configured : listed;
}

std::string read_nodes(std::string_view list, node_list& into) {
  if (list.size() > synod::machine::max_node_list_bytes)
    return "the list is longer than 1024 bytes";
  return parse_peers(list, into, synod::adapters::max_service_nodes).value_or("");
}

node_change plan_nodes(cluster_view const& now, std::string_view list) {
  node_list next;
  if (std::string wrong = read_nodes(list, next); !wrong.empty()) return {std::move(wrong)};
  if (2 * next.size() < now.nodes.size()) {
    return {text_of("the list must name all nodes that are to stay. It has ", next.size(),
                    ", the cluster ", now.nodes.size(), ": remove at most half of them at a time")};
  }
  node_change change{check_quorum(now, next)};
  synod::runtime::with_nodes_command(
      next, [&](auto const& command) { change.entry = entry_of(command); });
  return change;
}

node_change plan_removal(cluster_view const& now, synod::node_id which) {
  node_list next = now.nodes;
  if (auto const wrong = synod::runtime::amend(next, std::nullopt, which)) return {*wrong};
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
