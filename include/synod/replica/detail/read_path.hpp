// SPDX-License-Identifier: BSL-1.0
// The part of a replica that confirms queries in rounds, and runs them.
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
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/detail/pending_queries.hpp"
#include "synod/replica/forwarding.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Invariant: unless it may be stale, a query runs only on a state that has reached the read index
/// of a round which began after it arrived.
template <class Replica>
class read_path {
 public:
  explicit read_path(replica_options const& options) : queries_(options) {}

  pending_queries& queries() noexcept { return queries_; }
  pending_queries const& queries() const noexcept { return queries_; }

  void add(Replica& node, requester const& who, std::span<std::byte const> query,
           instant now) noexcept {
    if (!node.is_running()) return node.refuse(who, refusal::stopped);
    if (query.size() > queries_.max_bytes()) return node.refuse(who, refusal::too_large);
    if (node.is_blocked(query) && who.mode != query_mode::read_index)
      return node.refuse(who, refusal::no_quorum);
    bool runs_here = false;
    if constexpr (Replica::supports_follower_reads)
      runs_here = who.is == requester::kind::client && node.follower_.runs_queries(node);
    if (!runs_here && node.forward_unless_leader(forwarded_type::query, who, 0, query, now)) return;
    if constexpr (Replica::collects) node.writes_.on_query();
    if (!queries_.add(who, query)) node.refuse(who, Replica::lack_of_room(who));
  }
  void add_stale(Replica& node, requester const& who, std::span<std::byte const> query,
                 instant now) noexcept {
    ++node.counters_.stale_queries;
    if (!queries_.add_stale(who, query, now))
      node.refuse(who, query.size() > queries_.max_bytes() ? refusal::too_large
                                                           : Replica::lack_of_room(who));
  }

  /// Answers ready queries. Returns true if it started a ReadIndex round, so more work may follow.
  bool serve(Replica& node, instant now) noexcept {
    if constexpr (Replica::supports_follower_reads) node.follower_.serve(node, queries_, now);
    if (std::exchange(installs_seen_, node.applier_.snapshots_installed()) !=
        node.applier_.snapshots_installed()) {
      queries_.keyed().wake_all();
    }
    if (queries_.is_idle()) return false;
    if (queries_.has_failed()) {
      queries_.take_failed([&](requester const& who, std::span<std::byte const> query,
                               refusal reason, std::optional<node_id> leader) {
        node.forward_or_refuse(forwarded_type::query, who, 0, query, reason, leader, now);
      });
    }
    run_queries(node, now);
    queries_.release(now, [&](requester const& who) { node.tell(who, no_answer()); });
    queries_.release_if_stale([&](requester const& who) { node.refuse(who, refusal::not_leader); });
    if (!queries_.wants_round() || (node.leads_ && node.has_unrecorded_state())) return false;
    if constexpr (Replica::moves_time) {
      if (node.time_.awaits_date(node)) return false;
    }
    // Another round would raise the index that the confirmed queries wait for, again and again.
    if (node.leads_ && has_entries_to_apply(node) && queries_.has_confirmed()) return false;
    begin_round(node, now);
    return true;
  }
  /// While commands have a backlog too, they and the queries take turns at going first.
  void run_before_commands(Replica& node, instant now) noexcept {
    if (!queries_.has_backlog() || node.is_budget_spent()) return;
    goes_first_ = !goes_first_;
    if (goes_first_) run_queries(node, now);
  }
  /// Ends the queries that a database has run. Returns whether there were any.
  bool take_answers(Replica& node) noexcept {
    auto& database = *node.handler_->synod_database();
    bool has_any = false;
    for (; database.take_answer(); has_any = true) {
      queries_.finish(
          [&](requester const& who, auto query) { return answer_query(node, who, query); },
          [&](requester const& who) { node.tell(who, no_answer()); });
    }
    queries_.limit_running(database.max_queries());
    return has_any;
  }

 private:
  static bool has_entries_to_apply(Replica const& node) noexcept {
    if constexpr (Replica::may_have_database) {
      if (auto const* const database = node.handler_->synod_database())
        return database->has_entries();
    }
    return node.backlog_ != 0;
  }
  /// The read index comes from the leader, from this leader's lease, or from a quorum.
  void begin_round(Replica& node, instant now) noexcept {
    ++node.counters_.read_rounds;
    if constexpr (Replica::supports_follower_reads) {
      if (node.follower_.runs_queries(node))
        return node.follower_.request_read_index(node, queries_, now);
    }
    if constexpr (Replica::collects) {
      // The core would ask its leader, without the time entry and the checks of that replica.
      if (leadership const known = node.core().leadership(); !known.leads)
        return queries_.failed(queries_.begin_round({}), refusal::not_leader, known.leader);
    }
    log_index at_least;
    if constexpr (Replica::has_leases) {
      if (node.lease_.is_held(node, now)) {
        // A time entry would cost the round trip that the lease saves.
        if (node.time_.dates_queries(node) ||
            node.machine().next_deadline().value_or(Replica::never) <= node.time_.estimate(now))
          at_least = node.time_.refresh(node, now);
        ++node.counters_.leased_rounds;
        return queries_.ready(queries_.begin_round(at_least), node.core().commit());
      }
    }
    if constexpr (Replica::moves_time) at_least = node.time_.refresh(node, now);
    node.step(read_index{queries_.begin_round(at_least)}, {}, now);
  }
  void run_queries(Replica& node, instant now) noexcept {
    auto const run = [&](requester const& who, std::span<std::byte const> query) {
      return run_query(node, who, query);
    };
    queries_.serve(node.applied(), now, run, node.budget());
    if (node.budget() != nullptr) {
      duration cost = node.budget()->last_step();
      if constexpr (Replica::may_have_database) {
        if (auto const* const database = node.handler_->synod_database())
          cost = database->query_cost();
      }
      queries_.expire(cost, now,
                      [&](requester const& who) { node.refuse(who, refusal::overloaded); });
    }
  }
  /// Returns false if the query has to wait.
  bool run_query(Replica& node, requester const& who, std::span<std::byte const> query) noexcept {
    if (who.mode == query_mode::read_index) {
      node.tell(who, {outcome::response, 0, {}, refusal::stopped, {}});
      return true;
    }
    if constexpr (Replica::may_have_database) {
      auto* const database = node.handler_->synod_database();
      if (database != nullptr && database->start_query(query))
        return queries_.start(who, query), true;
    }
    return answer_query(node, who, query);
  }
  bool answer_query(Replica& node, requester const& who,
                    std::span<std::byte const> query) noexcept {
    if (node.is_blocked(query)) return node.refuse(who, refusal::no_quorum), true;
    answer said = node.applier_.ask(query);
    if (node.reports_index(said)) said.index = node.context_index(node.applied());
    bool const is_blocked = said.what == outcome::pending;
    ++(is_blocked ? node.counters_.blocked_runs : node.counters_.questions);
    if (is_blocked) return false;
    if constexpr (Replica::forwards) {
      if (who.is == requester::kind::node) {
        send_forwarded(node.host_.net(), who.from, answer_to_query(who.number, said, who.flow),
                       said.response);
        return true;
      }
    }
    node.tell(who, said);
    return true;
  }

  pending_queries queries_;
  std::uint64_t installs_seen_ = 0;  // snapshots, each of which has woken all keyed queries
  bool goes_first_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
