// SPDX-License-Identifier: BSL-1.0
// Follows the elections and commits of all groups in the messages between the nodes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/runtime/shard/node/group_messages.hpp"
#include "tests/runtime/sim/election_record.hpp"

namespace synod::test::shard_sim {

class consensus_tap {
  using group_id = runtime::sharding::group_id;

 public:
  /// As `election_record::is_broken`, or a voter that forgot has voted again in a term, or gone
  /// back to an earlier leader.
  bool is_broken() const { return is_broken_; }

  /// `process` identifies the sender's start.
  void observe(runtime::sharding::byte_view batch, std::size_t node, void const* process,
               bool has_forgotten) {
    using runtime::sharding::sleep_signal;
    (void)runtime::sharding::read_messages(batch, {node}, {1}, [&](auto const& message) {
      if (message.signal == sleep_signal::none || message.signal == sleep_signal::sleep)
        observe(message.group, message.from, message.body, process, has_forgotten);
    });
  }

  /// May precede the observation of the reply that has committed the entry.
  void on_applied(group_id group, log_index index) {
    applied_[group] = index;
    infer_commit(group);
  }

 private:
  /// A leader may commit and apply an entry, and then reach nobody with that news. If replies of
  /// only one term have covered the entry, it was committed in that term.
  void infer_commit(group_id group) {
    log_index const index = applied_[group];
    if (index == log_index{}) return;
    std::vector<log_position> candidates;
    for (auto const& [term, acknowledged] : acknowledged_[group]) {
      auto const start = term_starts_.lower_bound({group, term, nullptr});
      if (start == term_starts_.end() || std::get<0>(start->first) != group ||
          std::get<1>(start->first) != term)
        continue;
      log_index const commit = std::max(index, start->second);
      if (acknowledged >= commit) candidates.push_back({commit, term});
    }
    if (candidates.size() == 1) groups_[group].committed(candidates.front());
    is_broken_ = is_broken_ || groups_[group].is_broken();
  }
  void observe(group_id group, node_id from, raft::message const& sent, void const* process,
               bool has_forgotten) {
    using type = raft::message_type;
    if (names_next_term(sent)) return;
    ballot& highest = terms_[{group, from}];
    bool const supports = sent.type == type::append_reply || sent.type == type::confirm_reply;
    if (has_forgotten && supports && sent.term < highest) is_broken_ = true;
    highest = std::max(highest, sent.term);
    if (sent.type == type::vote_reply && sent.yes) {
      auto const first = voters_.emplace(std::tuple{group, from, sent.term}, process).first;
      if (has_forgotten && first->second != process) is_broken_ = true;
    }
    if (sent.type == type::append_reply && sent.yes) {
      log_index& acknowledged = acknowledged_[group][sent.term];
      acknowledged = std::max(acknowledged, sent.position.index);
      infer_commit(group);
    }
    if (sent.type != type::append) return;
    detail::node_sim::election_record& record = groups_[group];
    if (sent.count != 0 && sent.kind == entry_kind::no_op && sent.entry_term == sent.term &&
        term_starts_.emplace(std::tuple{group, sent.term, process}, next(sent.position.index))
            .second)
      record.elected(sent.term, sent.position);
    auto const start = term_starts_.find({group, sent.term, process});
    if (start != term_starts_.end() && sent.commit >= start->second)
      record.committed({sent.commit, sent.term});
    is_broken_ = is_broken_ || record.is_broken();
  }

  std::map<group_id, detail::node_sim::election_record> groups_;
  std::map<std::tuple<group_id, ballot, void const*>, log_index> term_starts_;
  std::map<group_id, std::map<ballot, log_index>> acknowledged_;
  std::map<group_id, log_index> applied_;
  std::map<std::pair<group_id, node_id>, ballot> terms_;
  std::map<std::tuple<group_id, node_id, ballot>, void const*> voters_;  // who voted first
  bool is_broken_ = false;
};

}  // namespace synod::test::shard_sim
