// SPDX-License-Identifier: BSL-1.0
#include "apps/server/node_commands.hpp"

#include <algorithm>
#include <charconv>

#include "apps/daemon/operations.hpp"
#include "apps/server/log.hpp"

namespace synod_server {

namespace {

// 0 where it is none.
synod::node_id id_in(std::string_view word) {
  synod::node_id id;
  auto const [end, wrong] = std::from_chars(word.data(), word.data() + word.size(), id.value);
  return wrong == std::errc{} && end == word.data() + word.size() ? id : synod::node_id{};
}

bool is_there(node const& behind, synod::node_id which) {
  return which.value == behind.id || behind->is_connected(which);
}

synod_daemon::node_change set_nodes(node const& behind, argument_list words) {
  if (words.size() != 3) return {"wrong number of arguments: SYNOD NODES id=host:port,…"};
  return plan_nodes(synod_daemon::view_of(*behind.service, behind.id), words[2]);
}

synod_daemon::node_change remove_node(node const& behind, argument_list words) {
  if (words.size() != 3 || id_in(words[2]) == synod::node_id{})
    return {"SYNOD REMOVE takes the number of one node"};
  return plan_removal(synod_daemon::view_of(*behind.service, behind.id), id_in(words[2]));
}

}  // namespace

bool translate_change(node const& behind, argument_list words, translation& into) {
  bool const removes = same_word(words[1], "remove");
  if (!removes && !same_word(words[1], "nodes")) return false;
  into.clear();
  into.form = reply_form::nodes_changed;
  into.how = synod::delivery::entry_at_most_once;
  auto const change = (removes ? remove_node : set_nodes)(behind, words);
  into.command = change.entry;
  if (!change.error.empty()) into.error = "ERR " + change.error;
  return true;
}

std::string transfer(node const& behind, argument_list words) {
  synod::node_id const to = words.size() == 3 ? id_in(words[2]) : synod::node_id{};
  if (words.size() != 2 && to == synod::node_id{})
    return "ERR SYNOD TRANSFER takes at most one node ID";
  auto const leader = behind->current_metrics().who_leads.leader;
  if (!leader) return "TRYAGAIN no leader is known";
  if (*leader == to) return {};
  if (leader->value != behind.id) {
    return text_of("ERR send this to the leader: node ", leader->value, " at ",
                   behind->about(*leader));
  }
  if (behind->hands_over()) return "TRYAGAIN a leadership transfer is in progress";
  if (to == synod::node_id{} || is_there(behind, to)) behind->hand_over(to);
  return behind->hands_over() ? "" : "ERR only another voter that is connected can take over";
}

}  // namespace synod_server
