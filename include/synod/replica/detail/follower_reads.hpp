// SPDX-License-Identifier: BSL-1.0
// The part of a replica by which a follower gets read indexes and commit notices from its leader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/commit_notices.hpp"
#include "synod/replica/detail/follower_round.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/pending_queries.hpp"
#include "synod/replica/forwarding.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Invariant: at most one round is open. It ends once its read index is applied, and fails if the
/// leader changes first.
template <class Replica>
class follower_reads {
 public:
  follower_reads(life of, replica_options const& options)
      : round_(of, options), notices_(options) {}

  /// Whether this follower answers its own clients' queries.
  bool runs_queries(Replica const& node) const noexcept {
    return node.settings_.follower_reads && remote_leader(node) &&
           !round_.is_lagging(node.applied());
  }
  void request_read_index(Replica& node, pending_queries& queries, instant now) noexcept {
    node_id const leader = *remote_leader(node);
    forwarded_request const request =
        round_.begin(queries.begin_round({}), leader, queries.has_active_waiters(now), now);
    if (!send_forwarded(node.host_.net(), leader, request, {})) round_.fail(queries, leader);
  }
  void serve(Replica& node, pending_queries& queries, instant now) noexcept {
    notices_.serve(node.core().commit(), now, [&](node_id to) { send_commit(node, to, 0, true); });
    std::optional<node_id> const leader = remote_leader(node);
    round_.serve(queries, node.applied(), leader);
    if (std::exchange(subscribed_to_, leader) != leader && leader) queries.probe();
  }
  void receive(Replica& node, pending_queries& queries, node_id from, forwarded_request const& what,
               std::span<std::byte const> bytes, instant now) noexcept {
    if (what.type == forwarded_type::read_index) {
      if (node.leads_ && !node.settings_.broadcasts_commits)
        notices_.subscribe(from, what.entries != 0, node.core().commit(), now);
      node.reads_.add(node, requester::node(from, what.number).with(query_mode::read_index), {},
                      now);
    } else if (what.type == forwarded_type::commit_index) {
      std::optional<log_position> const at = decode_commit(bytes);
      if (at && node.is_running() && remote_leader(node) == from)
        node.step(typename Replica::core_type::commit_notice{*at}, {}, now);
      if (!round_.awaits(from, what.number)) return;
      at ? round_.confirmed(at->index, now) : round_.fail(queries, from);
    } else if (what.type == forwarded_type::answer && round_.is_confirmed()) {
      // That answer may be newer than the read index, and ordered queries must not go back.
      round_.fail(queries, remote_leader(node));
    }
  }
  /// In reply to a read round, the commit index is at least the read index and its time entry.
  void send_commit(Replica& node, node_id to, std::uint64_t number, bool is_granted) noexcept {
    leadership const known = node.core().leadership();
    auto const bytes = encode_commit({node.core().commit(), known.ballot});
    forwarded_request notice;
    notice.type = forwarded_type::commit_index;
    notice.number = number;
    send_forwarded(node.host_.net(), to, notice,
                   {bytes.data(), is_granted && known.leads ? bytes.size() : 0});
  }

  /// An append has told the followers of this commit index.
  void on_append(log_index commit) noexcept { notices_.carried(commit); }
  void forget_subscribers() noexcept { notices_.clear(); }
  void expire(pending_queries& queries, instant now) noexcept { round_.expire(queries, now); }
  void for_each_deadline(auto const& visit) const noexcept {
    visit(round_.next_deadline());
    visit(notices_.next_deadline());
  }

 private:
  /// The leader, if it is another node and connected.
  std::optional<node_id> remote_leader(Replica const& node) const noexcept {
    leadership const known = node.core().leadership();
    if (known.leads || !known.leader || node.forwarding_.has_gone(*known.leader))
      return std::nullopt;
    return known.leader;
  }

  follower_round round_;                  // as a follower
  std::optional<node_id> subscribed_to_;  // the leader that sends it commit notices
  commit_notices notices_;                // as the leader
};

}  // namespace synod::inline SYNOD_ABI::detail
