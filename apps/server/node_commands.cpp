// SPDX-License-Identifier: BSL-1.0
#include "apps/server/node_commands.hpp"

#include <algorithm>
#include <charconv>

#include "apps/daemon/operations.hpp"
#include "apps/server/log.hpp"
#include "synod/runtime/calls/read_barrier.hpp"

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

// What is wrong whatever the cluster's state is; usually nothing.
std::string usage_error(argument_list words) {
  bool const names_node = words.size() == 3 && id_in(words[2]) != synod::node_id{};
  if (same_word(words[1], "remove"))
    return names_node ? "" : "SYNOD REMOVE takes the number of one node";
  if (same_word(words[1], "transfer"))
    return names_node || words.size() == 2 ? "" : "SYNOD TRANSFER takes at most one node ID";
  if (words.size() > 3) return "wrong number of arguments: SYNOD NODES id=host:port,…";
  synod::runtime::node_list unused;
  return words.size() == 3 ? synod_daemon::read_nodes(words[2], unused) : "";
}

// Returns the error, if any.
std::string transfer(node const& behind, synod::node_id to) {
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

}  // namespace

bool translate_node_command(argument_list words, translation& into) {
  if (!same_word(words[1], "nodes") && !same_word(words[1], "remove") &&
      !same_word(words[1], "transfer"))
    return false;
  into.clear();
  if (std::string const wrong = usage_error(words); !wrong.empty()) {
    into.error = "ERR " + wrong;
    return true;
  }
  auto const barrier = synod::runtime::read_barrier_query();
  into.command.assign(barrier.begin(), barrier.end());
  into.words.assign(words.begin(), words.end());
  into.how = synod::delivery::question;
  into.only_reads = true;
  into.form = reply_form::awaits_barrier;
  return true;
}

bool run_node_command(node const& behind, translation& asked, reply_writer& reply) {
  std::vector<std::string> const words = std::move(asked.words);
  std::string const argument = words.size() == 3 ? words[2] : "";
  asked.clear();
  if (same_word(words[1], "transfer")) {
    std::string const wrong = transfer(behind, id_in(argument));
    wrong.empty() ? reply.simple("OK") : reply.error(wrong);
    return false;
  }
  auto const now = synod_daemon::view_of(*behind.service, behind.id);
  if (words.size() == 2) return reply.bulk(text_of_peers(now.nodes)), false;
  auto const change = same_word(words[1], "remove") ? plan_removal(now, id_in(argument))
                                                    : plan_nodes(now, argument);
  if (!change.error.empty()) return reply.error("ERR " + change.error), false;
  asked.command = change.entry;
  asked.how = synod::delivery::entry_at_most_once;
  asked.form = reply_form::nodes_changed;
  return true;
}

}  // namespace synod_server
