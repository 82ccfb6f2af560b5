// SPDX-License-Identifier: BSL-1.0
#include "apps/server/node_commands.hpp"

#include <algorithm>
#include <charconv>

#include "apps/server/log.hpp"
#include "synod/machine/session_nodes.hpp"
#include "synod/node/node_list.hpp"

namespace synod_server {

namespace {

namespace machine = synod::machine;
using synod::adapters::node_list;

// 0 where it is none.
synod::node_id id_in(std::string_view word) {
  synod::node_id id;
  auto const [end, wrong] = std::from_chars(word.data(), word.data() + word.size(), id.value);
  return wrong == std::errc{} && end == word.data() + word.size() ? id : synod::node_id{};
}

bool is_there(node const& behind, synod::node_id which) {
  return which.value == behind.id || behind->is_connected(which);
}

// The leader would not make such a change either, but only its log would tell. Newcomers count as
// there: they do not vote before they are.
std::string check_quorum(node const& behind, node_list const& next) {
  std::size_t voters = 0;
  node_list away;
  for (auto const& each : next) {
    if (each.learner) continue;
    ++voters;
    auto const* const known = find_node(behind->nodes(), each.node);
    if (known != nullptr && known->at == each.at && !is_there(behind, each.node))
      away.push_back(each);
  }
  if (2 * away.size() < voters) return {};
  return text_of("ERR there would be no quorum: of the ", voters,
                 " voters that would be left, this node does not reach node ", list_of(away));
}

std::string set_nodes(node const& behind, argument_list words, byte_list& command) {
  if (words.size() != 3) return "ERR wrong number of arguments: SYNOD NODES id=host:port,…";
  if (words[2].size() > machine::max_node_list_bytes)
    return "ERR the list is longer than 1024 bytes";
  node_list next;
  if (auto const wrong = parse_peers(words[2], next)) return "ERR " + *wrong;
  if (2 * next.size() < behind->nodes().size()) {
    return text_of("ERR the list must name all nodes that are to stay. It has ", next.size(),
                   ", the cluster ", behind->nodes().size(),
                   ": remove at most half of them at a time");
  }
  with_nodes_command(next, [&](auto const& which) { encode_into(which, command); });
  return check_quorum(behind, next);
}

std::string remove_node(node const& behind, argument_list words, byte_list& command) {
  if (words.size() != 3 || id_in(words[2]) == synod::node_id{})
    return "ERR SYNOD REMOVE takes the number of one node";
  node_list next = behind->nodes();
  if (auto const wrong = amend(next, std::nullopt, id_in(words[2]))) return "ERR " + *wrong;
  std::string const list = text_of_peers(next);
  encode_into(machine::session_amend_nodes{std::as_bytes(std::span{list}), behind->state().nodes()},
              command);
  return check_quorum(behind, next);
}

}  // namespace

bool translate_change(node const& behind, argument_list words, translation& into) {
  bool const removes = same_word(words[1], "remove");
  if (!removes && !same_word(words[1], "nodes")) return false;
  into.clear();
  into.form = reply_form::nodes_changed;
  into.how = synod::delivery::entry_at_most_once;
  into.error = (removes ? remove_node : set_nodes)(behind, words, into.command);
  return true;
}

std::string transfer(node const& behind, argument_list words) {
  synod::node_id const to = words.size() == 3 ? id_in(words[2]) : synod::node_id{};
  if (words.size() != 2 && to == synod::node_id{})
    return "ERR SYNOD TRANSFER takes the number of one node, or none";
  auto const leader = behind->current_metrics().who_leads.leader;
  if (!leader) return "TRYAGAIN no leader is known";
  if (*leader == to) return {};
  if (leader->value != behind.id) {
    return text_of("ERR say it to the leader: node ", leader->value, " at ",
                   behind->about(*leader));
  }
  if (behind->hands_over()) return "TRYAGAIN a transfer is under way";
  if (to == synod::node_id{} || is_there(behind, to)) behind->hand_over(to);
  return behind->hands_over() ? "" : "ERR only another voter that is connected can take over";
}

}  // namespace synod_server
