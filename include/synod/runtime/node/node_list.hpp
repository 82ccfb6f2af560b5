// SPDX-License-Identifier: BSL-1.0
// What follows from a list of nodes: the next one, the changes that lead to it, and who is to lead.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

using node_list = std::vector<adapters::peer_location>;

/// Null where it is not among them.
inline adapters::peer_location const* find_node(node_list const& nodes, node_id node) noexcept {
  for (adapters::peer_location const& each : nodes) {
    if (each.node == node) return &each;
  }
  return nullptr;
}

/// Whether it names learners or priorities, which programs of protocol version 5 cannot read.
inline bool has_roles(node_list const& nodes) noexcept {
  return std::any_of(nodes.begin(), nodes.end(), [](adapters::peer_location const& each) {
    return each.learner || each.priority != 0;
  });
}

/// The group that these nodes found.
template <std::size_t N = max_group_size>
basic_membership<N> founding_members(node_list const& nodes) noexcept {
  basic_membership<N> who;
  for (adapters::peer_location const& each : nodes) who.add_voter(each.node);
  for (group_member& one : who.members) {
    one.learner = find_node(nodes, one.node)->learner;
    one.incoming = !one.learner;
  }
  return who;
}

/// Adds the node that `comes`, if any, and takes out the one that `goes`, unless that is 0. Gives
/// what is wrong, in words, and then changes nothing. `capacity` is that of the group.
template <int = 0>  // so that only their callers compile this and the next ones
[[nodiscard]] std::optional<std::string> amend(node_list& nodes,
                                               std::optional<adapters::peer_location> const& comes,
                                               node_id goes,
                                               std::size_t capacity = max_group_size) {
  node_list next = nodes;
  auto const gone =
      std::erase_if(next, [&](adapters::peer_location const& each) { return each.node == goes; });
  if (goes != node_id{} && gone == 0) {
    return "node " + std::to_string(goes.value) + " is not among the nodes " +
           adapters::list_of(nodes);
  }
  // The group holds the node that goes until the other has caught up.
  if (comes && (nodes.size() >= capacity || next.size() >= adapters::max_service_nodes))
    return "there are " + std::to_string(nodes.size()) + " nodes already: remove one first";
  if (comes && !next.empty() && next.front().at.port == 0) {
    return "node " + std::to_string(next.front().node.value) +
           " has no fixed port for its peers: restart it with one";
  }
  if (comes) next.push_back(*comes);
  if (next.empty()) return "it is the last node";
  std::string const text = adapters::text_of_peers(next);
  if (text.size() > machine::max_node_list_bytes)
    return "the list of nodes would be longer than 1024 bytes";
  if (auto wrong = adapters::parse_peers(text, next, adapters::max_service_nodes)) return wrong;
  nodes = next;
  return std::nullopt;
}

/// Calls `use` with the command that makes these the nodes. Only one of them has roles.
void with_nodes_command(node_list const& nodes, auto&& use) {
  std::string const text = adapters::text_of_peers(nodes);
  auto const list = std::as_bytes(std::span{text});
  has_roles(nodes) ? use(machine::session_amend_nodes{list, {}})
                   : use(machine::session_nodes{list});
}

/// What a leader asks its core for.
struct next_change {
  std::vector<membership_change> changes;
  leave_joint leave = leave_joint::automatically;
};

/// The next change on the way from a group to the list; none where it is there, or on its way.
/// Voters become learners last, when those who take their votes have come.
template <int = 0>
std::optional<next_change> change_toward(node_list const& wanted,
                                         synod::detail::wide_membership const& now) {
  if (now.is_joint()) return now.auto_leave ? std::nullopt : std::optional{next_change{}};
  next_change first;
  next_change last{{}, leave_joint::explicitly};
  for (adapters::peer_location const& each : wanted) {
    group_member const* const member = now.find(each.node);
    role_change const role = each.learner ? role_change::learner : role_change::voter;
    if (member != nullptr && member->retiring) {
      first.changes.push_back({each.node, role_change::voter});
    } else if (member != nullptr && member->votes()) {
      if (each.learner) last.changes.push_back({each.node, role});
    } else if (member == nullptr || member->joining == each.learner) {
      first.changes.push_back({each.node, role});
    }
  }
  for (group_member const& one : now.members) {
    if (find_node(wanted, one.node) != nullptr || one.retiring) continue;
    first.changes.insert(first.changes.begin(), {one.node, role_change::removed});  // makes room
  }
  if (!first.changes.empty()) {
    // The list does not say who leaves for whom, so this continues the change that is under way.
    for (group_member const& one : now.members) {
      adapters::peer_location const* const listed =
          one.joining ? find_node(wanted, one.node) : nullptr;
      if (listed == nullptr || listed->learner) continue;
      first.changes.push_back({one.node, role_change::voter});
      break;
    }
    return first;
  }
  if (last.changes.empty() || now.awaits_anybody()) return std::nullopt;
  return last;
}

/// The members that wait for the vote which the list gives them, and of which `is_there(node)` is
/// false.
node_list absent_newcomers(node_list const& wanted, synod::detail::wide_membership const& now,
                           auto const& is_there) {
  node_list absent;
  for (group_member const& one : now.members) {
    adapters::peer_location const* const listed =
        one.learner ? find_node(wanted, one.node) : nullptr;
    if (listed != nullptr && !listed->learner && !is_there(one.node)) absent.push_back(*listed);
  }
  return absent;
}

/// The list to go by while those newcomers are absent: they only learn until the others have their
/// votes. But the list does not say who leaves for whom, so all wait where more voters would leave
/// than come.
template <int = 0>
node_list postpone(node_list const& absent, node_list wanted,
                   synod::detail::wide_membership const& now) {
  std::size_t come = 0;
  std::size_t stay = 0;
  for (adapters::peer_location const& each : wanted) {
    group_member const* const member = now.find(each.node);
    if (member == nullptr || find_node(absent, each.node) != nullptr) continue;
    stay += member->votes();
    come += !member->votes() && !each.learner;
  }
  if (come == 0 || stay + come < now.counts().incoming) return wanted;
  for (adapters::peer_location& each : wanted)
    each.learner |= find_node(absent, each.node) != nullptr;
  return wanted;
}

/// Of the nodes for which `could_lead(node)` the one of the highest priority, if that is higher
/// than the leader's; otherwise 0.
template <class CouldLead>
node_id preferred_leader(node_list const& nodes, node_id leader, CouldLead&& could_lead) {
  adapters::peer_location const* const own = find_node(nodes, leader);
  adapters::peer_location const* best = own;
  if (own == nullptr) return {};  // it leaves, and hands over for that
  for (adapters::peer_location const& each : nodes) {
    if (each.priority > best->priority && could_lead(each.node)) best = &each;
  }
  return best == own ? node_id{} : best->node;
}

}  // namespace synod::inline SYNOD_ABI::runtime
